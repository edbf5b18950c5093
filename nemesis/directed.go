package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
)

const (
	// untilHealed is the length of the phase in a scenario, and of each fault that has none of its own.
	untilHealed = 1000 * time.Hour
	// rollingDowntime is how long each node of a scenario's rolling restart is down by default.
	rollingDowntime = time.Second
)

var errNoSteps = errors.New("only rashomontest.Play has the steps of a scenario")

// directed is the nemesis of a scenario, whose steps order each fault.
type directed struct{ known []*Family }

func (directed) Name() string { return driverrun.ScenarioNemesis }

// Needs returns the faults that cost a world little to prepare for. The harness adds others once a step asks for them.
func (directed) Needs() []cluster.Fault {
	return []cluster.Fault{
		cluster.CutFault, cluster.DelayFault, cluster.RateFault, cluster.LossFault, cluster.ClientFault,
		cluster.KillFault, cluster.StopFault, cluster.PauseFault, cluster.SignalFault,
	}
}

func (directed) Possible(context.Context, cluster.World, []cluster.Node, map[cluster.Node]string) error {
	return errNoSteps
}

func (directed) Play(context.Context, harness.Stage) error { return errNoSteps }

// Direct returns the means to inject faults until ctx ends. The caller must call their Heal at the end.
func (d directed) Direct(ctx context.Context, stage harness.Stage, controls drivers.Controls) drivers.Faults {
	stage.Duration, stage.Pace, stage.Announce = untilHealed, nil, nil
	o := &orders{ctx: ctx, stage: stage, controls: controls, known: d.known, lock: make(chan struct{}, 1)}
	if slices.Contains(controls.Prepared, cluster.DiskFault) { // A rollback returns to the beginning of the scenario.
		o.unsaved = harmLiving(ctx, Hit{Cluster: stage.Cluster, Nodes: stage.Cluster.Nodes()}, cluster.Saved)
	}
	return o
}

// orders passes faults to a player. Heal ends that player, which undoes everything, and the next fault starts another.
type orders struct {
	ctx      context.Context
	stage    harness.Stage
	controls drivers.Controls
	known    []*Family
	unsaved  error // why there are no copies of the disks

	lock      chan struct{} // guards the rest; unlike a mutex, it lets virtual time pass
	current   *round        // nil if no fault has been ordered since the last Heal
	lastFault int
	ordered   int // faults so far
}

// A round is a player that takes orders.
type round struct {
	*player
	ctx     context.Context
	cancel  context.CancelFunc
	ended   chan struct{}
	err     error                // of healing; it is set before ended is closed
	pending map[int]chan<- error // the orders that have no answer yet, by fault; only the player's goroutine uses it
}

