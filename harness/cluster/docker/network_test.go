package docker

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"time"

	"github.com/moby/moby/client"
)

// A stuckNetwork is an engine that has no containers, and one network that it considers in use.
type stuckNetwork struct {
	staleEndpoint atomic.Bool // the endpoint of a removed container is still connected
	miscounted    bool        // the engine counts an endpoint that does not exist
	removed       atomic.Bool
}

func (s *stuckNetwork) connect(t *testing.T) *engine {
	mux := http.NewServeMux()
	reply := func(pattern string, body func() (status int, text string)) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, _ *http.Request) {
			status, text := body()
			w.Header().Set("Content-Type", "application/json")
			w.WriteHeader(status)
			_, _ = fmt.Fprint(w, text)
		})
	}
	reply("GET /v1.41/containers/json", func() (int, string) { return http.StatusOK, `[]` })
	reply("GET /v1.41/images/json", func() (int, string) { return http.StatusOK, `[]` })
	reply("GET /v1.41/volumes", func() (int, string) { return http.StatusOK, `{}` })
	reply("GET /v1.41/networks", func() (int, string) {
		if s.removed.Load() {
			return http.StatusOK, `[]`
		}
		return http.StatusOK, `[{"Id":"net"}]`
	})
	reply("GET /v1.41/networks/net", func() (int, string) {
		if s.staleEndpoint.Load() {
			return http.StatusOK, `{"Id":"net","Containers":{"ep-1":{"Name":"holder"}}}`
		}
		return http.StatusOK, `{"Id":"net"}`
	})
	reply("POST /v1.41/networks/net/disconnect", func() (int, string) {
		s.staleEndpoint.Store(false)
		return http.StatusOK, ``
	})
	reply("DELETE /v1.41/networks/net", func() (int, string) {
		if s.miscounted || s.staleEndpoint.Load() {
			return http.StatusForbidden, `{"message":"error while removing network: network net id net has active endpoints"}`
		}
		s.removed.Store(true)
		return http.StatusNoContent, ``
	})
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	api, err := client.New(client.WithHost("tcp://"+server.Listener.Addr().String()), client.WithAPIVersion("1.41"))
	must(t, err)
	return &engine{api: api}
}

func TestRemovalSurvivesAStuckNetwork(t *testing.T) {
	for _, miscounted := range []bool{false, true} {
		network := &stuckNetwork{miscounted: miscounted}
		network.staleEndpoint.Store(!miscounted)
		e := network.connect(t)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		must(t, e.remove(ctx, newSession(), 0))
		cancel()
		e.close()
		if network.removed.Load() == miscounted {
			t.Errorf("miscounted: %v, removed: %v", miscounted, network.removed.Load())
		}
	}
}
