package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/campaign"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/live"
	"github.com/rashomon-io/rashomon/harness/pool"
	"github.com/rashomon-io/rashomon/internal/fileversion"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/reports"
)

// keptRuns are kept as run directories, of those of one cell that are no pass for one reason.
const keptRuns = 3

// campaignTime is in a campaign's id, which may have to be a name in Kubernetes.
const campaignTime = "20060102-150405"

// A night carries out the trials of a campaign that are left.
type night struct {
	campaignFlags
	command  *cobra.Command
	cells    map[campaign.Cell]cell
	places   map[campaign.Cell]int // from 1 on
	pools    map[string]*pool.Pool // by world
	database *campaign.Database
	before   []campaign.Run // of the campaign before
	began    time.Time

	machine sync.RWMutex // a trial in real time has it for itself

	mu       sync.Mutex
	order    *campaign.Order
	campaign campaign.Campaign
	spent    time.Duration // before this process
	kept     map[reason]int
	done     int
	invalid  int
}

// A reason is why a run of a cell is no pass: its worst anomaly, or else its verdict.
type reason struct {
	cell campaign.Cell
	word string
}

func (f *campaignFlags) run(command *cobra.Command, args []string) error {
	if len(args) > 0 {
		if err := readFlags(args[0], command.Flags()); err != nil {
			return err
		}
		f.name = cmp.Or(f.name, strings.TrimSuffix(filepath.Base(args[0]), filepath.Ext(args[0])))
	}
	f.name = cmp.Or(f.name, "campaign")
	if err := f.sound(command); err != nil {
		return err
	}
	cells, err := f.cells(command)
	if err != nil {
		return err
	}
	if f.kubernetes.asked {
		return f.onKubernetes(command)
	}
	return f.inBucket(command, func() error { return f.carryOut(command, cells) })
}

// carryOut carries out what is left of the campaign, on this machine.
func (f *campaignFlags) carryOut(command *cobra.Command, cells []cell) error {
	database, err := campaign.Create(f.dir)
	if err != nil {
		return failureError{err}
	}
	defer database.Close()
	n := &night{campaignFlags: *f, command: command, database: database, began: time.Now(),
		cells: map[campaign.Cell]cell{}, places: map[campaign.Cell]int{}, pools: map[string]*pool.Pool{}, kept: map[reason]int{}}
	for i, cell := range cells {
		n.cells[cell.Cell], n.places[cell.Cell] = cell, i+1
	}
	lock, err := n.begin(cells)
	if err != nil {
		return failureError{err}
	}
	defer lock.Close()
	if err := n.tryAll(); err != nil {
		return failureError{err}
	}
	n.makeSmall()
	interrupted := command.Context().Err() != nil
	n.campaign.Ended = !interrupted
	if err := n.database.Save(n.campaign); err != nil {
		return failureError{err}
	}
	told := n.campaign
	if n.shard.Of > 1 {
		told.Trials = 0 // the others have theirs
	}
	err = concludeCampaign(command, n.database, told, n.metrics)
	switch {
	case interrupted:
		fmt.Fprintf(command.ErrOrStderr(), "interrupted; run the same command again to resume %s\n", n.campaign.ID)
		if out := outputOf(command); err == nil {
			out.reason = "interrupted before the campaign finished"
			out.document.(*campaignDocument).AsClaimed = checker.Undecided
		}
		return cmp.Or(err, ErrUndecided)
	case n.shard.Of > 1 && !errors.As(err, new(failureError)):
		outputOf(command).reason = ""
		fmt.Fprintf(command.OutOrStdout(), "\nShard %d/%d has recorded its trials. For the verdict, run \"%s campaign merge\" on all shards.\n", n.shard.Index, n.shard.Of, f.of.Name)
		return nil // whoever merges the shards hears of the verdict
	}
	return err
}

// begin goes on with a campaign, or begins one. Nobody else carries it out until the lock is
// closed.
func (n *night) begin(cells []cell) (lock *os.File, err error) {
	all, err := n.database.Campaigns("")
	if err != nil {
		return nil, err
	}
	if n.campaign, err = n.choose(all); err != nil {
		return nil, err
	}
	if n.campaign.Trials = len(cells) * n.seeds; n.length > 0 {
		n.campaign.Trials = 0
	}
	path := filepath.Join(n.dir, n.campaign.ID)
	if err := os.MkdirAll(path, 0o777); err != nil {
		return nil, err
	}
	if lock, err = os.Open(path); err != nil {
		return nil, err
	}
	if unix.Flock(int(lock.Fd()), unix.LOCK_EX|unix.LOCK_NB) != nil {
		return nil, errors.Join(fmt.Errorf("another process is running the campaign %s; wait for it, or choose a different --id", n.campaign.ID), lock.Close())
	}
	if err := n.learn(cells); err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	return lock, nil
}

