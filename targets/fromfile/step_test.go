package fromfile

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/examine"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/targets/internal/dockertest"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
	"github.com/rashomon-io/rashomon/workloads"
)

// web is a cluster of one node, which is a server of this test.
type web struct {
	island
	address string
}

func (web) State(cluster.Node) cluster.State { return cluster.Running }
func (w web) Address(cluster.Node) string    { return w.address }
func (web) Dial(ctx context.Context, address string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

// What a reply means is in the file, or usual: the server answers with the status and the body
// that the key names.
func TestSteps(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		status, body, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
		code, _ := strconv.Atoi(status)
		w.Header().Set("Location", "/200/")
		w.WriteHeader(code)
		fmt.Fprint(w, body)
	}))
	defer server.Close()
	target, err := Target(write(t, `
name: store
program: [stored]
client:
  read: {http: "GET /{{.Key}}"}
  write: {http: "PUT /{{.Key}}", body: "{{.Value}}"}
  cas: {http: "POST /{{.Key}}", answer: '{{if eq .Status 200}}{{if .Reply.done}}ok{{else}}no {{.Reply.saw}}{{end}}{{end}}'}
  create-if-absent: {http: "PUT /{{.Key}}", body: "{{.Value}}"}
  read-all: {run: [sh, -c, '{{.Key}}']}
  read-log: {http: "GET /{{.Key}}"}
  release: {http: "DELETE /{{.Key}}"}
`))
	if err != nil {
		t.Fatal(err)
	}
	client, err := target.Open(t.Context(), web{address: server.Listener.Addr().String()}, "n1")
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	const unknown, fail, no = "unknown", "fail", "no"
	for _, test := range []struct {
		kind    history.Kind
		key     string
		outcome string
		output  history.Value
	}{
		{history.Read, "200/17", "", history.Ints(17)},
		{history.Read, "200/[1,2]", "", history.Ints(1, 2)},
		{history.Read, "200/", "", history.Value{}},
		{history.Read, "200/null", "", history.Value{}},
		{history.Read, "404/none", "", history.Value{}},
		{history.Read, "200/hello", unknown, history.Value{}},
		{history.Read, "500/", unknown, history.Value{}},
		{history.Write, "200/OK 7", "", history.Value{}},
		{history.Write, "202/", unknown, history.Value{}}, // accepted, and perhaps done later
		{history.Write, "302/", unknown, history.Value{}},
		{history.Write, "404/", fail, history.Value{}},
		{history.Write, "408/", unknown, history.Value{}},
		{history.Write, "499/", unknown, history.Value{}}, // cancelled, as gateways of gRPC say it
		{history.Write, "409/", unknown, history.Value{}}, // as a server answers that has retried the write
		{history.Read, "409/", fail, history.Value{}},
		{history.Release, "409/", no, history.Value{}},
		{history.Write, "409/Timed out waiting for commit", unknown, history.Value{}},
		{history.Write, "503/", unknown, history.Value{}},
		{history.CompareAndSet, `200/{"done":true}`, "", history.Value{}},
		{history.CompareAndSet, `200/{"saw":9}`, no, history.Ints(9)},
		{history.CompareAndSet, `200/{}`, no, history.Value{}},
		{history.CompareAndSet, "412/", no, history.Value{}},
		{history.CompareAndSet, "500/", unknown, history.Value{}},
		{history.CreateIfAbsent, "201/Created", "", history.Value{}},
		{history.CreateIfAbsent, "412/exists", no, history.Value{}},
		{history.CreateIfAbsent, "409/", unknown, history.Value{}},
		{history.CreateIfAbsent, "404/", fail, history.Value{}},
		{history.ReadLog, "200/1 2\n3", "", history.Ints(1, 2, 3)},
		{history.ReadAll, "echo ok 1 2", "", history.Ints(1, 2)},
		{history.ReadAll, "echo perhaps", unknown, history.Value{}},
		{history.ReadAll, "exit 3", unknown, history.Value{}},
		{history.ReadAll, "echo ok; yes 1 | head -c 17000000", unknown, history.Value{}},
		{history.Release, "200/released", "", history.Value{}},
		{history.Dequeue, "", fail, history.Value{}},
	} {
		output, err := client.(workloads.AnyClient).Invoke(t.Context(), history.Operation{Kind: test.kind, Key: test.key, Input: history.Ints(1, 2)})
		outcome := ""
		switch {
		case err == harness.ErrPrecondition:
			outcome = no
		case harness.IsDefinite(err):
			outcome = fail
		case err != nil:
			outcome = unknown
		}
		if outcome != test.outcome || !output.Equal(test.output) {
			t.Errorf("%s %s: %v, %v; want %q %v", test.kind, test.key, output, err, test.outcome, test.output)
		}
	}
	server.Close()
	client.Close()
	if client, err = target.Open(t.Context(), web{address: server.Listener.Addr().String()}, "n1"); err != nil {
		t.Fatal(err)
	}
	if _, err := client.(workloads.AnyClient).Invoke(t.Context(), history.Operation{Kind: history.Write, Key: "200/", Input: history.Ints(1)}); !harness.IsDefinite(err) {
		t.Errorf("nobody listens: %v", err)
	}
}

// open returns a client of the server, by these steps.
func open(t *testing.T, server *httptest.Server, steps string) workloads.AnyClient {
	t.Helper()
	target, err := Target(write(t, "name: store\nprogram: [stored]\nclient: "+steps))
	if err != nil {
		t.Fatal(err)
	}
	client, err := target.Open(t.Context(), web{address: server.Listener.Addr().String()}, "n1")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })
	return client.(workloads.AnyClient)
}

