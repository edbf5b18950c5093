package agent

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"strings"
	"syscall"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// maxLine bounds a request's line: room for thousands of peers.
const maxLine = 64 << 10

var errLongLine = fmt.Errorf("the request is longer than %d bytes", maxLine)

// readLine returns the next line, which is valid until the next call. A line
// that is longer than the reader's buffer is skipped: errLongLine.
func readLine(in *bufio.Reader) ([]byte, error) {
	line, err := in.ReadSlice('\n')
	if !errors.Is(err, bufio.ErrBufferFull) {
		return line, err
	}
	for errors.Is(err, bufio.ErrBufferFull) {
		_, err = in.ReadSlice('\n')
	}
	if err != nil {
		return nil, err
	}
	return nil, errLongLine
}

// parseRequest returns a valid request, or an error and a request that has at
// most its ID.
func parseRequest(line []byte) (Request, error) {
	var request Request
	decoder := json.NewDecoder(bytes.NewReader(line))
	decoder.DisallowUnknownFields()
	err := decoder.Decode(&request)
	if err == nil {
		err = request.validate()
	}
	if _, more := decoder.Token(); err == nil && more != io.EOF {
		err = errors.New("unexpected data after the request")
	}
	if err != nil {
		return Request{ID: request.ID}, fmt.Errorf("bad request: %w", err)
	}
	return request, nil
}

func (r Request) validate() error {
	actions := []bool{r.Links != nil, r.Clock != nil, r.Signal != nil, r.Disk != nil, r.Bind != nil, r.Moved != nil, r.Reply != nil, r.Activity != nil, r.Connect != "", r.Hello != nil}
	actions = append(actions, r.AwaitStop)
	switch asked := xslices.Count(actions, func(set bool) bool { return set }); {
	case asked != 1:
		return fmt.Errorf("the request has %d actions (want exactly one of links, clock, signal, disk, bind, moved, reply, activity, connect, hello)", asked)
	case r.Links != nil:
		return r.Links.validate()
	case r.Moved != nil:
		return LinksRequest{Peers: []netip.Addr{r.Moved.From, r.Moved.To}}.validate()
	case r.Reply != nil && len(r.Reply.Peers) > 0:
		return LinksRequest{Peers: r.Reply.Peers}.validate()
	case r.Signal != nil:
		return r.Signal.validate()
	case r.Activity != nil && len(r.Activity.Peers) > 0:
		return LinksRequest{Peers: r.Activity.Peers}.validate()
	}
	return nil // package vdso validates a clock
}

func (r LinksRequest) validate() error {
	if len(r.Peers) == 0 {
		return errors.New("the request lists no peers")
	}
	for _, peer := range r.Peers {
		if !peer.Is4() {
			return fmt.Errorf("peer %q is not an IPv4 address; network faults support only IPv4", peer)
		}
	}
	return r.Condition.Validate()
}

func (r SignalRequest) validate() error {
	stopsNode := (r.Signal == syscall.SIGTERM || r.Signal == syscall.SIGQUIT) && r.Process == ""
	if !stopsNode && r.Signal != syscall.SIGKILL && r.Signal != syscall.SIGSTOP && r.Signal != syscall.SIGCONT {
		return fmt.Errorf("signal %d (%v) is not one of SIGKILL, SIGSTOP, SIGCONT", int(r.Signal), r.Signal)
	}
	if strings.ContainsAny(r.Process, "/\n\x00") {
		return fmt.Errorf("%q is not a process name (want the name in /proc/PID/comm)", r.Process)
	}
	return nil
}