// choose returns the campaign to go on with: that of the id, or the last one of the name, if it was
// to do the same and has not ended. Else it is a new one.
func (n *night) choose(all []campaign.Campaign) (campaign.Campaign, error) {
	plan := n.plan(n.command)
	last := slices.IndexFunc(all, func(c campaign.Campaign) bool { return n.id == "" && c.Name == n.name || c.ID == n.id })
	same := last >= 0 && all[last].Plan == plan && (n.seed == 0 || n.seed == all[last].Seed)
	switch {
	case last >= 0 && n.id != "" && !same:
		return campaign.Campaign{}, fmt.Errorf("the campaign %s already exists with different settings (%s --seed %d); choose a different --id", n.id, all[last].Plan, all[last].Seed)
	case same && (n.id != "" || !all[last].Ended):
		fmt.Fprintf(n.command.ErrOrStderr(), "resuming %s\n", all[last].ID)
		return all[last], nil
	}
	now := time.Now()
	id := cmp.Or(n.id, n.name+"-"+now.Format(campaignTime))
	for taken := 2; slices.ContainsFunc(all, func(c campaign.Campaign) bool { return c.ID == id }); taken++ {
		id = fmt.Sprintf("%s-%s-%d", n.name, now.Format(campaignTime), taken)
	}
	return campaign.Campaign{ID: id, Name: n.name, Plan: plan, Seed: cmp.Or(n.seed, randomSeed()), Started: now}, nil
}

// learn has the order know what was found before.
func (n *night) learn(cells []cell) error {
	if err := n.database.Save(n.campaign); err != nil {
		return err
	}
	weights := map[campaign.Cell]float64{}
	var order []campaign.Cell
	for _, cell := range cells {
		weights[cell.Cell] = cell.weight
		order = append(order, cell.Cell)
	}
	n.spent = n.campaign.Spent
	n.order = campaign.NewOrder(order, weights, n.campaign.Seed, n.seeds, n.shard)
	before, err := n.database.Before(n.campaign)
	if err != nil {
		return err
	}
	n.before = before
	n.order.Learn(before...)
	done, err := n.database.Runs(campaign.Filter{Campaign: n.campaign.ID})
	for _, run := range done {
		if run.Verdict != "" { // else it is tried again
			n.count(run)
		}
	}
	return err
}

// count takes in a run that is recorded.
func (n *night) count(run campaign.Run) {
	n.order.Done(run)
	n.done++
	if run.Verdict == checker.Invalid {
		n.invalid++
	}
	if run.Dir != "" {
		n.kept[why(run)]++
	}
}

func why(run campaign.Run) reason {
	word := string(run.Verdict)
	if len(run.Anomalies) > 0 {
		word = run.Anomalies[0]
	}
	return reason{run.Cell, word}
}

// tryAll has the trials carried out that are left, until the time is up or the command is
// interrupted.
func (n *night) tryAll() error {
	together, ctx := errgroup.WithContext(n.command.Context())
	defer func() {
		for _, p := range n.pools {
			p.Close()
		}
	}()
	parallel, err := n.openPools(ctx)
	if err != nil {
		return err
	}
	defer live.To(n.command.ErrOrStderr()).Show(n.progress)()
	for range parallel {
		together.Go(func() error {
			for ctx.Err() == nil && !n.isOver() {
				cell, seed, ok := n.next()
				if !ok {
					return nil
				}
				if err := n.try(ctx, cell, seed); err != nil {
					return err
				}
			}
			return nil
		})
	}
	return together.Wait()
}

// openPools opens one for each world, and returns how many trials there are at a time.
func (n *night) openPools(ctx context.Context) (parallel int, err error) {
	parallel = 1
	for _, cell := range n.cells {
		if n.pools[cell.World] != nil {
			continue
		}
		together := cmp.Or(n.parallel, 1)
		if _, virtual := cell.world.(cluster.Virtual); virtual {
			together = cmp.Or(n.parallel, runtime.GOMAXPROCS(0))
		}
		parallel = max(parallel, together)
		binary, err := apart(n.command, cell.world)
		if err != nil {
			return 0, err
		}
		processes, err := pool.New(ctx, binary, together, cell.longest)
		if err != nil {
			return 0, err
		}
		n.pools[cell.World] = processes
	}
	return parallel, nil
}

// isOver reports whether the time is up.
func (n *night) isOver() bool { return n.length > 0 && n.spent+time.Since(n.began) >= n.length }

// next is the trial to begin now, and false if there is none.
func (n *night) next() (c cell, seed uint64, ok bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	which, seed, ok := n.order.Next()
	return n.cells[which], seed, ok
}

