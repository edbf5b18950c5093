package programs

import (
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestEntryPointSuiteInDocker(t *testing.T) {
	testtier.Nightly(t, "is a second suite in containers")
	testtier.RealTime(t, "runs containers")
	checkEntryPoint(t, "docker", "patient", "resends")
}

func TestEntryPointSuiteInSimulation(t *testing.T) {
	testtier.Nightly(t, "simulates images")
	checkEntryPoint(t, "sim", "patient", "resends", "idle", "stalls", "quits")
}

// checkEntryPoint finds a bug that only a fault of the workload's own link shows.
func checkEntryPoint(t *testing.T, world string, modes ...string) {
	t.Helper()
	p := newProject(t)
	p.run("init entrypoint/compose.yml", "driver workload", "Antithesis suite")
	line := "run -v entrypoint/faulttest.yaml --seed 1 --warmup 500ms --duration 2s --recovery 1s --nemesis latency:all:delay=200ms:for=always --world " + world
	want := map[string]string{
		"patient": "PASS: the drivers' own checks",
		"stalls":  "INCONCLUSIVE.*sent nothing",
		"quits":   "INCONCLUSIVE",
		"resends": "applied once.*FAIL: .*assertion failed",
		"idle":    "INCONCLUSIVE.*no assertion of",
	}
	for _, mode := range modes {
		t.Setenv("MODE", mode)
		p.run(line, want[mode])
	}
}
