package fromfile

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/targets/internal/dockertest"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
)

func TestPrepareRepeatsOnlyWhatHadNoEffect(t *testing.T) {
	var requests atomic.Int32
	nodes := fleet{t: t, addresses: []string{serveHTTP(t, func(w http.ResponseWriter, r *http.Request) {
		if n := requests.Add(1); r.URL.Path == "/late" && n < 3 {
			w.WriteHeader(http.StatusTooEarly)
		} else if r.URL.Path == "/unsure" {
			http.Error(w, "half done", http.StatusInternalServerError)
		}
	})}}
	for _, test := range []struct {
		prepare, failure, logged string
		requests                 int32
	}{
		{`{http: POST /late, address: "{{.Peers.n1}}"}`, "", "HTTP status 425", 3},
		{`[{http: POST /unsure}, {http: POST /next}]`, "half done", "prepare: step 1 on n1", 1},
		{`[{run: [echo, "{{.Peers.n1}}"]}, {http: POST /next}]`, "", "10.0.0.1:7000", 1},
		{`[{run: [sh, -c, "echo why; exit 3"]}, {http: POST /next}]`, `exit status 3; its output ends with "why"`, "why", 0},
		{`{run: [sh, -c, "test -e ran || { touch ran; exit 7; }"], answer: '{{if hasSuffix 7 .Error}}fail{{end}}'}`, "", "failed", 0},
	} {
		requests.Store(0)
		var log strings.Builder
		err := nodes.target("client: [ask]\nprepare: "+test.prepare).Bootstrap(t.Context(), nodes, &log)
		if (err == nil) != (test.failure == "") || !strings.Contains(fmt.Sprint(err), test.failure) ||
			!strings.Contains(log.String(), test.logged) || requests.Load() != test.requests {
			t.Errorf("%s: %v after %d requests; log:\n%s", test.prepare, err, requests.Load(), &log)
		}
	}
}

// lockedRedis is not ready until it has been prepared. Its fault "mark" is harmless, and "wipe" is not.
const lockedRedis = `
name: locked
image: redis:7
program: [redis-server, --bind, "{{host .Listen}}", --port, "{{port .Listen}}", --protected-mode, "no"]
prepare: {run: [redis-cli, -u, "redis://{{.Peers.n1}}", INCR, prepared]}
ready: {redis: [GET, prepared], answer: '{{if eq .Reply 1}}ok{{else}}no{{end}}'}
client:
  add: {redis: [SADD, set, "{{.Value}}"]}
  read-all: {redis: [SMEMBERS, set]}
faults:
  wipe: {inject: {run: [redis-cli, -u, "redis://{{.Address}}", DEL, set]}}
  mark:
    inject: {run: [touch, "mark-{{.Node}}"]}
    heal: {run: [rm, -f, "mark-{{.Node}}"]}
`

func resolve(t *testing.T, trial spec.Trial) harness.Trial {
	t.Helper()
	resolved, err := spec.Catalog{Target: Target}.Resolve(t.Context(), trial.Or(spec.Trial{
		Workload: "set", Nodes: 1, Seed: 1, Rate: 100, Timeout: 5 * time.Second,
		Quiet: 300 * time.Millisecond, Duration: time.Second, Recovery: 200 * time.Millisecond,
	}))
	if err != nil {
		t.Fatal(err)
	}
	resolved.Dir = t.TempDir()
	return resolved
}

func TestCustomFaults(t *testing.T) {
	nodetest.Installed(t, []string{"redis-server", "redis-cli"})
	t.Parallel()
	path := write(t, lockedRedis)
	check := func(trial harness.Trial, want checker.Verdict) {
		t.Helper()
		if _, result, err := harness.Run(t.Context(), trial); err != nil || result.Verdict != want {
			t.Fatalf("%s: %v, %s %s; want %s", trial.Nemesis.Name(), err, result.Verdict, result.Reason, want)
		}
	}
	const interval = 300 * time.Millisecond
	check(resolve(t, spec.Trial{Target: path, Nemesis: "mark:one", Interval: interval}), checker.Valid)
	wiped := resolve(t, spec.Trial{Target: path, Nemesis: "wipe:one", Interval: interval})
	check(wiped, checker.Invalid)
	check(resolve(t, spec.Trial{Replay: wiped.Dir}), checker.Invalid)
}

func TestCustomFaultIsHealedOnInterrupt(t *testing.T) {
	nodetest.Installed(t, []string{"redis-server", "redis-cli"})
	t.Parallel()
	path := write(t, lockedRedis)
	mark := filepath.Join(filepath.Dir(path), "mark-n1")
	trial := resolve(t, spec.Trial{Target: path, Nemesis: "mark:one:for=always", Interval: 300 * time.Millisecond, Duration: 2 * time.Minute})
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	var injected atomic.Bool
	go func() {
		for !injected.Load() && concurrently.Sleep(ctx, 10*time.Millisecond) {
			_, err := os.Stat(mark)
			injected.Store(err == nil)
		}
		interrupt()
	}()
	_, _, err := harness.Run(ctx, trial)
	if _, left := os.Stat(mark); !injected.Load() || left == nil {
		t.Errorf("injected: %v, healed: %v; %v", injected.Load(), left != nil, err)
	}
}

func TestActionsRunInContainers(t *testing.T) {
	testtier.Nightly(t, "repeats custom faults in containers")
	t.Parallel()
	world := dockertest.Containers(t, "redis:7")
	trial := resolve(t, spec.Trial{Target: write(t, strings.ReplaceAll(lockedRedis, "[redis-cli,", `[sh, -c, 'test -e /.dockerenv && redis-cli "$@"', sh,`)),
		Nemesis: "wipe:one", Interval: 300 * time.Millisecond})
	trial.World = world
	if _, result, err := harness.Run(t.Context(), trial); err != nil || result.Verdict != checker.Invalid {
		t.Fatalf("%v, %s %s; want lost elements", err, result.Verdict, result.Reason)
	}
	if log, err := os.ReadFile(filepath.Join(trial.Dir, history.LogsDir, "prepare.log")); !strings.HasSuffix(string(log), "prepare on n1\n1\n") {
		t.Errorf("prepare.log: %q, %v", log, err)
	}
}