// try carries out a trial, and records it. One that the end of the command interrupts comes again.
func (n *night) try(ctx context.Context, c cell, seed uint64) error {
	if _, virtual := c.world.(cluster.Virtual); virtual || n.parallel > 0 {
		n.machine.RLock()
		defer n.machine.RUnlock()
	} else {
		n.machine.Lock()
		defer n.machine.Unlock()
	}
	if n.isOver() { // while others had the machine
		return nil
	}
	started := time.Now()
	outcome := n.pools[c.World].Try(append(c.arguments(), "--seed", fmt.Sprint(seed))...)
	defer outcome.Discard()
	if ctx.Err() != nil {
		return nil
	}
	run, begun := judged(outcome)
	run.Campaign, run.Cell, run.Seed, run.Started, run.Took = n.campaign.ID, c.Cell, seed, started, time.Since(started)

	n.mu.Lock()
	keeps := begun && run.IsNoPass() && n.kept[why(run)] < keptRuns
	if keeps {
		run.Dir = filepath.Join(n.campaign.ID, runName(n.places[c.Cell]-1, c.Target+"-"+c.Workload, seed, 2))
	}
	if len(run.Anomalies) > 0 && n.kept[why(run)] == 0 {
		fmt.Fprintf(n.command.ErrOrStderr(), "%s %s %s seed %d: %s\n", c.Target, c.Workload, c.Nemesis, seed, run.Anomalies[0])
	}
	n.count(run)
	n.mu.Unlock()
	if keeps {
		if err := n.keep(run, outcome); err != nil {
			return err
		}
	}
	if err := n.database.Record(run); err != nil {
		return err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.campaign.Spent = n.spent + time.Since(n.began)
	return n.database.Save(n.campaign)
}

// judged is what became of a trial, and whether it had begun.
func judged(outcome pool.Outcome) (run campaign.Run, begun bool) {
	manifest, err := history.ReadManifest(outcome.Dir)
	result := outcome.Result
	if crash := worker.Crash(outcome.Err, manifest); crash != nil && result.Verdict == "" {
		result = checker.Result{Verdict: checker.Invalid, AsClaimed: checker.NotAsClaimed, Violations: []anomaly.Violation{*crash}}
	}
	if outcome.Err != nil && result.AsClaimed != checker.NotAsClaimed { // which stays proven, whatever failed afterwards
		result = checker.Result{}
	}
	run = campaign.NewRun(result, manifest)
	if result.Verdict == "" {
		run.Why = oneLine(outcome.Err)
	}
	return run, err == nil
}

// keep makes the run directory, in place of what was left of it when the campaign was killed.
func (n *night) keep(run campaign.Run, outcome pool.Outcome) error {
	dir := filepath.Join(n.dir, run.Dir)
	if err := fileversion.CheckDir(dir); err != nil {
		return err
	}
	if err := os.RemoveAll(dir); err != nil {
		return err
	}
	if err := outcome.Keep(dir); err != nil {
		return err
	}
	if outcome.Result.Verdict == "" {
		return nil
	}
	return reports.Write(dir)
}

// progress is one line.
func (n *night) progress() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	of := ""
	if n.campaign.Trials > 0 && n.shard.Of == 1 {
		of = fmt.Sprintf(" of %d", n.campaign.Trials)
	}
	return fmt.Sprintf("%6.0f s  %d%s trials, %d invalid", (n.spent + time.Since(n.began)).Seconds(), n.done, of, n.invalid)
}

// makeSmall shrinks the worst run of each cell that is not as claimed, unless the campaign before has
// seen the same.
func (n *night) makeSmall() {
	runs, err := n.database.Runs(campaign.Filter{Campaign: n.campaign.ID})
	if err != nil || n.shrink == 0 {
		return // who concludes will tell
	}
	for _, tally := range campaign.Sum(runs, nil) {
		run := tally.Worst
		_, virtual := n.cells[run.Cell].world.(cluster.Virtual)
		known := slices.ContainsFunc(n.before, func(before campaign.Run) bool { return why(before) == why(run) })
		if !virtual || known || run.AsClaimed != checker.NotAsClaimed || run.Dir == "" || run.Smaller != "" || n.command.Context().Err() != nil {
			continue
		}
		smallest := n.of.makeSmall(n.command, filepath.Join(n.dir, run.Dir), filepath.Join(n.dir, n.campaign.ID), n.shrink)
		if smallest == "" {
			continue
		}
		if err := n.database.Shrunk(run, filepath.Join(n.campaign.ID, filepath.Base(smallest))); err != nil {
			fmt.Fprintln(n.command.ErrOrStderr(), oneLine(err))
		}
	}
}
