package rashomontest_test

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httputil"
	"net/url"
	"sync"

	"github.com/rashomon-io/rashomon/rashomontest"
)

// replicated returns a store whose data is in the memory of n1, to which the other nodes forward requests. If
// caches is set, they answer a read from their last copy instead, which is the planted bug.
func replicated(caches bool) rashomontest.System {
	return rashomontest.System{
		Dial: store.Dial, NoFailover: true, Nodes: 3, Faults: "partition",
		Main: func(n rashomontest.Node) error {
			var data sync.Map
			first := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: n.Peers[0].Address})
			first.Transport = &http.Transport{}
			first.ModifyResponse = func(r *http.Response) error {
				body, err := io.ReadAll(r.Body)
				if caches && err == nil && r.Request.Method == http.MethodGet && r.StatusCode == http.StatusOK {
					data.Store(r.Request.URL.Path, body)
				}
				r.Body = io.NopCloser(bytes.NewReader(body))
				return err
			}
			return http.ListenAndServe(n.Listen, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				value, found := data.Load(r.URL.Path)
				switch {
				case r.Method == http.MethodGet && found:
					_, _ = w.Write(value.([]byte))
				case n.ID > 1:
					first.ServeHTTP(w, r)
				case r.Method == http.MethodGet:
					http.NotFound(w, r)
				default:
					if body, err := io.ReadAll(r.Body); err == nil {
						data.Store(r.URL.Path, body)
					}
				}
			}))
		},
	}
}
