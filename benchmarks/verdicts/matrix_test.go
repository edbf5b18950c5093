package verdicts

import (
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	table "github.com/rashomon-io/rashomon/internal/guarantee"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/witnesstest"
	"github.com/rashomon-io/rashomon/workloads"
)

const sampleSize = 100

// The phases of each trial.
const (
	quiet    = 2 * time.Second
	faults   = 4500 * time.Millisecond
	recovery = 2500 * time.Millisecond
)

type cell struct {
	defect   defect
	workload workload
	claim    claim
}

func (c cell) String() string { return c.defect.name + "/" + c.workload.name + "/" + c.claim.name }

// excluded returns why the cell cannot apply, or "". A guarantee that the workload cannot check
// still runs on the correct store, where it must not pass unchecked.
func (c cell) excluded() string {
	if c.defect.name == "none" && c.claim.guarantee != nil {
		return ""
	}
	return c.workload.lacks(c.defect.needs | c.claim.needs)
}

func allCells() []cell {
	var cells []cell
	for _, d := range defects {
		for _, w := range matrixWorkloads {
			for _, c := range claimsFor(w) {
				cells = append(cells, cell{d, w, c})
			}
		}
	}
	return filter(cells, func(c cell) bool { return c.excluded() == "" })
}

func TestMatrix(t *testing.T) {
	testtier.Full(t, "runs many simulated trials")
	cells := allCells()
	if !testtier.NightlyEnabled() {
		rand.New(rand.NewPCG(1, 0)).Shuffle(len(cells), func(i, j int) { cells[i], cells[j] = cells[j], cells[i] })
		cells = cells[:sampleSize]
	}
	for _, c := range cells {
		t.Run(c.String(), c.run)
	}
}

func TestEveryWorkloadHasCells(t *testing.T) {
	for _, known := range workloads.All() {
		if !slices.ContainsFunc(matrixWorkloads, func(w workload) bool { return w.name == known.Name() }) {
			t.Errorf("add the %s workload to matrixWorkloads", known.Name())
		}
	}
}

func TestEveryGuaranteeHasCells(t *testing.T) {
	type form struct {
		name  string
		timed bool
	}
	formOf := func(text string) form {
		parsed, err := table.Parse(text)
		if err != nil {
			t.Fatal(err)
		}
		return form{parsed.Name, parsed.Time > 0}
	}
	// Only this error lists the guarantees. If its wording changes, formOf fails.
	_, err := table.Parse("?")
	_, available, _ := strings.Cut(strings.TrimSuffix(err.Error(), ")"), "available: ")
	for text := range strings.SplitSeq(available, ", ") {
		ofService := slices.ContainsFunc(slices.Collect(maps.Values(serviceCells)), func(c serviceCell) bool {
			return c.guarantee != "" && formOf(c.guarantee) == formOf(text)
		})
		if !ofService && !slices.ContainsFunc(matrixGuarantees, func(g guarantee) bool { return formOf(g.text) == formOf(text) }) {
			t.Errorf("add %q to matrixGuarantees or serviceCells", text)
		}
	}
}

func (c cell) run(t *testing.T) {
	workload, err := c.workload.build()
	if err != nil {
		t.Fatal(err)
	}
	seed := uint64(crc32.ChecksumIEEE([]byte(c.String())))
	s := newStore(c.defect, c.workload.revisions, seed)
	run, result, err := harness.Run(t.Context(), harness.Trial{
		Target:      s.target(c.claim.Claim),
		World:       sim.World(),
		Workload:    workload,
		Nemesis:     reportingScript{c.defect.fault, s.notify},
		Nodes:       len(nodes),
		Concurrency: 2 * len(nodes),
		Rate:        50,
		Quiet:       quiet,
		Duration:    faults,
		Recovery:    recovery,
		Timeouts:    harness.Timeouts{Settle: 3 * time.Second, Recovery: 5 * time.Second},
		Seed:        seed,
		Dir:         t.ArtifactDir(),
	})
	if err != nil {
		t.Fatal(err)
	}
	checkWitnesses(t, workload, run, result)
	truth := s.truth(c.workload)
	if c.workload.has(c.claim.needs) {
		c.checkVerdict(t, truth, result)
		c.checkGuarantee(t, truth, result)
	} else {
		c.checkInapplicable(t, result)
	}
	if !truth.hung && !truth.garbled() {
		checkCounts(t, truth, result)
	}
	if t.Failed() {
		t.Log(harness.Summary(run, result))
	}
}

// checkWitnesses requires that each witness shows its violation when it is checked alone.
func checkWitnesses(t *testing.T, workload harness.Workload, run *history.Run, result checker.Result) {
	t.Helper()
	witnesstest.Require(t, run, witnesstest.All(result.Violations, result.Guarantees), func(part *history.Run) []anomaly.Violation {
		again := workload.Check(t.Context(), part, checker.Options{})
		return witnesstest.All(again.Violations, again.Guarantees)
	})
}

