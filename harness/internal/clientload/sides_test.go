package clientload

import (
	"context"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
)

// The client follows a redirect by itself, over a connection that it opened before the partition.
func TestHTTPRedirectsStayOnTheirSide(t *testing.T) {
	var served atomic.Int64
	leader := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { served.Add(1) }))
	defer leader.Close()
	follower := httptest.NewServer(http.RedirectHandler(leader.URL, http.StatusTemporaryRedirect))
	defer follower.Close()
	for _, test := range []struct {
		name, part, link string
		reaches          bool
	}{
		{"a single run", "", "n1>n2", true},
		{"a partition elsewhere", cases.Follower, "n1>n3", true},
		{"a comparison", cases.Leader, "n1>n2", false},
	} {
		ctx, timeOut := context.WithCancel(t.Context())
		l := &Load{Config: Config{NodeAt: func(address string) cluster.Node {
			if address != leader.Listener.Addr().String() {
				return "n2"
			}
			if !test.reaches {
				timeOut()
			}
			return "n1"
		}}}
		l.Situation.Note(history.Event{Type: history.Inject, Fault: 1, Family: "partition", Case: test.part, Links: []string{test.link}}, 0)
		c := &call{seat: &seat{load: l}, origin: "n2"}
		c.ctx = context.WithValue(ctx, callKey{}, c)
		request, err := http.NewRequestWithContext(c.confined(), http.MethodPut, follower.URL, nil)
		if err != nil {
			t.Fatal(err)
		}
		response, err := follower.Client().Do(request)
		if err == nil {
			response.Body.Close()
		}
		timeOut()
		if reached := served.Swap(0) > 0; reached != test.reaches || c.heldBack.Load() == reached {
			t.Errorf("%s: reached the leader: %t, held back: %t, error: %v", test.name, reached, c.heldBack.Load(), err)
		}
	}
}