// Inject implements drivers.Faults.
func (o *orders) Inject(list string) error {
	words, err := wordsOf(list, o.known)
	if err != nil {
		return err
	}
	for _, word := range words {
		p, err := parseWord(word, o.known)
		if err == nil {
			err = o.order(p)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (o *orders) order(p pick) error {
	if p.optional && refusal(o.ctx, o.stage)(p.injection) {
		return nil
	}
	if err := p.unsupported(o.ctx, o.stage.World); err != nil {
		return err
	}
	o.lock <- struct{}{}
	f, err := o.deal(p)
	if err == nil && o.current == nil {
		o.current = o.begin()
	}
	r := o.current
	<-o.lock
	if err != nil {
		return err
	}
	answer := make(chan error, 1)
	select {
	case r.results <- func() { r.take(f, o.controls, answer) }:
	case <-r.ended:
	}
	select {
	case err := <-answer:
		return err
	case <-r.ended:
		if len(answer) > 0 {
			return <-answer
		}
		return cmp.Or(r.err, errors.New("the faults were healed before this one took effect"))
	}
}

// deal chooses what a word leaves open. Lengths and delays are exactly those of the word.
func (o *orders) deal(p pick) (fault, error) {
	nodes, stage := o.stage.Cluster.Nodes(), o.stage
	if !slices.ContainsFunc(p.shapes, func(s Shape) bool { return s.Leader || s.Follower }) {
		stage.Leaders = nil // so that no query delays the fault
	}
	decks, skipped := Schedule{picks: []pick{p}}.decks(nodes, layoutOf(o.ctx, stage))
	o.ordered++
	switch {
	case o.ordered > maxFaults:
		return fault{}, fmt.Errorf("a scenario may inject at most %d faults", maxFaults)
	case p.Every != 0:
		return fault{}, errors.New("a step injects one fault, so every= does not apply")
	case p.family.row().NeedsSavedDisks && o.unsaved != nil:
		return fault{}, fmt.Errorf("cannot save the disks: %w", o.unsaved)
	case len(skipped) > 0 && len(decks) == 0:
		return fault{}, errors.New(skipped[0].Reason)
	case len(decks) == 0:
		return fault{}, errors.New("it applies to none of the roles; name one with role=")
	}
	f := decks[0].deal(stage.Rand)
	if f.shape.rolls && stage.Serves == nil {
		return f, errors.New("a rolling restart waits for the clients of a workload; add one, or stop and heal each node in turn")
	} else if f.shape.rolls {
		f.Length = cmp.Or(f.Length, rollingDowntime)
	}
	f.order, f.ordered = shuffled(stage.Rand, nodes), true
	if f.Delay != 0 {
		f.Condition = cluster.Condition{Delay: f.Delay}
	}
	if f.Writes == 0 {
		f.write.Skipped = 0
	}
	return f, nil
}

// begin starts a round.
func (o *orders) begin() *round {
	r, stage := &round{ended: make(chan struct{}), pending: map[int]chan<- error{}}, o.stage
	stage.Record = func(e history.Event) {
		o.stage.Record(e)
		if e.Type == history.Inject {
			r.answer(e.Fault, nil)
		} else if e.Type == history.Skip || e.Type == history.Trouble {
			r.answer(e.Fault, errors.New(e.Reason))
		}
	}
	r.player = newPlayer(stage, nil)
	r.lastFault = o.lastFault
	r.ctx, r.cancel = context.WithCancel(o.ctx)
	go func() {
		defer close(r.ended)
		defer func() {
			if value := recover(); value != nil { // as of a custom family
				r.err = fmt.Errorf("%v", value)
			}
		}()
		r.err = r.run(r.ctx, nil, nil)
	}()
	return r
}

// take injects or arms a fault. It runs in the player's goroutine.
func (r *round) take(f fault, controls drivers.Controls, answer chan<- error) {
	r.lastFault++
	f.number, f.begin = r.lastFault, r.now()
	f.end = f.begin + min(cmp.Or(f.Length, untilHealed), untilHealed)
	r.pending[f.number] = answer
	r.clients = r.clients || slices.Contains(f.requires(), cluster.ClientFault)
	if f.moment == noMoment {
		r.insert(step{at: f.end, heal: true, fault: f})
		r.inject(r.ctx, f)
		if f.holds {
			r.answer(f.number, nil)
		}
		return
	}
	delete(r.late, f.moment)
	alone := !slices.ContainsFunc(r.waiting, func(other fault) bool { return other.moment == f.moment })
	r.waiting = append(r.waiting, f)
	r.insert(step{at: f.begin, call: func() { r.answer(f.number, nil) }})
	if alone && f.moment.Site != "" {
		r.scheduleBreakpoint(f.moment) // which comes before the answer
	} else if alone {
		lines := newWatch([]fault{f})
		r.watch.cancels = append(r.watch.cancels, controls.Follow(r.ctx, lines.reportingTo(r.watch)))
	}
}

func (r *round) answer(number int, err error) {
	if answer, found := r.pending[number]; found {
		delete(r.pending, number)
		answer <- err
	}
}

// Heal implements drivers.Faults.
func (o *orders) Heal() error {
	o.lock <- struct{}{}
	defer func() { <-o.lock }()
	r := o.current
	if r == nil {
		return nil
	}
	r.cancel()
	<-r.ended
	o.current, o.lastFault = nil, r.lastFault
	return r.err
}
