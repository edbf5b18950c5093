package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/garbage"
	"github.com/rashomon-io/rashomon/internal/node/inputs"
	"github.com/rashomon-io/rashomon/internal/trial/logwatch"
)

// An attempt is the outcome of running a plan on one cluster.
type attempt struct {
	recorded *history.Run
	result   checker.Result
	writable *writable // after the steps of a scenario; nil unless that was tried
	left     error     // what could not be removed of the cluster
	err      error
}

// attemptUntilFinal runs the plan, and starts over for as long as an attempt calls for another plan: one in another
// world, or a scenario with further faults or other writes.
func (t *trialPlan) attemptUntilFinal(ctx context.Context, garbage garbage.Watch) attempt {
	foreign, _ := os.ReadDir(t.Dir) // An error will also keep the run from starting.
	for {
		last := t.attempt(ctx, garbage)
		if last.left != nil {
			return last
		}
		if last.err != nil {
			next, again := t.fallBack(last.err)
			if !again {
				next, again = t.prepareFor(last.err)
			}
			if !again {
				return last
			}
			t = next
			continue
		}
		writes, again, left := t.reviseOwnWrites(ctx, last.writable, last.recorded, last.result)
		if !again || left != nil {
			last.left = left
			return last
		}
		if err := t.discardAttempt(foreign); err != nil {
			return t.failedAttempt(fmt.Errorf("remove the files of the scenario's earlier run: %w", err))
		}
		t = t.withOwnWrites(writes)
	}
}

// attempt records the trial and checks it, and keeps the nodes' data if the target broke its claim.
func (t *trialPlan) attempt(ctx context.Context, garbage garbage.Watch) attempt {
	manifest, err := createManifest(t)
	if err != nil {
		return t.failedAttempt(err)
	}
	found := t.failedAttempt(nil)
	s := newSite(t)
	s.started = manifest.addSoftware
	left, err := s.visit(ctx, func(ctx context.Context, d *deployment) (err error) {
		r := &run{deployment: d, manifest: manifest, garbage: garbage}
		if err := r.record(ctx); err != nil {
			return err
		}
		found.writable = r.writable
		d.aside(func(ctx context.Context) {
			var checked *history.Run
			checked, found.result, err = r.check(ctx)
			found.recorded = cmp.Or(checked, found.recorded)
		})
		if err != nil {
			return err
		}
		if found.result.AsClaimed == checker.NotAsClaimed {
			r.evidence.KeepData(ctx)
			return nil
		}
		return r.unparsed.Err()
	})
	if errors.As(err, new(unfinished)) { // The function above may still write to found.
		return t.failedAttempt(t.partial(err))
	}
	t.compareInputs()
	found.left, found.err = left, err
	return found
}

func (t *trialPlan) failedAttempt(err error) attempt {
	return attempt{recorded: &history.Run{Dir: t.Dir}, err: err}
}

// compareInputs warns if the nodes of a replay have read other files or variables than those of the recorded run.
func (t *trialPlan) compareInputs() {
	if t.replay.dir == "" {
		return
	}
	if changes := inputs.Changes(string(logwatch.In(t.replay.dir)), string(logwatch.In(t.Dir))); changes != "" {
		t.tell("the replay may differ, because %s", changes)
	}
}

// partial adds the run directory to the error that has ended the run, unless the directory is temporary.
func (t *trialPlan) partial(err error) error {
	if t.args.Temporary {
		return err
	}
	return fmt.Errorf("%w; the partial run is in %s", err, t.Dir)
}
