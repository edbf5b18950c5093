package rashomontest_test

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/rashomontest"
	"github.com/rashomon-io/rashomon/workloads"
)

// A recorder collects the logs and failures of a test, and removes the files that they name.
type recorder struct {
	*testing.T
	logs, failures strings.Builder
}

func inWorker() bool { return os.Getenv("RASHOMON_SERVE") != "" }

func record(t *testing.T) *recorder {
	if !inWorker() {
		t.Cleanup(func() {
			for _, dir := range []string{"rashomon-runs", "testdata"} {
				if err := os.RemoveAll(dir); err != nil {
					t.Error(err)
				}
			}
		})
	}
	return &recorder{T: t}
}

func (r *recorder) Error(args ...any)                 { fmt.Fprintln(&r.failures, args...) }
func (r *recorder) Errorf(format string, args ...any) { fmt.Fprintf(&r.failures, format+"\n", args...) }
func (r *recorder) Logf(format string, args ...any)   { fmt.Fprintf(&r.logs, format+"\n", args...) }

// Fatal stops the call that [recorder.until] makes.
func (r *recorder) Fatal(args ...any) {
	r.Error(args...)
	panic(r)
}

// until calls f, and returns when that returns or calls Fatal.
func (r *recorder) until(f func()) {
	defer func() {
		if value := recover(); value != nil && value != any(r) {
			panic(value)
		}
	}()
	f()
}

// report returns the report that a text names, which must exist.
func report(t *testing.T, text string) string {
	t.Helper()
	path := regexp.MustCompile(`\S+report\.html`).FindString(text)
	if _, err := os.Stat(path); err != nil {
		t.Fatalf("no report in %q: %v", text, err)
	}
	return path
}

func setFlag(t *testing.T, name, value string) {
	t.Helper()
	before := flag.Lookup(name).Value.String()
	set := func(value string) {
		if err := flag.Set(name, value); err != nil {
			t.Fatal(err)
		}
	}
	set(value)
	t.Cleanup(func() { set(before) })
}

func TestRunHasFaultsAndReport(t *testing.T) {
	testtier.Full(t, "builds the test and a server for the simulation")
	setFlag(t, "rashomon.seed", "7")
	r := record(t)
	rashomontest.Run(r, store)
	if r.failures.Len() > 0 {
		t.Fatal(r.failures.String())
	}
	manifest, err := history.ReadManifest(filepath.Dir(report(t, r.logs.String())))
	if err != nil || manifest.Seed != 7 || manifest.Nemesis != "default" || len(manifest.Nodes) != 5 || manifest.World != "sim" {
		t.Errorf("%+v, %v", manifest, err)
	}
}

func TestHuntPassesCorrectStore(t *testing.T) {
	testtier.Full(t, "builds the test and a server for the simulation")
	setFlag(t, "rashomon.seed", "1")
	setFlag(t, "rashomon.seeds", "3")
	r := record(t)
	rashomontest.Hunt(r, store)
	if r.failures.Len() > 0 || !strings.Contains(r.logs.String(), "3 trials") {
		t.Errorf("%s\n%s", &r.failures, &r.logs)
	}
}

func TestHuntFindsLostCommit(t *testing.T) {
	testtier.Nightly(t, "builds the test and a server for the simulation")
	setFlag(t, "rashomon.seed", "1")
	r, unsynced := record(t), store
	unsynced.Faults = "powerloss:all"
	unsynced.Args = func(n rashomontest.Node) []string { return append(store.Args(n), "-sync=false") }
	rashomontest.Hunt(r, unsynced)
	report(t, r.failures.String())
	if !strings.Contains(r.failures.String(), "FAIL: gostore has ") {
		t.Error(r.failures.String())
	}
}

// The client has no CompareAndSet, and nothing declares that.
func TestMissingOperationIsNotIssued(t *testing.T) {
	testtier.Full(t, "builds a server")
	system := store
	system.World = process.World()
	target, err := system.Target()
	if err != nil {
		t.Fatal(err)
	}
	run, _, err := harness.Run(t.Context(), harness.Trial{
		Target: target, Workload: workloads.Register{}, Nodes: 1, Dir: t.TempDir(),
		Operations: 100, Quiet: time.Minute, Recovery: time.Millisecond, Timeout: time.Minute,
	})
	if err != nil {
		t.Fatal(err)
	}
	kinds := map[history.Kind]int{}
	for o := range run.History.Each() {
		kinds[o.Kind]++
	}
	if kinds[history.Read] == 0 || kinds[history.Write] == 0 || len(kinds) != 2 {
		t.Errorf("operations: %v", kinds)
	}
}

