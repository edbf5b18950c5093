package client

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
)

type register interface {
	Read(context.Context, string) (int64, bool, error)
	Write(context.Context, string, int64) error
	Close() error
}

// A follower redirects every request to its leader, at which the key has the value 1.
func TestRedirects(t *testing.T) {
	for status, keepsMethod := range map[int]bool{301: false, 302: false, 303: false, 307: true, 308: true} {
		var written atomic.Bool
		leader := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if body, _ := io.ReadAll(r.Body); r.Method == http.MethodPut && string(body) == "2" {
				written.Store(true)
				w.WriteHeader(http.StatusCreated)
			}
			_, _ = io.WriteString(w, "1")
		}))
		t.Cleanup(leader.Close)
		follower := httptest.NewServer(http.RedirectHandler(leader.URL+"/k", status))
		t.Cleanup(follower.Close)

		dialed, err := dial(t.Context(), follower.Listener.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		c := dialed.(register)
		t.Cleanup(func() { _ = c.Close() })
		if value, found, err := c.Read(t.Context(), "k"); value != 1 || !found || err != nil {
			t.Errorf("%d: Read returned %d, %t, %v", status, value, found, err)
		}
		err = c.Write(t.Context(), "k", 2)
		if (err == nil) != keepsMethod || written.Load() != keepsMethod || harness.IsDefinite(err) {
			t.Errorf("%d: Write returned %v, and the leader got it: %t", status, err, written.Load())
		}
	}
}
