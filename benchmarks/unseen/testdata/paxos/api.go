package main

import (
	"context"
	"encoding/json"
	"io"
	"maps"
	"net/http"
	"slices"
	"time"
	"unicode/utf8"
)

const (
	retryInterval  = 200 * time.Millisecond
	requestTimeout = 1500 * time.Millisecond
	maxValueBytes  = 1 << 20
)

// A call is a client request that this node forwards until it has a result.
type call struct {
	command command
	sent    time.Duration
	done    chan result
}

// do runs a command on the leader. After an error, it may still take effect.
func (n *node) do(ctx context.Context, cmd command) (result, error) {
	c := n.begin(cmd)
	defer n.finish(c)
	select {
	case r := <-c.done:
		return r, nil
	case <-ctx.Done():
		return result{}, ctx.Err()
	}
}

func (n *node) begin(cmd command) *call {
	n.mu.Lock()
	defer n.mu.Unlock()
	var c *call
	if last := len(n.free) - 1; last >= 0 {
		c, n.free = n.free[last], n.free[:last]
	} else {
		c = &call{done: make(chan result, 1)}
	}
	n.seq++
	cmd.ID, cmd.Floor = requestID{n.id, n.boot, n.seq}, n.seq
	for seq := range n.calls {
		cmd.Floor = min(cmd.Floor, seq)
	}
	c.command = cmd
	n.calls[n.seq] = c
	n.forward(c)
	return c
}

// finish stops the retries of a call and keeps it for reuse.
func (n *node) finish(c *call) {
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.calls, c.command.ID.Seq)
	if len(c.done) > 0 && n.bug != bugReusedCall {
		<-c.done
	}
	n.free = append(n.free, c)
}

func (n *node) forward(c *call) {
	c.sent = n.clock.monotonic()
	if n.leader != nobody {
		n.send(n.leader, message{Kind: msgRequest, Command: c.command})
	}
}

// forwardCalls retries the calls whose last attempt is at least age old.
func (n *node) forwardCalls(age time.Duration) {
	now := n.clock.monotonic()
	for _, seq := range slices.Sorted(maps.Keys(n.calls)) {
		if c := n.calls[seq]; c != nil && now-c.sent >= age {
			n.forward(c)
		}
	}
}

func (n *node) onReply(m message) {
	if c := n.calls[m.ID.Seq]; c != nil && c.command.ID == m.ID {
		delete(n.calls, m.ID.Seq)
		select {
		case c.done <- m.Result:
		default:
		}
	}
}

type status struct {
	Leading bool   `json:"leading"`
	Ballot  ballot `json:"ballot"`
	Applied uint64 `json:"applied"`
}

func (n *node) status() status {
	n.mu.Lock()
	defer n.mu.Unlock()
	return status{n.lead != nil, n.promised, n.state.Applied}
}

// newAPI serves these requests. Status 503 means that the outcome is unknown.
//
//	GET /kv/KEY               the value, or 404
//	PUT /kv/KEY               stores the body
//	PUT /kv/KEY?expected=OLD  stores the body if the value is OLD, or else 412
//	GET /status               the node's role, as JSON
func newAPI(n *node) http.Handler {
	serve := func(w http.ResponseWriter, r *http.Request, c command, refusal int) {
		if !utf8.ValidString(c.Key) || !utf8.ValidString(c.Value) || !utf8.ValidString(c.Expected) {
			http.Error(w, "keys and values must be UTF-8", http.StatusBadRequest)
			return
		}
		ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
		defer cancel()
		switch res, err := n.do(ctx, c); {
		case err != nil:
			http.Error(w, "no reply from a leader", http.StatusServiceUnavailable)
		case !res.OK:
			w.WriteHeader(refusal)
		default:
			io.WriteString(w, res.Value)
		}
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /kv/{key...}", func(w http.ResponseWriter, r *http.Request) {
		serve(w, r, command{Op: opRead, Key: r.PathValue("key")}, http.StatusNotFound)
	})
	mux.HandleFunc("PUT /kv/{key...}", func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxValueBytes))
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		c := command{Op: opWrite, Key: r.PathValue("key"), Value: string(body)}
		if query := r.URL.Query(); query.Has("expected") {
			c.Op, c.Expected = opCAS, query.Get("expected")
		}
		serve(w, r, c, http.StatusPreconditionFailed)
	})
	mux.HandleFunc("GET /status", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		json.NewEncoder(w).Encode(n.status())
	})
	return mux
}
