package recovery

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/benchmarks/verdicts/recovery/testdata/wire"
	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/internal/build/overlay"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestMatrix(t *testing.T) {
	testtier.Full(t, "builds a service, and simulates it")
	cells := []cell{
		plain(single, command, hangs),
		plain(replicas, steps, oneNode),
		plain(dependency, beside, refuses),
		plain(worker, client, slow),
		{topology: worker, load: function, defect: stalls, bound: tightBound},
	}
	if testtier.NightlyEnabled() {
		cells = allCells()
	}
	checkCells(t, "sim", cells...)
}

func TestInProcesses(t *testing.T) {
	testtier.Nightly(t, "waits for recovery timeouts")
	testtier.RealTime(t, "runs processes")
	checkCells(t, "process",
		plain(single, client, refuses),
		plain(replicas, command, oneNode),
		plain(worker, function, slow),
		plain(single, command, cached),
		plain(replicas, steps, oneNode),
	)
}

func TestInNamespaces(t *testing.T) {
	testtier.Nightly(t, "waits for recovery timeouts")
	testtier.RealTime(t, "runs processes in network namespaces")
	checkCells(t, "netns",
		plain(replicas, client, oneNode),
		plain(dependency, command, refuses),
		plain(worker, command, none),
		plain(single, function, cured),
	)
}

func TestInDocker(t *testing.T) {
	testtier.Nightly(t, "waits for recovery timeouts")
	testtier.RealTime(t, "runs containers")
	checkCells(t, "docker",
		plain(single, suite, hangs),
		plain(worker, suite, none),
		plain(dependency, function, oneNode),
		plain(single, client, slow),
	)
}

func checkCells(t *testing.T, world string, cells ...cell) {
	r := newRunner(t, world)
	for _, c := range cells {
		t.Run(c.String(), func(t *testing.T) {
			t.Parallel()
			dir, summary := r.run(t, c)
			t.Log(summary)
			c.check(t, world, dir, summary)
		})
	}
}

func (c cell) check(t *testing.T, world, dir, summary string) {
	found := c.truth(t, world, dir)
	want := c.permitted(t, found)

	text, err := os.ReadFile(filepath.Join(dir, "result.json"))
	must(t, err)
	var result checker.Result
	must(t, json.Unmarshal(text, &result))
	got := c.verdictOf(result)
	if !slices.Contains(want, got) {
		t.Errorf("verdict: got %q, want %q; the service recorded %+v", got, want, found)
	}
	if got == pass && c.bound > 0 && c.boundIn(result) != checker.Held {
		t.Errorf("bound: got %q, although the load could test it", c.boundIn(result))
	}
	if found.manner == wire.Waits && !strings.Contains(summary, "TCP") {
		t.Error("the summary does not say why an outage beyond the bound is allowed")
	}
}

// verdictOf includes the reason for a failure, so that a cell cannot be right by accident.
func (c cell) verdictOf(result checker.Result) verdict {
	switch result.AsClaimed {
	case checker.AsClaimed:
		return pass
	case checker.Undecided:
		return inconclusive
	}
	for _, violation := range result.Violations {
		if violation.Anomaly != anomaly.NoRecovery {
			return verdict(violation.Anomaly)
		}
	}
	switch {
	case len(result.Violations) > 0:
		return noRecovery
	case c.boundIn(result) == checker.Broken:
		return brokenBound
	}
	return "another failure"
}

func (c cell) boundIn(result checker.Result) checker.PromiseStatus {
	for _, promise := range result.Promises {
		if slices.Contains(c.guarantees(), promise.Name) {
			return promise.Status
		}
	}
	return ""
}

// A client of locks has no read with which to show that a restarted node serves.
func TestCheckTargetWithOnlyLocks(t *testing.T) {
	testtier.Nightly(t, "builds the command for the simulation")
	binary, err := overlay.Binary(t.Context(), rebuild.Command, nil)
	must(t, err)
	service := buildService(t)
	const recovers, staysDown = "PASS: ", "did not respond after being killed"
	for d, want := range map[defect]string{none: recovers, slow: recovers, hangs: staysDown} {
		t.Run(d.name, func(t *testing.T) {
			request := step(service, "ask", "-address", "{{.Address}}", "{{.Op}}", "lock{{.Key}}", "{{.Client}}")
			file := plain(replicas, client, d).programFile(service)
			file["client"] = object{"acquire": request, "release": request}
			check := exec.CommandContext(t.Context(), binary, "check-target", targetFile, "--world=sim", "--recovery-timeout", shortTimeout.String())
			check.Dir = t.TempDir()
			check.Env = append(os.Environ(), "TMPDIR="+t.TempDir()) // A failure keeps its logs there.
			write(t, check.Dir, targetFile, encode(file))
			output, err := check.CombinedOutput()
			if !strings.Contains(string(output), want) || (err == nil) != (want == recovers) {
				t.Errorf("got %v, want %q:\n%s", err, want, output)
			}
		})
	}
}
