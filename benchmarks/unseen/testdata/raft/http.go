package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"
	"unicode/utf8"
)

const maxValueBytes = 64 << 10

// newHandler serves clients and peers.
//
//	GET /kv/KEY             200 with the value, or 404
//	PUT /kv/KEY             204
//	PUT /kv/KEY?expect=OLD  204, or 412 if the value is not OLD; an empty OLD matches a missing key
//	GET /status             the node's view of the cluster
//
// After a 503, a write may or may not take effect.
func newHandler(n *Node) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /kv/{key...}", func(w http.ResponseWriter, r *http.Request) {
		serveCommand(n, w, r, Command{Op: opRead, Key: r.PathValue("key")})
	})
	mux.HandleFunc("PUT /kv/{key...}", func(w http.ResponseWriter, r *http.Request) {
		value, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxValueBytes))
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		cmd := Command{Op: opWrite, Key: r.PathValue("key"), Value: string(value)}
		if query := r.URL.Query(); query.Has("expect") {
			cmd.Op, cmd.Expect = opCAS, query.Get("expect")
		}
		serveCommand(n, w, r, cmd)
	})
	mux.HandleFunc("GET /status", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.Write(encode(n.Status()))
	})
	mux.HandleFunc("POST /raft/{method}", func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err == nil {
			body, err = n.Handle(r.Context(), r.PathValue("method"), body)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
			return
		}
		w.Write(body)
	})
	return mux
}

func serveCommand(n *Node, w http.ResponseWriter, r *http.Request, cmd Command) {
	if !utf8.ValidString(cmd.Key) || !utf8.ValidString(cmd.Value) || !utf8.ValidString(cmd.Expect) {
		http.Error(w, "keys and values must be UTF-8", http.StatusBadRequest)
		return
	}
	res, err := n.Do(r.Context(), cmd)
	switch {
	case err != nil:
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	case cmd.Op == opRead && res.OK:
		io.WriteString(w, res.Value)
	case cmd.Op == opRead:
		w.WriteHeader(http.StatusNotFound)
	case res.OK:
		w.WriteHeader(http.StatusNoContent)
	default:
		w.WriteHeader(http.StatusPreconditionFailed)
	}
}

// A Network delivers a request to a peer's Handle method and decodes the reply.
// A request may still be delivered after Call has returned an error.
type Network interface {
	Call(ctx context.Context, peer, method string, req, reply any) error
}

type httpNetwork struct {
	addrs  map[string]string
	client *http.Client
}

func newHTTPNetwork(addrs map[string]string) *httpNetwork {
	return &httpNetwork{addrs, &http.Client{Transport: &http.Transport{
		DialContext:         (&net.Dialer{Timeout: time.Second}).DialContext,
		MaxIdleConnsPerHost: 16,
		IdleConnTimeout:     5 * time.Second,
	}}}
}

func (h *httpNetwork) Call(ctx context.Context, peer, method string, req, reply any) error {
	url := "http://" + h.addrs[peer] + "/raft/" + method
	post, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(encode(req)))
	if err != nil {
		return err
	}
	resp, err := h.client.Do(post)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return err
	}
	if resp.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", peer, bytes.TrimSpace(body))
	}
	return json.Unmarshal(body, reply)
}
