package fromfile

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
	"github.com/rashomon-io/rashomon/workloads"
)

// An errorStore reports a missing key with an error status.
type errorStore struct {
	status  int
	missing string // the body, in which KEY stands for the key and ID for the number of the request

	mu       sync.Mutex
	values   map[string]string
	requests int
	failure  func(request int, key string) string // the body of a failure, if the request is to fail
}

func (s *errorStore) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.requests++
	key := strings.TrimPrefix(r.URL.Path, "/")
	value, found := s.values[key]
	switch {
	case s.failure != nil && s.failure(s.requests, key) != "":
		http.Error(w, s.failure(s.requests, key), s.status)
	case r.Method == http.MethodPut:
		body, _ := io.ReadAll(r.Body)
		s.values[key] = string(body)
	case found:
		fmt.Fprint(w, value)
	default:
		http.Error(w, strings.NewReplacer("KEY", key, "ID", fmt.Sprint(s.requests)).Replace(s.missing), s.status)
	}
}

// reset replaces the store's data and its failures.
func (s *errorStore) reset(values map[string]string, failure func(int, string) string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if values != nil {
		s.values = values
	}
	s.failure = failure
}

func always(body string) func(int, string) string { return func(int, string) string { return body } }

// A runWeb is a web whose clients share a session, as in a run.
type runWeb struct {
	web
	env *runenv.Env
}

func (w runWeb) RunEnv() *runenv.Env { return w.env }

const registerSteps = `{read: {http: "GET /{{.Key}}"}, write: {http: "PUT /{{.Key}}", body: "{{.Value}}"}}`

// serveErrorStore starts the store with the value 7 under k. It returns the file's readiness check and a client.
func serveErrorStore(t *testing.T, store *errorStore, steps string) (ready func() error, client workloads.AnyClient) {
	t.Helper()
	store.values = map[string]string{"k": "7"}
	server := httptest.NewServer(store)
	t.Cleanup(server.Close)
	target, err := Target(write(t, "name: store\nprogram: [stored]\nclient: "+steps))
	if err != nil {
		t.Fatal(err)
	}
	node := runWeb{web{address: server.Listener.Addr().String()}, &runenv.Env{Logs: t.TempDir()}}
	t.Cleanup(func() { _ = node.env.Close() })
	opened, err := target.Open(t.Context(), node, "n1")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = opened.Close() })
	return func() error { return target.Ready(t.Context(), node) }, opened.(workloads.AnyClient)
}

func wantRead(t *testing.T, client workloads.AnyClient, key, want string) {
	t.Helper()
	output, err := client.Invoke(t.Context(), history.Operation{Kind: history.Read, Key: key})
	got := fmt.Sprint(output.Ints())
	if harness.IsDefinite(err) {
		got = "fail"
	} else if err != nil {
		got = "unknown"
	}
	if got != want {
		t.Fatalf("read of %s: got %s (%v), want %s", key, got, err, want)
	}
}

func TestMissingKeyIsObserved(t *testing.T) {
	for status, otherwise := range map[int]string{400: "fail", 500: "unknown"} {
		for _, body := range []string{"", "no such key", `{"error":"KEY not found"}`, "request ID: key=KEY is absent"} {
			store := &errorStore{status: status, missing: body}
			ready, client := serveErrorStore(t, store, registerSteps)
			if err := ready(); err != nil {
				t.Fatalf("%d %s: %v", status, body, err)
			}
			wantRead(t, client, "k", "[7]")
			wantRead(t, client, "k0.1", "[]")
			store.reset(nil, func(_ int, key string) string { return map[string]string{"k": "shard is down"}[key] })
			wantRead(t, client, "k", otherwise)
		}
	}
}

func TestMissingKeyIsObservedForOtherFiles(t *testing.T) {
	_, client := serveErrorStore(t, &errorStore{status: 500}, strings.Replace(registerSteps, "write", "increment", 1)+"\nready: {http: GET /k}")
	wantRead(t, client, "new", "[]")

	ready, client := serveErrorStore(t, &errorStore{status: 500}, strings.NewReplacer("read", "get", "write", "put").Replace(registerSteps))
	if err := ready(); err != nil {
		t.Fatal(err)
	}
	if _, err := client.Invoke(t.Context(), history.Operation{Kind: kv.Get, Key: "a0", Input: history.JSON(map[string]string{"key": "a0"})}); err != nil {
		t.Error(err)
	}
}

func TestStartupErrorIsNotLearned(t *testing.T) {
	store := &errorStore{status: 500, missing: "no such key", failure: always("no leader")}
	ready, client := serveErrorStore(t, store, registerSteps)
	if ready() == nil {
		t.Fatal("a node without a leader is ready")
	}
	store.reset(nil, nil)
	if err := ready(); err != nil {
		t.Fatal(err)
	}
	store.reset(nil, func(_ int, key string) string { return map[string]string{"k": "no leader"}[key] })
	wantRead(t, client, "k", "unknown")
}

func TestFailureThatLooksLikeAMissingKey(t *testing.T) {
	store := &errorStore{status: 500, missing: "error"}
	ready, client := serveErrorStore(t, store, registerSteps)
	if err := ready(); err != nil {
		t.Fatal(err)
	}
	failures := 0
	store.reset(nil, func(request int, _ string) string {
		if failures == 0 {
			failures = request
		}
		return map[int]string{failures: "error"}[request]
	})
	wantRead(t, client, "k", "unknown") // One request fails.
	store.reset(nil, always("error"))
	wantRead(t, client, "k", "unknown")
	store.reset(nil, nil)
	wantRead(t, client, "k", "[7]")
	wantRead(t, client, "new", "[]")
}

func TestLostDataShowsAsMissing(t *testing.T) {
	store := &errorStore{status: 500, missing: "no such key"}
	ready, client := serveErrorStore(t, store, registerSteps)
	if err := ready(); err != nil {
		t.Fatal(err)
	}
	store.reset(map[string]string{}, nil)
	wantRead(t, client, "k", "unknown") // The markers are lost too, and are written again.
	wantRead(t, client, "k", "[]")
}

func TestNoMarkersAreWritten(t *testing.T) {
	for name, steps := range map[string]string{
		"the steps ignore the key":      `{read: {http: GET /one}, write: {http: PUT /one, body: "{{.Value}}"}}`,
		"the answer has its own result": strings.Replace(registerSteps, `"}, write`, `", answer: '{{if eq .Status 500}}unknown{{end}}'}, write`, 1),
		"the file says ready: write":    registerSteps + "\nready: write",
	} {
		store := &errorStore{status: 500}
		_, client := serveErrorStore(t, store, steps)
		wantRead(t, client, "new", "unknown")
		if store.requests != 1 {
			t.Errorf("%s: the read took %d requests", name, store.requests)
		}
	}
}
