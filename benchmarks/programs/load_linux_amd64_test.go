package programs

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// rates returns the operations per second in a run's faults phase, and just before its faults.
func (p project) rates(dir string) (mean, beforeFaults float64) {
	p.Helper()
	const window = 50 * time.Millisecond
	run, err := history.ReadRun(filepath.Join(p.dir, dir))
	p.must(err)
	rate := func(from, to time.Duration) float64 {
		count := 0.0
		for _, o := range run.History.Operations {
			if from <= o.Invoke && o.Invoke < to {
				count++
			}
		}
		return count / (to - from).Seconds()
	}
	var sum, faults float64
	for _, e := range run.Events {
		if e.Type == history.Inject {
			sum += rate(e.Time-window, e.Time)
			faults++
		}
	}
	return rate(run.PhaseBegins(history.Faults), run.PhaseBegins(history.Recovery)), sum / max(faults, 1)
}

func TestOnlyTheDefaultLoadIsConcentrated(t *testing.T) {
	testtier.Nightly(t, "simulates Redis four times")
	const trial = "run replicated.yaml --world sim --seed 1 --nodes 3 --duration 6s --nemesis partition:n2:for=500ms:every=1s"
	p := newProject(t, "redis-server")
	p.repeat(trial, `PASS: .*stale read`, "hunt replicated.yaml --world sim")
	if mean, beforeFaults := p.rates("first"); mean > 250 || beforeFaults < 450 {
		t.Errorf("the default load has %.0f operations/s, and %.0f before faults; want about 600 only there", mean, beforeFaults)
	}
	p.run("run --replay first --dir replay", "PASS: ")
	if p.read("replay/history.jsonl") != p.read("first/history.jsonl") {
		t.Error("the replay has another history")
	}
	p.run(trial+" --rate 600 --dir even", "PASS: ")
	if mean, _ := p.rates("even"); mean < 450 {
		t.Errorf("--rate 600 gave %.0f operations/s", mean)
	}
}