func (c cell) checkVerdict(t *testing.T, truth truth, result checker.Result) {
	var names [evident + 1][]string
	for name, f := range c.claim.breaches(truth) {
		names[f] = append(names[f], name)
		slices.Sort(names[f])
	}
	switch {
	case len(names[evident]) > 0:
		t.Logf("must fail: %q", names[evident])
		if result.AsClaimed != checker.NotAsClaimed {
			t.Errorf("verdict: got %s, want a failure", result.AsClaimed)
		}
	case len(names[obscure]) > 0:
		t.Logf("may fail: %q", names[obscure])
	case c.lacksOccasion():
		if c.promised(t, result) != checker.NotChecked || result.AsClaimed != checker.Undecided {
			t.Errorf("verdict: got %s, want undecided, because nothing can break the guarantee", result.AsClaimed)
		}
	case result.AsClaimed != checker.AsClaimed:
		t.Errorf("verdict: got %s %q, want a pass", result.AsClaimed, result.Unexpected(c.claim.Claim))
	}
	if truth.hung && result.AsClaimed == checker.AsClaimed {
		t.Error("verdict: got a pass, although a node hung")
	}
	if c.defect.noReload && c.claim.loss() != lossAllowed && !truth.restartedAll {
		t.Error("restart: the claim limits loss, but the data was not read back")
	}
}

// lacksOccasion reports whether the workload has none of the operations that could break the cell's guarantee.
func (c cell) lacksOccasion() bool {
	switch c.workload.name {
	case "register with deletes": // It has no compare-and-set.
		return c.claim.name == history.LinearizableWrites
	case "lock": // A lock that is not granted may be held.
		return strings.HasPrefix(c.claim.name, history.UnavailableForAtMost)
	}
	return false
}

// promised returns the status of the promise for the cell's guarantee.
func (c cell) promised(t *testing.T, result checker.Result) checker.PromiseStatus {
	for _, promise := range result.Promises {
		if promise.Named && promise.Name == c.claim.guarantee.text {
			return promise.Status
		}
	}
	t.Error("promise: the result does not list the guarantee")
	return ""
}

// checkGuarantee catches a trial that has the right verdict for the wrong reason.
func (c cell) checkGuarantee(t *testing.T, truth truth, result checker.Result) {
	// The record of a bound on outages is that of the rest of its claim.
	if c.claim.guarantee == nil || strings.HasPrefix(c.claim.name, history.UnavailableForAtMost) {
		return
	}
	got := c.promised(t, result)
	broken := c.claim.guarantee.broken(truth)
	if got == checker.Held && broken == evident || got == checker.Broken && broken == absent && !truth.hung {
		t.Errorf("promise: got %s, but the record shows the opposite", got)
	}
}

func (c cell) checkInapplicable(t *testing.T, result checker.Result) {
	if c.promised(t, result) != checker.NotChecked || result.AsClaimed != checker.Undecided {
		t.Errorf("verdict: got %s, want undecided, because %s", result.AsClaimed, c.workload.lacks(c.claim.needs))
	}
}

// bounds returns the counts that a result may have for a shortfall. They are equal if final reads expose all of it.
func (t truth) bounds(s shortfall) (least, most int) {
	// A lost delete may count as a resurrection instead.
	least = countUpdates(filter(s.exposed, func(e *effect) bool { return !e.deletes() }))
	if t.workload.showsSums() && t.workload.has(severalKeys) {
		least = min(least, 1) // Transfers can cancel each other out.
	}
	return least, countUpdates(s.all)
}

func checkCounts(t *testing.T, truth truth, result checker.Result) {
	least, most := truth.bounds(truth.lost)
	if got := result.LostCommits.Certain; got < least || got > most {
		t.Errorf("lost commits: got %d, want %d to %d", got, least, most)
	}
	for i, node := range nodes {
		least, most = 0, 0
		if replica(i) == n3 {
			least, most = truth.bounds(truth.diverged)
		}
		if got := result.Diverged[node]; got < least || got > most {
			t.Errorf("updates that %s lacks: got %d, want %d to %d", node, got, least, most)
		}
	}
	most = len(truth.incomplete) + truth.staleAnswers
	if got := result.StaleReads.Certain; got > most {
		t.Errorf("stale reads: got %d, but only %d reads missed an update", got, most)
	}
	onlyDropped := truth.store.defect.sporadic && len(truth.lost.exposed) > 0
	if got := result.StaleReads.Certain; got > 0 && onlyDropped && len(truth.lost.exposed) == len(truth.lost.all) {
		t.Errorf("stale reads: got %d, but the lost commits explain every read", got)
	}
}
