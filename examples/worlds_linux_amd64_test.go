package examples_test

import (
	"bytes"
	"encoding/json"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/build/overlay"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/build/slim"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// A seed does not fix a run in real time, so the worlds can be compared only where the verdict does not depend on chance.
// Every target must pass while one node is killed and restarted. Those in certainFailures must fail.
const usualFlags = "--nodes 3 --seed 1 --nemesis kill:n3 --interval 1s --warmup 1s --duration 3s --recovery 1s"

// clientFlags are the usual load of a target that has clients.
const clientFlags = "--concurrency 3 --rate 40 --timeout 1500ms"

// A setup says how the trial of a target differs from the usual one.
type setup struct {
	world string // the real one, if that is not the default
	flags string
	needs string // a file that the user must provide

	drivers bool // make the load, or there is none
}

var setups = map[string]setup{
	"lww":                      {flags: "--recovery 3s"}, // it claims to converge within two seconds
	"election/election.yaml":   {world: "process", drivers: true, flags: "--nodes 4"},
	"files/ceph.yaml":          {flags: "--rate 20 --nemesis pause:n3"}, // after a kill, librados may send a write twice
	"files/etcd-shell.yaml":    {flags: "--rate 10"},                    // each request starts programs
	"files/gostore.yaml":       {world: "process"},
	"files/mariadb.yaml":       {flags: "--nodes 1 --workload counter --nemesis kill"},
	"files/nacos.yaml":         {needs: "files/nacos-server.jar"},
	"files/patroni.yaml":       {flags: "--nodes 6 --nemesis kill:n6"},
	"files/redis-cluster.yaml": {flags: "--nodes 6 --concurrency 6"},
	"files/serf.yaml":          {flags: "--rate 10 --nemesis pause:n3"}, // a restarted agent does not join again
	"importer/etcd.yaml":       {drivers: true},
	"importer/redis.yaml":      {drivers: true, flags: "--nodes 1 --nemesis pause"}, // a kill loses its writes
	"sim/programs/etcd.yaml":   {world: "process"},
	"sim/programs/nats.yaml":   {world: "process"},
}

// certainFailures are trials in which dozens of operations show an anomaly, so that every run finds it. They cover each kind of
// node, and faults of processes, links and disks.
var certainFailures = map[string]struct {
	setup
	anomaly anomaly.Name
}{
	"raft:reads=any":                    {setup{flags: isolation}, anomaly.StaleRead},
	"etcd:reads=serializable":           {setup{flags: isolation}, anomaly.StaleRead},
	"redis:appendfsync=no":              {setup{flags: powerLoss + " --workload set"}, anomaly.LostCommit},
	"files/gostore.yaml:sync=false":     {setup{world: "process", flags: powerLoss}, anomaly.LostCommit},
	"python/store.yaml:bug=stale-reads": {setup{flags: "--nemesis none --duration 1s --rate 200 --settle-timeout 1s"}, anomaly.StaleRead},
}

// Torn writes would leave it to chance whether a node can start again.
const powerLoss = "--nemesis powerloss:all:unsynced:for=always --warmup 2s --duration 2s --rate 200 --forbid lost-commit"

const isolation = "--nemesis partition:follower:silent:for=always --interval 200ms --duration 5s --timeout 250ms --concurrency 12 --rate 200 --forbid stale-read"

// filesEndingIn returns the examples' files with a suffix.
func filesEndingIn(t *testing.T, suffix string) (all []string) {
	t.Helper()
	err := filepath.WalkDir(".", func(name string, _ fs.DirEntry, err error) error {
		if strings.HasSuffix(name, suffix) {
			all = append(all, name)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return all
}

// allTargets returns the built-in targets and the target files.
func allTargets(t *testing.T) (all []string) {
	t.Helper()
	all = slices.Sorted(maps.Keys(slim.OfTarget)) // Package targets would take seconds to link.
	all = slices.Concat(all, filesEndingIn(t, ".yaml"), filesEndingIn(t, ".yml"))
	return slices.DeleteFunc(all, func(name string) bool { return filepath.Base(name) == "compose.yml" })
}

// An example in Go cannot be named on the command line, so it compares the worlds itself.
func TestEveryExampleIsCompared(t *testing.T) {
	for _, name := range filesEndingIn(t, "_test.go") {
		dir := filepath.Dir(name)
		text, _ := os.ReadFile(filepath.Join(dir, "worlds_linux_amd64_test.go"))
		if !bytes.Contains(text, []byte("\nfunc TestBothWorlds(")) {
			t.Errorf("%s has no TestBothWorlds in worlds_linux_amd64_test.go", dir)
		}
	}
	all := allTargets(t)
	for name := range setups {
		if !slices.Contains(all, name) {
			t.Errorf("%s has a setup, but is not a target", name)
		}
	}
}

func TestBothWorlds(t *testing.T) {
	testtier.Nightly(t, "runs every target twice")
	testtier.RealTime(t, "runs real servers")
	binary, err := overlay.Binary(t.Context(), rebuild.Command, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, target := range allTargets(t) {
		setups[target].compare(t, binary, target, "")
	}
	for _, target := range slices.Sorted(maps.Keys(certainFailures)) {
		failure := certainFailures[target]
		failure.compare(t, binary, target, failure.anomaly)
	}
}

// compare checks that the target fails with the anomaly in both worlds, or passes in both if that is empty.
func (s setup) compare(t *testing.T, binary, target string, want anomaly.Name) {
	t.Run(strings.ReplaceAll(target, "/", "-"), func(t *testing.T) {
		if _, err := os.Stat(s.needs); s.needs != "" && err != nil {
			t.Skip("no package provides this server: ", err)
		}
		t.Parallel()
		t.Run("real", func(t *testing.T) { s.check(t, binary, target, s.world, want) })
		t.Run("sim", func(t *testing.T) { s.check(t, binary, target, "sim", want) })
	})
}

func (s setup) check(t *testing.T, binary, target, world string, want anomaly.Name) {
	dir := t.ArtifactDir()
	args := append([]string{"run", target, "--dir", dir}, strings.Fields(usualFlags)...)
	if !s.drivers {
		args = append(args, strings.Fields(clientFlags)...)
	}
	args = append(args, strings.Fields(s.flags)...)
	if world != "" {
		args = append(args, "--world", world)
	}
	output, exit := exec.CommandContext(t.Context(), binary, args...).CombinedOutput()
	defer func() {
		if t.Failed() {
			t.Logf("rashomon %s\n%s", strings.Join(args, " "), output)
		}
	}()
	var result checker.Result
	text, _ := os.ReadFile(filepath.Join(dir, history.ResultFile))
	if json.Unmarshal(text, &result) != nil {
		t.Fatalf("the trial has no verdict: %v", exit)
	}
	if manifest, err := history.ReadManifest(dir); err != nil || manifest.World == "sim" && world != "sim" {
		t.Fatalf("the trial ran in the world %q (%v); name a real one in setups", manifest.World, err)
	}
	found := slices.ContainsFunc(result.Violations, func(v anomaly.Violation) bool { return v.Anomaly == want })
	if want == "" && exit != nil {
		t.Errorf("got %v, want a pass", exit)
	} else if want != "" && (result.AsClaimed != checker.NotAsClaimed || !found) {
		t.Errorf("the verdict is %q, want a failure with a %s", result.AsClaimed, want)
	}
}
