package harness

import (
	"cmp"
	"context"
	"errors"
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

const (
	// oldDisks is a link in the run directory to aging.Plan.Disks. That path differs between runs, and so must not
	// enter the simulation.
	oldDisks = ".old-disks"
	// resumeTimeout limits the wait for an old cluster to become ready. Its readiness check may need the absent node.
	resumeTimeout = 15 * time.Second
	// stepTimeout and agingBudget end the aging of a slow system, in virtual and in real time.
	stepTimeout = 2 * time.Minute
	agingBudget = 90 * time.Second
)

// validateAge refuses an Age that cannot be applied.
func (t *trialPlan) validateAge() error {
	switch most := aging.Most.Writes(t.ValueSize); {
	case t.Age < 0 || t.Age > most:
		return fmt.Errorf("trial: invalid age %d (want at most %d writes of this size)", t.Age, most)
	case (t.Age > 0 || t.args.Aging.Ages) && len(t.Target.Roles) > 0:
		return errors.New("trial: a cluster with roles cannot be aged")
	case t.Age > 0 && !t.policy.SurvivesRestart():
		return errors.New("trial: a cluster cannot be aged if its data survives nothing")
	case t.Age > 0 && t.args.Aging.Disks == "":
		return errors.New("trial: a cluster is aged in a process of its own, so an age needs the command run or hunt, or package rashomontest")
	}
	return nil
}

// linkOldDisks creates the link oldDisks if the trial has a part in aging.
func (t *trialPlan) linkOldDisks() (remove func(), err error) {
	if t.args.Aging.Disks == "" {
		return func() {}, nil
	}
	link := filepath.Join(t.Dir, oldDisks)
	return func() { _ = os.Remove(link) }, os.Symlink(t.args.Aging.Disks, link)
}

// absentNodes returns the node that misses all writes of the aging trial, if the others are a majority.
func absentNodes(nodes []cluster.Node) []cluster.Node {
	if len(nodes) < 3 {
		return nil
	}
	return nodes[len(nodes)-1:]
}

// resume is start for a cluster with old disks, which has been bootstrapped and prepared already. As after a kill
// of all nodes, one that fails to start is a violation. The absent node stays down until the faults begin.
func (s *starter) resume(ctx context.Context) error {
	old, ok := cluster.As[aging.Cluster](s.members)
	if !ok {
		return aging.ErrUnsupported
	}
	if err := old.LoadDisks(filepath.Join(s.files, oldDisks)); err != nil {
		return fmt.Errorf("load the aged disks: %w", err)
	}
	began, nodes := time.Now(), s.members.Nodes()
	present := someNodes{s.members, nodes[:len(nodes)-len(absentNodes(nodes))]}
	if err := errors.Join(s.watch.begin(), s.startNodes(ctx, present.Nodes())); err != nil {
		return err
	}
	if last := s.trial.layout.stages[len(s.trial.layout.stages)-1]; last.ready != nil {
		ready := last.ready
		last.ready = func(ctx context.Context, _ cluster.Cluster) error { return ready(ctx, present) }
		starting, cancel := context.WithTimeout(ctx, resumeTimeout)
		defer cancel()
		_ = s.pollReady(starting, last) // the warm-up shows whether the cluster serves
	}
	s.took = time.Since(began)
	return s.clients.fits(ctx)
}

// An ager runs an aging trial once its load has started.
type ager struct {
	members  *membership.Cluster
	load     *clientload.Load
	aside    func(func(context.Context))
	dir      string // for the saved disks
	until    int    // as in aging.Plan
	progress aging.Progress
	sample   *readback.Sample
}

// run writes in steps, and saves the disks at the end. It returns aging.ErrDone unless it fails. Even then it saves
// the starts, because a trial that begins just before the failure may show why.
func (a *ager) run(ctx context.Context) (err error) {
	disks, ok := cluster.As[aging.Cluster](a.members)
	if !ok {
		return aging.ErrUnsupported
	}
	for _, node := range absentNodes(a.members.Nodes()) {
		if err := a.members.Kill(ctx, node); err != nil {
			return err
		}
	}
	defer func() {
		if failed := runfiles.WriteJSON(filepath.Join(a.dir, aging.StartsFile), a.progress.Starts()); failed != nil {
			err = failed
		}
	}()
	began := a.realTime()
	for writes := 0; ; a.load.Start(ctx) {
		end := writes + aging.Step.Writes(a.progress.ValueSize)
		if a.until > 0 {
			end = min(end, a.until)
		}
		for deadline := time.Now().Add(stepTimeout); writes < end; a.progress.Add(writes, disks.CodeReached()) {
			a.sample.Remaining(end - writes)
			writes = min(writes+aging.Stride, end)
			if !a.awaitWrites(ctx, writes, deadline) {
				a.progress.Stop()
				counts := a.load.Counts()
				return fmt.Errorf("the cluster stopped serving after %d writes, with %d of its nodes down: %s", counts.Answered, len(absentNodes(a.members.Nodes())), counts.Example)
			}
		}
		a.load.Stop()
		concurrently.Sleep(ctx, aging.Pause)
		a.progress.Add(writes, disks.CodeReached())
		if late := a.realTime().Sub(began) > agingBudget; writes == a.until || a.until == 0 && (late || a.progress.Done()) {
			return cmp.Or(a.save(disks, writes), aging.ErrDone)
		}
	}
}

func (a *ager) realTime() (now time.Time) {
	a.aside(func(context.Context) { now = time.Now() })
	return now
}

// awaitWrites reports whether the total of acknowledged writes is reached in time.
func (a *ager) awaitWrites(ctx context.Context, total int, deadline time.Time) bool {
	for a.load.Counts().Answered < int64(total) {
		if !concurrently.Sleep(ctx, 2*time.Millisecond) || time.Now().After(deadline) {
			return false
		}
	}
	return true
}

// save saves the disks atomically.
func (a *ager) save(disks aging.Cluster, writes int) error {
	partial := filepath.Join(a.dir, "partial")
	if err := cmp.Or(disks.SaveDisks(partial), a.sample.Save(partial)); err != nil {
		return fmt.Errorf("save the aged disks: %w", err)
	}
	return os.Rename(partial, filepath.Join(a.dir, strconv.Itoa(writes)))
}
