package phases

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/membership"
	"github.com/rashomon-io/rashomon/harness/internal/readback"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/node/aging"
	"github.com/rashomon-io/rashomon/internal/runfiles"
)

// stepTimeout and agingBudget end the aging of a slow system, in virtual and in real time.
const (
	stepTimeout = 2 * time.Minute
	agingBudget = 90 * time.Second
)

// An Ager runs an aging trial once its load has started.
type Ager struct {
	Members  *membership.Cluster
	Load     *clientload.Load
	Aside    func(func(context.Context))
	Dir      string // for the saved disks
	Until    int    // as in aging.Plan
	Progress aging.Progress
	Sample   *readback.Sample
}

// Run writes in steps, and saves the disks at the end. It returns aging.ErrDone unless it fails. Even then it saves
// the starts, because a trial that begins just before the failure may show why.
func (a *Ager) Run(ctx context.Context) (err error) {
	disks, ok := cluster.As[aging.Cluster](a.Members)
	if !ok {
		return aging.ErrUnsupported
	}
	for _, node := range aging.Absent(a.Members.Nodes()) {
		if err := a.Members.Kill(ctx, node); err != nil {
			return err
		}
	}
	defer func() {
		if failed := runfiles.WriteJSON(filepath.Join(a.Dir, aging.StartsFile), a.Progress.Starts()); failed != nil {
			err = failed
		}
	}()
	began := a.realTime()
	for writes := 0; ; a.Load.Start(ctx) {
		end := writes + aging.Step.Writes(a.Progress.ValueSize)
		if a.Until > 0 {
			end = min(end, a.Until)
		}
		for deadline := time.Now().Add(stepTimeout); writes < end; a.Progress.Add(writes, disks.CodeReached()) {
			a.Sample.Remaining(end - writes)
			writes = min(writes+aging.Stride, end)
			if !a.awaitWrites(ctx, writes, deadline) {
				a.Progress.Stop()
				counts := a.Load.Counts()
				return fmt.Errorf("the cluster stopped serving after %d writes, with %d of its nodes down: %s", counts.Answered, len(aging.Absent(a.Members.Nodes())), counts.Example)
			}
		}
		a.Load.Stop()
		concurrently.Sleep(ctx, aging.Pause)
		a.Progress.Add(writes, disks.CodeReached())
		if late := a.realTime().Sub(began) > agingBudget; writes == a.Until || a.Until == 0 && (late || a.Progress.Done()) {
			return cmp.Or(a.save(disks, writes), aging.ErrDone)
		}
	}
}

func (a *Ager) realTime() (now time.Time) {
	a.Aside(func(context.Context) { now = time.Now() })
	return now
}

// awaitWrites reports whether the total of acknowledged writes is reached in time.
func (a *Ager) awaitWrites(ctx context.Context, total int, deadline time.Time) bool {
	for a.Load.Counts().Answered < int64(total) {
		if !concurrently.Sleep(ctx, 2*time.Millisecond) || time.Now().After(deadline) {
			return false
		}
	}
	return true
}

// save saves the disks atomically.
func (a *Ager) save(disks aging.Cluster, writes int) error {
	partial := filepath.Join(a.Dir, "partial")
	if err := cmp.Or(disks.SaveDisks(partial), a.Sample.Save(partial)); err != nil {
		return fmt.Errorf("save the aged disks: %w", err)
	}
	return os.Rename(partial, filepath.Join(a.Dir, strconv.Itoa(writes)))
}