// A request is sent once: what a GET has taken from a queue is gone.
func TestRequestsAreNotRepeated(t *testing.T) {
	for _, step := range []string{
		"http: GET /", "http: OPTIONS /",
		"http: POST /, headers: {Idempotency-Key: a}", "http: PUT /, body: b, headers: {x-idempotency-key: a}",
	} {
		t.Run(step, func(t *testing.T) { wantSentOnce(t, step) })
	}
}

func wantSentOnce(t *testing.T, step string) {
	asked := 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if key := r.Header.Get("Idempotency-Key") + r.Header.Get("X-Idempotency-Key"); (key == "a") != strings.Contains(step, "headers") {
			t.Errorf("the server got the idempotency key %q", key)
		}
		if asked++; asked == 2 {
			panic(http.ErrAbortHandler) // breaks the connection
		}
		fmt.Fprint(w, asked)
	}))
	defer server.Close()
	client := open(t, server, "{dequeue: {"+step+"}}")
	for turn := 1; turn <= 3; turn++ {
		got, err := client.Invoke(t.Context(), history.Operation{Kind: history.Dequeue})
		if breaks := turn == 2; breaks != (err != nil) || harness.IsDefinite(err) || !breaks && !got.Equal(history.Ints(int64(turn))) || asked != turn {
			t.Errorf("%d: %v, %v; asked %d times", turn, got, err, asked)
		}
	}
}

// Who is led nowhere has not seen another value.
func TestNobodyToFollow(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { w.WriteHeader(http.StatusPreconditionFailed) }))
	defer server.Close()
	client := open(t, server, "{follow: {http: GET /primary}, cas: {http: PUT /}}")
	_, err := client.Invoke(t.Context(), history.Operation{Kind: history.CompareAndSet, Input: history.Ints(1, 2)})
	if !harness.IsDefinite(err) || errors.Is(err, harness.ErrPrecondition) {
		t.Error(err)
	}
}

// A compare-and-set that another client has got in the way of has not seen another value, and may have taken effect.
func TestConflict(t *testing.T) {
	for status, seen := range map[int]bool{http.StatusConflict: false, http.StatusPreconditionFailed: true} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { w.WriteHeader(status) }))
		defer server.Close()
		client := open(t, server, "{cas: {http: PUT /}}")
		_, err := client.Invoke(t.Context(), history.Operation{Kind: history.CompareAndSet, Input: history.Ints(1, 2)})
		if err == nil || harness.IsDefinite(err) != seen || errors.Is(err, harness.ErrPrecondition) != seen || strings.HasPrefix(err.Error(), opclass.Conflict) == seen {
			t.Errorf("%d: %v", status, err)
		}
	}
}

// A client is led to the primary, also by one that names itself.
func TestWhoIsThePrimary(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, r.Host) }))
	defer server.Close()
	client := open(t, server, "{follow: {http: GET /primary}, write: {http: PUT /}}")
	if _, err := client.Invoke(t.Context(), history.Operation{Kind: history.Write, Input: history.Ints(1)}); err != nil {
		t.Error(err)
	}
}

// An answer that forgets the refusal does not make it a success.
func TestRefusalWithoutAnswer(t *testing.T) {
	f, err := read(write(t, `
name: store
program: [stored]
client: {release: {redis: [DEL, lock], answer: '{{if .Reply}}ok{{end}}'}}
`))
	if err != nil {
		t.Fatal(err)
	}
	if said, err := f.Client.steps[history.Release].usual.fill(reply{}); err != nil || !strings.HasPrefix(said, "unknown") {
		t.Errorf("%q, %v", said, err)
	}
}

// Each example does what its file says, also when its leader is killed.
func TestExamples(t *testing.T) {
	for file, programs := range map[string][]string{
		"etcd.yaml":       {"etcd"},
		"etcd-shell.yaml": {"etcd", "curl"},
		"redis.yaml":      {"redis-server", "redis-cli"},
	} {
		t.Run(file, func(t *testing.T) {
			if file != "etcd.yaml" {
				testtier.Nightly(t, "runs more real servers")
			}
			nodetest.Installed(t, programs)
			t.Parallel()
			works(t, file, process.World(), 3, workloads.Register{})
		})
	}
	t.Run("mariadb.yaml", func(t *testing.T) {
		testtier.Nightly(t, "runs more real servers")
		t.Parallel()
		works(t, "mariadb.yaml", dockertest.Containers(t, "mariadb:10.11"), 1, workloads.Counter{})
	})
	t.Run("postgres.yaml", func(t *testing.T) {
		testtier.Nightly(t, "runs more real servers")
		t.Parallel()
		works(t, "postgres.yaml", dockertest.Containers(t, "postgres:15"), 2, workloads.Register{}, workloads.Bank{}, &workloads.Transactions{})
	})
	t.Run("postgres-replicas.yaml", func(t *testing.T) {
		testtier.Nightly(t, "runs more real servers")
		t.Parallel()
		works(t, "postgres-replicas.yaml", dockertest.Containers(t, "postgres:15"), 3, workloads.Register{})
	})
}

func works(t *testing.T, file string, world cluster.World, nodes int, samplers ...harness.Sampler) {
	target, err := Target("../../examples/files/" + file)
	if err != nil {
		t.Fatal(err)
	}
	found, err := examine.Target(t.Context(), harness.Trial{Target: target, World: world, Nodes: nodes, Timeout: 5 * time.Second, Dir: t.TempDir()}, samplers)
	if err != nil || target.Leaderships != nil && found.Leader == "" || found.Return <= 0 {
		t.Fatalf("%v: %+v", err, found)
	}
	for _, look := range found.Looks {
		if !look.Works() || look.Result.AsClaimed == checker.NotAsClaimed {
			t.Errorf("%+v", look)
		}
	}
}