// A misdeclared client has a CompareAndSet that the workload cannot call.
type misdeclared struct{ client }

func (misdeclared) CompareAndSet(context.Context, string, int, int) error { return nil }

func TestWrongSignatureIsRefused(t *testing.T) {
	if _, err := (workloads.Register{}).Bind(misdeclared{}); err == nil || !strings.Contains(err.Error(), "CompareAndSet") {
		t.Errorf("got %v", err)
	}
}

func TestInvalidSystems(t *testing.T) {
	main := func(rashomontest.Node) error { return nil }
	for want, change := range map[string]func(*rashomontest.System){
		"exactly one of":          func(s *rashomontest.System) { s.Command = "store" },
		"needs exactly one":       func(s *rashomontest.System) { s.Package = "" },
		"needs Dial":              func(s *rashomontest.System) { s.Dial = nil },
		"do not apply to Main":    func(s *rashomontest.System) { s.Package, s.Main = "", main },
		"rashomontest/containers": func(s *rashomontest.System) { s.Package, s.Image = "", "store:1" },
		"invalid System.Nodes":    func(s *rashomontest.System) { s.Nodes = -1 },
		`unknown anomaly "stale"`: func(s *rashomontest.System) { s.Allow = []string{"stale"} },
		`unknown guarantee "nice`: func(s *rashomontest.System) { s.Guarantees = []string{"nice"} },
	} {
		system := store
		change(&system)
		if _, err := system.Target(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestNames(t *testing.T) {
	for source, want := range map[string]string{"./cmd/store": "store", "example.com/store/v2@v2.1.0": "store", ".": "system", "v": "v"} {
		system := store
		system.Package = source
		if target, err := system.Target(); err != nil || target.Name != want {
			t.Errorf("%s is named %q (%v), want %q", source, target.Name, err, want)
		}
	}
}

func TestPeersAreInNumericOrder(t *testing.T) {
	place := cluster.Place{Node: "n10", Peers: map[cluster.Node]string{}, Public: map[cluster.Node]map[string]string{"n10": {"raft": "public"}}}
	for _, name := range cluster.Names(11) {
		place.Peers[name] = "to-" + name
	}
	system := store
	system.Args = func(n rashomontest.Node) []string {
		return []string{fmt.Sprint(n.ID), n.Peers[1].Address, n.Peers[n.ID-1].Ports["raft"]}
	}
	target, err := system.Target()
	if got := target.Program(place).Args; err != nil || !slices.Equal(got, []string{"10", "to-n2", "public"}) {
		t.Errorf("got %q, %v", got, err)
	}
}

// Every module that the package links enters its users' go.mod.
func TestLinksFewModules(t *testing.T) {
	testtier.Full(t, "runs the go command")
	out, err := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", "{{with .Module}}{{.Path}}{{end}}", ".").Output()
	if modules := slices.Compact(slices.Sorted(slices.Values(strings.Fields(string(out))))); err != nil || len(modules) > 12 {
		t.Errorf("%d modules: %q, %v", len(modules), modules, err)
	}
	if heavy := regexp.MustCompile(`(?m)^.*(sqlite|prometheus|docker|moby|testcontainers|k8s).*$`).Find(out); heavy != nil {
		t.Errorf("a first test links %s", heavy)
	}
}

// direct is a cluster of one node, which has only an address.
type direct struct{ cluster.Cluster }

func (direct) Nodes() []cluster.Node            { return cluster.Names(1) }
func (direct) Address(node cluster.Node) string { return "direct-" + node }

// An address that Setup passes on must lead over the links that faults cut.
func TestSetupGetsAdvertisedPorts(t *testing.T) {
	var got []rashomontest.Peer
	system := store
	system.Setup = func(_ context.Context, nodes []rashomontest.Peer) error { got = nodes; return nil }
	target, err := system.Target()
	if err != nil {
		t.Fatal(err)
	}
	target.Program(cluster.Place{Node: "n1", Peers: map[cluster.Node]string{"n1": "link"}, Public: map[cluster.Node]map[string]string{"n1": {"raft": "public"}}})
	if err := target.Bootstrap(t.Context(), direct{}, nil); err != nil || len(got) != 1 || got[0].Address != "direct-n1" || got[0].Ports["raft"] != "public" {
		t.Errorf("got %+v, %v", got, err)
	}
}
