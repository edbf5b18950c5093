package fromfile

import (
	"bufio"
	"context"
	"encoding/json"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
	"github.com/rashomon-io/rashomon/workloads"
)

// three is a web of three nodes, of which one joins.
type three struct {
	web
	started *[]cluster.Node
}

func (three) Nodes() []cluster.Node { return cluster.Names(2) }
func (three) PortAddress(cluster.Node, string) string {
	return ""
}
func (t three) Start(_ context.Context, node cluster.Node) error {
	*t.started = append(*t.started, node)
	return nil
}

// deaf is three, of which n1 does not answer. The others answer through pipes, so it works in virtual time.
type deaf struct {
	three
	handler http.Handler
}

func (d deaf) Address(node cluster.Node) string {
	if node == "n1" {
		return "n1:1"
	}
	return d.address
}

func (d deaf) Dial(ctx context.Context, address string) (net.Conn, error) {
	if address == "n1:1" {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	near, far := net.Pipe()
	go func() {
		defer far.Close()
		if request, err := http.ReadRequest(bufio.NewReader(far)); err == nil {
			response := httptest.NewRecorder()
			response.Header().Set("Connection", "close")
			d.handler.ServeHTTP(response, request)
			response.Result().Write(far)
		}
	}()
	return near, nil
}

// grows is three, which one more node has joined whenever somebody asks who is there.
type grows struct {
	three
	nodes *int
}

func (g grows) Nodes() []cluster.Node {
	*g.nodes++
	return cluster.Names(*g.nodes)
}

// Who leads is known also while nodes join.
func TestLeaderWhileNodesJoin(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.Write([]byte("7")) }))
	defer server.Close()
	target, err := Target(write(t, "name: store\nprogram: [stored]\nclient: {read: {http: GET /}}\nleader: {http: GET /}"))
	if err != nil {
		t.Fatal(err)
	}
	if leader, err := leaderOf(t, target, grows{three{web: web{address: server.Listener.Addr().String()}}, new(int)}); leader != "n1" || err != nil {
		t.Errorf("%q leads, %v", leader, err)
	}
}

// Nodes join and leave by what the file has a member told, and the leader is who leads in the
// highest term.
func TestMembers(t *testing.T) {
	members := []string{"http://a:1", "http://b:1"}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch address := "http://" + r.URL.Query().Get("at"); {
		case r.Method == "POST":
			members = append(members, address)
		case r.Method == "DELETE":
			members = slices.DeleteFunc(members, func(other string) bool { return other == address })
		case r.URL.Path == "/term":
			json.NewEncoder(w).Encode(map[string]int{"n1": 4, "n2": 7}[r.URL.Query().Get("node")])
			return
		}
		json.NewEncoder(w).Encode(members)
	}))
	defer server.Close()
	target, err := Target(write(t, `
name: store
program: [stored]
ports: [peer]
client: {read: {http: GET /}}
leader: {http: "GET /term?node={{.Node}}"}
members:
  list: {http: GET /}
  join: {http: "POST /?at={{.Member.Ports.peer}}"}
  leave: {http: "DELETE /?at={{.Member.Ports.peer}}"}
`))
	if err != nil {
		t.Fatal(err)
	}
	target.Program(cluster.Place{Public: map[cluster.Node]map[string]string{"n1": {"peer": "c:1"}, "n3": {"peer": "old:1"}}}) // of the trial before
	target.Program(cluster.Place{Public: map[cluster.Node]map[string]string{"n1": {"peer": "a:1"}, "n2": {"peer": "b:1"}, "n3": {"peer": "c:1"}}})
	var started []cluster.Node
	c := three{web{address: server.Listener.Addr().String()}, &started}
	known := func(want ...cluster.Node) {
		t.Helper()
		if nodes, err := target.Members(t.Context(), c, "n1"); err != nil || !slices.Equal(nodes, want) {
			t.Errorf("members %v, %v; want %v", nodes, err, want)
		}
	}
	known("n1", "n2")
	for range 2 { // it may be asked again
		if err := target.Join(t.Context(), c, "n3"); err != nil {
			t.Fatal(err)
		}
		known("n1", "n2", "n3")
	}
	if !slices.Contains(members, "http://c:1") {
		t.Errorf("n3 has joined at an address that is not its own: %v", members)
	}
	if !slices.Equal(started, []cluster.Node{"n3", "n3"}) {
		t.Errorf("started %v", started)
	}
	if err := target.Leave(t.Context(), c, "n2"); err != nil {
		t.Fatal(err)
	}
	known("n1", "n3")
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
		defer cancel()
		if err := target.Leave(ctx, deaf{c, server.Config.Handler}, "n3"); err != nil {
			t.Errorf("n2 was not asked: %v", err)
		}
	})
	known("n1")
	if leader, err := leaderOf(t, target, c); err != nil || leader != "n2" {
		t.Errorf("%s leads, %v; want n2", leader, err)
	}
}

