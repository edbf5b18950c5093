package library

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
)

// An endpoint sends JSON requests to one node. Peers and clients both use it.
type endpoint struct {
	address     string
	connections *http.Transport // unlike an http.Client, it follows no redirects
}

func newEndpoint(address string) endpoint { return endpoint{address, &http.Transport{}} }

func (e endpoint) call(ctx context.Context, path string, request, response any) error {
	body, err := json.Marshal(request)
	if err != nil {
		return err
	}
	post, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+e.address+path, bytes.NewReader(body))
	if err != nil {
		return err
	}
	reply, err := e.connections.RoundTrip(post)
	if err != nil {
		return err
	}
	defer reply.Body.Close()
	body, err = io.ReadAll(reply.Body)
	if err != nil {
		return err
	}
	if reply.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s", reply.Status, bytes.TrimSpace(body))
	}
	return json.Unmarshal(body, response)
}

func (e endpoint) Close() error {
	e.connections.CloseIdleConnections()
	return nil
}

// handle serves the calls of a path.
func handle[Request any](mux *http.ServeMux, path string, respond func(*Request) (any, error)) {
	mux.HandleFunc("POST "+path, func(w http.ResponseWriter, r *http.Request) {
		var request Request
		if err := json.NewDecoder(r.Body).Decode(&request); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		response, err := respond(&request)
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		_ = json.NewEncoder(w).Encode(response) // the caller notices a lost reply
	})
}
