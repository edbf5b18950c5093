package harness

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
)

// A node has recovered only if it accepts writes again, unless it never did. Writes before the steps of a scenario would show
// that, but the steps might notice them, as by counting keys. So a scenario first runs without them. If some node then accepts
// no write, and more nodes of a fresh cluster do, it runs again with them. No failed assertion of the first run is overruled.

// ownWrites is what earlier attempts at a scenario have found out about the writes of Rashomon's own keys.
type ownWrites struct {
	when drivers.OwnWrites
	// untested says why this attempt cannot show whether the nodes accept writes again. It is then the last one.
	untested string
	// refusing are the nodes that accepted no write after the steps of the first attempt.
	refusing []string
}

// warmUpWithWrites limits a warm-up that ends when the workers have made their writes.
const warmUpWithWrites = 10 * time.Second

// withOwnWrites returns the plan of a scenario's next attempt.
func (t *trialPlan) withOwnWrites(writes ownWrites) *trialPlan {
	return t.derive(func(t *trialPlan) {
		t.ownWrites = writes
		if writes.when == drivers.WritesAroundSteps {
			t.Quiet = max(t.Quiet, warmUpWithWrites)
		}
	})
}

// reviseOwnWrites returns the writes for another attempt, if one is needed. Left reports what could not be removed of a cluster.
func (t *trialPlan) reviseOwnWrites(
	ctx context.Context, after *writable, run *history.Run, result checker.Result,
) (_ ownWrites, again bool, left error) {
	unrecovered := xslices.Count(result.Violations, func(v anomaly.Violation) bool { return v.Anomaly == anomaly.NoRecovery })
	if t.ownWrites.when == drivers.WritesAroundSteps {
		if stepsSucceeded(run) || unrecovered > 0 {
			return ownWrites{}, false, nil
		}
		t.tell("starting the scenario again, because the writes before its steps have made it fail")
		return ownWrites{untested: fmt.Sprintf("whether %s would accept writes again, because the scenario fails if Rashomon writes before its steps",
			strings.Join(t.ownWrites.refusing, " and "))}, true, nil
	}
	if after == nil || len(after.refusing) == 0 {
		return ownWrites{}, false, nil
	}
	onlyRefusals := after.accepting == 0 && unrecovered > 0 && unrecovered == len(result.Violations)
	if result.AsClaimed != checker.AsClaimed && !onlyRefusals {
		return ownWrites{}, false, nil
	}
	atStart, known := t.recallAcceptingAtStart()
	lostNoWriter := known && atStart <= after.accepting
	if lostNoWriter && !onlyRefusals {
		return ownWrites{}, false, nil
	}
	t.tell("%s accepted no write after the steps; trying writes on a fresh cluster …", strings.Join(after.refusing, " and "))
	fresh, left := t.tryWritesAtStart(ctx)
	switch {
	case fresh == nil:
	case onlyRefusals && fresh.accepting == 0:
		t.tell("starting the scenario again, because the system refuses writes to the keys %s.*", driverrun.OwnKey)
		untested := fmt.Sprintf("whether the nodes accept writes after the steps, because they refuse the keys %s.*", driverrun.OwnKey)
		return ownWrites{when: drivers.NoWrites, untested: untested}, true, left
	case !onlyRefusals && fresh.accepting > after.accepting:
		t.tell("starting the scenario again, with writes before its steps")
		return ownWrites{when: drivers.WritesAroundSteps, refusing: after.refusing}, true, left
	}
	return ownWrites{}, false, left
}

func stepsSucceeded(run *history.Run) bool {
	for o := range run.History.Each() {
		if driverrun.IsFunctionOfScenario(*o) {
			return o.Outcome == history.OK
		}
	}
	return false
}

// discardAttempt removes all that a run has added to its directory.
func (t *trialPlan) discardAttempt(foreign []os.DirEntry) error {
	t.args.Inspection.Reset()
	t.clearLogs()
	entries, err := os.ReadDir(t.Dir)
	for _, entry := range entries {
		if !slices.ContainsFunc(foreign, func(other os.DirEntry) bool { return other.Name() == entry.Name() }) {
			err = errors.Join(err, os.RemoveAll(filepath.Join(t.Dir, entry.Name())))
		}
	}
	return err
}
