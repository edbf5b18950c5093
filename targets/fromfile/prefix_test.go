package fromfile

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/node/runenv"
	"github.com/rashomon-io/rashomon/workloads"
)

func TestOwnKeysGetThePrefix(t *testing.T) {
	for _, ready := range []string{"", "ready: write"} {
		store := &errorStore{status: http.StatusInternalServerError, values: map[string]string{}}
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !strings.HasPrefix(r.URL.Path, "/own-") {
				t.Errorf("%q: got %s %s", ready, r.Method, r.URL)
			}
			store.ServeHTTP(w, r)
		}))
		t.Cleanup(server.Close)
		target, err := Target(write(t, "name: store\nprogram: [stored]\nclient: "+registerSteps+"\n"+ready))
		if err != nil {
			t.Fatal(err)
		}
		node := runWeb{web{address: server.Listener.Addr().String()}, &runenv.Env{Logs: t.TempDir(), KeyPrefix: "own-"}}
		client, err := target.Open(t.Context(), node, "n1")
		if err != nil {
			t.Fatal(err)
		}
		if err := target.Ready(t.Context(), node); err != nil || len(store.values) == 0 {
			t.Errorf("%q: wrote %q, with the error %v", ready, store.values, err)
		}
		if ready == "" {
			wantRead(t, client.(workloads.AnyClient), "own-k", "[]")
		}
		for _, closer := range []io.Closer{client, node.env} {
			if err := closer.Close(); err != nil {
				t.Error(err)
			}
		}
	}
}
