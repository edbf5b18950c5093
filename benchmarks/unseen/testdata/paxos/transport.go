package main

import (
	"bufio"
	"encoding/gob"
	"net"
	"time"
)

const (
	dialTimeout   = 500 * time.Millisecond
	redialPause   = 50 * time.Millisecond
	keepalive     = 250 * time.Millisecond
	socketTimeout = 2 * time.Second
	queueLength   = 2048
)

type kind uint8

const (
	msgPrepare      kind = iota // Ballot, and the first Slot to report
	msgPromise                  // Ballot, Entries
	msgAccept                   // Ballot, Slot, Command, Commit
	msgAccepted                 // Ballot, Slot
	msgReject                   // the Ballot that the sender has promised
	msgHeartbeat                // Ballot, Beat, Commit
	msgHeartbeatAck             // Ballot, Beat
	msgFetch                    // the first Slot that the sender lacks
	msgLearn                    // chosen Entries, or a State
	msgRequest                  // Command
	msgReply                    // ID, Result
)

// A message must not be modified after it has been sent.
type message struct {
	Kind    kind
	From    int
	Ballot  ballot
	Slot    uint64
	Commit  uint64
	Beat    beat
	Entries []entry
	State   *state
	Command command
	ID      requestID
	Result  result
}

// A network sends messages without blocking. It may lose them.
type network interface {
	send(to int, m message)
}

// A transport has one queue and one outgoing TCP connection per peer.
type transport []chan message

func newTransport(self int, addrs []string) transport {
	t := make(transport, len(addrs))
	for i, addr := range addrs {
		if i != self {
			t[i] = make(chan message, queueLength)
			go sendLoop(addr, t[i])
		}
	}
	return t
}

func (t transport) send(to int, m message) {
	select {
	case t[to] <- m:
	default:
	}
}

func sendLoop(addr string, queue chan message) {
	for {
		if conn, err := net.DialTimeout("tcp", addr, dialTimeout); err == nil {
			stream(conn, queue)
		}
		for len(queue) > 0 {
			<-queue
		}
		time.Sleep(redialPause)
	}
}

// stream sends messages until a write fails or the peer's keepalives stop.
func stream(conn net.Conn, queue chan message) {
	defer conn.Close()
	silent := make(chan struct{})
	go func() {
		defer close(silent)
		buf := make([]byte, 64)
		for {
			conn.SetReadDeadline(time.Now().Add(socketTimeout))
			if _, err := conn.Read(buf); err != nil {
				return
			}
		}
	}()
	w := bufio.NewWriter(conn)
	enc := gob.NewEncoder(w)
	for {
		select {
		case <-silent:
			return
		case m := <-queue:
			conn.SetWriteDeadline(time.Now().Add(socketTimeout))
			if enc.Encode(m) != nil || (len(queue) == 0 && w.Flush() != nil) {
				return
			}
		}
	}
}

// servePeers passes each incoming message to receive.
func servePeers(l net.Listener, receive func(message)) error {
	for {
		conn, err := l.Accept()
		if err != nil {
			return err
		}
		go func() {
			for {
				time.Sleep(keepalive)
				if _, err := conn.Write([]byte{0}); err != nil {
					return
				}
			}
		}()
		go func() {
			defer conn.Close()
			dec := gob.NewDecoder(conn)
			for {
				var m message
				if dec.Decode(&m) != nil {
					return
				}
				receive(m)
			}
		}()
	}
}
