package kubernetes

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/gorilla/websocket"
	meta "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/remotecommand"
	"k8s.io/client-go/rest"
	upgrade "k8s.io/client-go/transport/websocket"
)

// chunkBytes bounds one message to a server.
const chunkBytes = 32 << 10

// pingPeriod is how often a stream pings the server, as in client-go. Proxies and load balancers close
// a connection that is idle, and the process at its other end would end with it.
const pingPeriod = 5 * time.Second

// A stream is the standard streams of one process in a container. client-go has the same in its package
// remotecommand, with the types of k8s.io/api, which would make the command larger by a quarter.
type stream struct {
	conn  *websocket.Conn
	write sync.Mutex
	ended chan struct{} // closed when the process has ended and all is copied, or the connection has

	// Valid when it has ended.
	status int
	err    error // why the status is not known
}

// attach speaks to a container's first process.
func (a *api) attach(ctx context.Context, pod, container string, stdout, stderr io.Writer) (*stream, error) {
	return a.stream(ctx, pod, "attach", url.Values{"container": {container}}, stdout, stderr)
}

// execute starts another process in a container, which ends with its input or its container.
func (a *api) execute(ctx context.Context, pod, container string, command []string, stdout, stderr io.Writer) (*stream, error) {
	return a.stream(ctx, pod, "exec", url.Values{"container": {container}, "command": command}, stdout, stderr)
}

func (a *api) stream(ctx context.Context, pod, action string, query url.Values, stdout, stderr io.Writer) (*stream, error) {
	for _, name := range []string{"stdin", "stdout", "stderr"} {
		query.Set(name, "true")
	}
	server, _, err := rest.DefaultServerUrlFor(a.config)
	if err != nil {
		return nil, err
	}
	address := server.JoinPath("api/v1/namespaces", a.namespace, "pods", pod, action)
	address.RawQuery = query.Encode()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address.String(), nil)
	if err != nil {
		return nil, err
	}
	transport, holder, err := upgrade.RoundTripperFor(a.config)
	if err != nil {
		return nil, err
	}
	conn, err := upgrade.Negotiate(transport, holder, request, remotecommand.StreamProtocolV5Name)
	if err != nil {
		return nil, fmt.Errorf("%s in pod %s: %w", action, pod, err)
	}
	return newStream(conn, pingPeriod, stdout, stderr), nil
}

// newStream starts to copy the output of the process at conn, and to ping the server at that period.
func newStream(conn *websocket.Conn, period time.Duration, stdout, stderr io.Writer) *stream {
	s := &stream{conn: conn, ended: make(chan struct{})}
	go func() {
		defer close(s.ended)
		s.status, s.err = s.read(map[byte]io.Writer{remotecommand.StreamStdOut: stdout, remotecommand.StreamStdErr: stderr})
	}()
	go s.ping(period)
	return s
}

// ping sends pings until the stream has ended.
func (s *stream) ping(period time.Duration) {
	tick := time.NewTicker(period)
	defer tick.Stop()
	for {
		select {
		case <-s.ended:
			return
		case <-tick.C:
			// A write that times out breaks the connection, so there is no deadline. Close unblocks it.
			if s.conn.WriteControl(websocket.PingMessage, nil, time.Time{}) != nil {
				return // read reports why the connection has ended
			}
		}
	}
}

// read copies what the process says until it has ended, and returns its exit status.
func (s *stream) read(outputs map[byte]io.Writer) (status int, err error) {
	for {
		_, message, err := s.conn.ReadMessage()
		switch {
		case err != nil:
			return 0, fmt.Errorf("connection to the pod lost: %w", err)
		case len(message) == 0:
		case message[0] == remotecommand.StreamErr:
			return exitStatus(message[1:])
		case outputs[message[0]] != nil:
			// What nobody takes is lost, and the process goes on.
			_, _ = outputs[message[0]].Write(message[1:])
		}
	}
}

// exitStatus reads what the server says last.
func exitStatus(said []byte) (int, error) {
	var status meta.Status
	if err := json.Unmarshal(said, &status); err != nil {
		return 0, fmt.Errorf("invalid exit status %.200q: %w", said, err)
	}
	if status.Status == meta.StatusSuccess {
		return 0, nil
	}
	if status.Reason == remotecommand.NonZeroExitCodeReason && status.Details != nil {
		for _, cause := range status.Details.Causes {
			if cause.Type == remotecommand.ExitCodeCauseType {
				return strconv.Atoi(cause.Message)
			}
		}
	}
	return 0, errors.New(status.Message)
}

// Write writes to the process's input.
func (s *stream) Write(all []byte) (written int, err error) {
	s.write.Lock()
	defer s.write.Unlock()
	for next := range slices.Chunk(all, chunkBytes) {
		if err := s.conn.WriteMessage(websocket.BinaryMessage, append([]byte{remotecommand.StreamStdIn}, next...)); err != nil {
			return written, err
		}
		written += len(next)
	}
	return written, nil
}

// Close ends the connection, and returns when nothing is copied any more.
func (s *stream) Close() error {
	err := s.conn.Close()
	<-s.ended
	return err
}

// talk makes one connection of a process's input and output, given how that is begun.
func talk(begin func(stdout io.Writer) (*stream, error)) (pipe, error) {
	output, said := io.Pipe()
	s, err := begin(said)
	if err != nil {
		return pipe{}, err
	}
	go func() {
		<-s.ended
		said.CloseWithError(s.err)
	}()
	return pipe{output, s, func() error {
		output.Close() // nobody reads any more, so nobody must wait for that
		return s.Close()
	}}, nil
}