// Who joins later, as a member has said, is announced once.
func TestAMemberThatJoinsLater(t *testing.T) {
	members, joining, asked := []string{"a:1", "b:1"}, []string(nil), 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == "POST" {
			asked, joining = asked+1, []string{"c:1"}
			w.WriteHeader(http.StatusAccepted)
			return
		}
		json.NewEncoder(w).Encode(members)
		members, joining = append(members, joining...), nil
	}))
	defer server.Close()
	target, err := Target(write(t, "name: store\nprogram: [stored]\nclient: {read: {http: GET /}}\nmembers: {list: {http: GET /}, join: {http: POST /}, leave: {http: DELETE /}}"))
	if err != nil {
		t.Fatal(err)
	}
	target.Program(cluster.Place{Public: map[cluster.Node]map[string]string{"n1": {"": "a:1"}, "n2": {"": "b:1"}, "n3": {"": "c:1"}}})
	c := three{web{address: server.Listener.Addr().String()}, new([]cluster.Node)}
	if err := target.Join(t.Context(), c, "n3"); err == nil {
		t.Error("it has joined at once")
	}
	if err := target.Join(t.Context(), c, "n3"); err != nil || asked != 1 {
		t.Errorf("%v, after it was announced %d times", err, asked)
	}
}

// Nodes of a real cluster join by its file. One that founds a cluster of its own instead is found.
func TestMembersOfEtcd(t *testing.T) {
	testtier.Nightly(t, "runs more real servers")
	nodetest.Installed(t, []string{"etcd"})
	sound, err := os.ReadFile("../../examples/files/etcd.yaml")
	if err != nil {
		t.Fatal(err)
	}
	const everybody, existing = `{{join "," "%s=http://%s" (.At "peer")}}`, `{{if .Joins}}existing{{else}}new{{end}}`
	alone := strings.NewReplacer(everybody, `{{if .Joins}}{{.Node}}=http://{{.Ports.peer.Public}}{{else}}`+everybody+`{{end}}`, existing, "new")
	grow, err := nemesis.Parse("members:grow", time.Second)
	if err != nil {
		t.Fatal(err)
	}
	for verdict, text := range map[checker.Verdict]string{checker.Valid: string(sound), checker.Invalid: alone.Replace(string(sound))} {
		t.Run(string(verdict), func(t *testing.T) {
			t.Parallel()
			target, err := Target(write(t, text))
			if err != nil {
				t.Fatal(err)
			}
			_, result := nodetest.Run(t, harness.Trial{
				Target: target, World: process.World(), Workload: workloads.Register{Keys: 1}, Nemesis: grow, Nodes: 3, Rate: 100, Timeout: time.Second,
				Quiet: 200 * time.Millisecond, Duration: 3 * time.Second, Recovery: 3 * time.Second,
			})
			if result.Verdict != verdict || len(result.Statistics.MemberChanges) == 0 {
				t.Errorf("%s %s, %d changes: %v", result.Verdict, result.Vacuous, len(result.Statistics.MemberChanges), result.Violations)
			}
		})
	}
}
