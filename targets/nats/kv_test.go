package nats

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history/kv"
)

// serveStalling is a server whose consumer sends its next event only when flow control has been answered.
func serveStalling(conn net.Conn) {
	defer conn.Close()
	var subscriptions []string // the IDs for replies and for the watch
	control := func(reply, header string) {
		header = "NATS/1.0 100 " + header + "\r\n\r\n"
		fmt.Fprintf(conn, "HMSG inbox %s %s %d %d\r\n%s\r\n", subscriptions[1], reply, len(header), len(header), header)
	}
	event := func(n int) {
		fmt.Fprintf(conn, "MSG $KV.keys.a %s $JS.ACK.keys.c.1.%d.%[2]d.1.0 1\r\n%[2]d\r\n", subscriptions[1], n)
	}
	io.WriteString(conn, `INFO {"headers":true,"max_payload":4096,"proto":1}`+"\r\n")
	for lines := bufio.NewScanner(conn); lines.Scan(); {
		switch words := strings.Fields(lines.Text()); {
		case len(words) == 0:
		case words[0] == "PING":
			io.WriteString(conn, "PONG\r\n")
		case words[0] == "SUB":
			subscriptions = append(subscriptions, words[len(words)-1])
		case words[0] != "PUB":
		case strings.HasPrefix(words[1], "$JS.API."):
			fmt.Fprintf(conn, "MSG %s %s 2\r\n{}\r\n", words[2], subscriptions[0])
			if lines.Scan() && strings.Contains(lines.Text(), `"flow_control":true`) {
				event(1)
				control("request", "FlowControl Request")
			}
		case words[1] == "request":
			event(2)
			control("", "Idle Heartbeat\r\nNats-Last-Consumer: 2\r\nNats-Consumer-Stalled: stalled")
		case words[1] == "stalled":
			event(3)
			control("", "Idle Heartbeat\r\nNats-Last-Consumer: 4")
		}
	}
}

func TestWatchAnswersFlowControl(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	go func() {
		if conn, err := listener.Accept(); err == nil {
			serveStalling(conn)
		}
	}()
	c := &client{address: listener.Addr().String()}
	defer c.Close()
	stream, _, err := c.WatchKeys(ctx, kv.Query{Key: "a"})
	var revisions []int64
	for err == nil {
		var batch kv.Batch
		if batch, err = stream.Next(ctx); err == nil {
			revisions = append(revisions, batch.Events[0].Revision)
		}
	}
	if !slices.Equal(revisions, []int64{1, 2, 3}) || !strings.HasPrefix(err.Error(), "after 3 messages") {
		t.Errorf("got the revisions %v and then %v; want 1 to 3, and that a heartbeat shows a lost message", revisions, err)
	}
}
