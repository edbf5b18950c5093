package rashomontest_test

import (
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/testtier/fakego"
	"github.com/rashomon-io/rashomon/rashomontest"
)

// useUnknownGo leaves only a Go release that the simulation does not know. Workers inherit it.
func useUnknownGo(t *testing.T) {
	if !inWorker() {
		fake := fakego.Install(t)
		t.Setenv("PATH", fake)
	}
}

func TestUnknownGoReleaseMeansRealProcesses(t *testing.T) {
	useUnknownGo(t)
	for name, system := range map[string]rashomontest.System{"Package": store, "Main": replicated(false)} {
		target, err := system.Target()
		if err != nil || target.World.Name() != "process" || target.WorldReason == "" {
			t.Errorf("%s: world %v, because %q; error %v", name, target.World, target.WorldReason, err)
		}
	}
}

func TestUnknownGoReleaseGivesAVerdict(t *testing.T) {
	testtier.RealTime(t, "runs a trial among processes")
	useUnknownGo(t)
	r, system := record(t), replicated(false)
	system.Nodes, system.Faults, system.Duration, system.Rate = 1, "none", time.Second, 50
	rashomontest.Run(r, system)
	logs := strings.Join(strings.Fields(r.logs.String()), " ")
	if r.failures.Len() > 0 || !strings.Contains(logs, "PASS") || !strings.Contains(logs, "world process, because") {
		t.Errorf("%s\n%s", &r.failures, &r.logs)
	}
}

func TestUnknownGoReleaseCannotBeAskedToSimulate(t *testing.T) {
	useUnknownGo(t)
	r, system := record(t), replicated(false)
	system.World = sim.World()
	r.until(func() { rashomontest.Run(r, system) })
	if text := r.failures.String(); !strings.Contains(text, "but not "+fakego.Version) || !strings.Contains(text, "GOTOOLCHAIN") {
		t.Errorf("got %q", text)
	}
}
