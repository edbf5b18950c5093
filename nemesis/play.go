package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
)

const (
	// actionBound bounds one action on the cluster. Actions are not cut short
	// when the trial is: half a fault would be neither injected nor healed.
	actionBound = 10 * time.Second
	// actionGrace is how much longer a family's function is waited for.
	actionGrace = time.Second
)

// A player carries out one plan. It has no goroutine of its own, but for changes of members and
// the functions of a user's families, which may take their time: nothing waits for them.
type player struct {
	stage    harness.Stage
	topology topology.Topology
	began    time.Time
	steps    []step                           // that are to come, in their order
	waiting  []fault                          // for their moments, in the order of their times
	watch    *watch                           // for these moments
	late     map[history.Moment]time.Duration // how much later than planned the last fault began that waited for it
	inForce  map[int]fault                    // by number
	busy     map[int]bool                     // faults that a user's function works on; true: to be healed as soon as it returns
	results  chan func()                      // what is to be done once such a function has returned
	links    map[portLink]cluster.Condition   // what they have; absent means healthy
	clocks   map[cluster.Node]cluster.Clock   // what they have; absent means right

	paced     bool          // whether the stage may postpone steps
	postponed time.Duration // by how much it has

	founders []cluster.Node // the members at the beginning
	spares   int            // that may still join
	changing bool           // a fault changes the members
	clients  bool           // links between clients and nodes are there

	lastLeader cluster.Node // at the last fault that needed to know

	found  cluster.Node // by the last search for the leader
	mayCut bool         // whether a search may isolate nodes
	rested time.Time    // when the next measuring fault may begin

	catchUp catchUp

	roll      *roll // nil unless a rolling restart is in progress
	lastFault int   // the highest fault number in use

	// direct, if not nil, runs before the remaining steps. It injects faults of its own, which are like the directed ones.
	direct   func(context.Context)
	directed []fault

	panicked string // the first panic of a family's function, after which nothing more is injected
	hung     error  // of one that has not returned
}

// A step injects or heals one fault.
type step struct {
	at    time.Duration
	heal  bool
	fault fault
	call  func() // if not nil, the step only calls this
}

// play injects and heals the faults at their times, or their moments, until
// stage.Duration is over or ctx ends. Then it runs the check, if that is not nil.
func play(ctx context.Context, stage harness.Stage, faults []fault, check *livenessCheck) error {
	for i := range faults { // who joins later is hit as well
		if len(faults[i].order) == 0 { // a replay's, which knows whom it hits
			continue
		}
		order := slices.Clone(faults[i].order)
		for _, node := range stage.Spares {
			order = slices.Insert(order, stage.Rand.IntN(len(order)+1), node)
		}
		faults[i].order = order
	}
	return newPlayer(stage, faults).run(ctx, faults, check)
}

func newPlayer(stage harness.Stage, faults []fault) *player {
	waits := func(f fault) bool { return f.moment != noMoment }
	waiting := slices.DeleteFunc(slices.Clone(faults), func(f fault) bool { return !waits(f) })
	slices.SortStableFunc(waiting, func(a, b fault) int { return cmp.Compare(a.begin, b.begin) })
	p := &player{
		stage:    stage,
		began:    time.Now(),
		steps:    steps(slices.DeleteFunc(slices.Clone(faults), waits)),
		waiting:  waiting,
		late:     map[history.Moment]time.Duration{},
		inForce:  map[int]fault{},
		busy:     map[int]bool{},
		results:  make(chan func()),
		links:    map[portLink]cluster.Condition{},
		topology: topologyOf(stage),
		clocks:   map[cluster.Node]cluster.Clock{},
		paced:    stage.Pace != nil && len(waiting) == 0,
		founders: stage.Cluster.Nodes(),
		spares:   len(stage.Spares),
		clients:  slices.ContainsFunc(faults, func(f fault) bool { return slices.Contains(f.requires(), cluster.ClientFault) }),
	}
	for _, f := range faults {
		p.lastFault = max(p.lastFault, f.number)
	}
	return p
}

// run is the rest of play.
func (p *player) run(ctx context.Context, faults []fault, check *livenessCheck) (err error) {
	stage := p.stage
	// Two deferred calls, so that a panic in the first leaves the second.
	defer func() {
		if left := p.sweep(ctx); left != nil {
			err = fmt.Errorf("nemesis: cannot heal the cluster: %w", left)
		}
		if p.panicked != "" {
			panic(p.panicked)
		}
	}()
	defer p.healAll(ctx)

	if err := save(ctx, stage.Cluster, slices.Concat(faults, p.directed)); err != nil {
		return fmt.Errorf("nemesis: %w", err)
	}
	p.watch = newWatch(slices.Concat(p.waiting, xslices.Filter(p.directed, func(f fault) bool { return f.moment != noMoment })))
	defer p.watch.begin(ctx, stage)()
	stopCounting := countVisits(stage.Cluster)
	for _, m := range xslices.Distinct(xslices.Map(p.waiting, func(f fault) history.Moment { return f.moment })) {
		p.scheduleBreakpoint(m)
	}
	p.scheduleSearches(ctx, faults)
	if p.direct != nil {
		p.direct(ctx)
	}
	for p.panicked == "" && p.next(ctx, check) {
	}
	p.watch.clearBreakpoints()
	stopCounting()
	p.tellMissed()
	p.checkLiveness(ctx, check)
	return nil
}

// steps orders what is to be done; at the same time, healing goes first.
func steps(faults []fault) []step {
	var all []step
	for _, f := range faults {
		all = append(all, step{at: f.begin, fault: f}, step{at: f.end, heal: true, fault: f})
	}
	slices.SortStableFunc(all, func(a, b step) int {
		switch {
		case a.at != b.at:
			return cmp.Compare(a.at, b.at)
		case a.fault.number == b.fault.number || a.heal == b.heal:
			return 0
		case a.heal:
			return -1
		default:
			return 1
		}
	})
	return all
}

// next does what comes next, and returns whether there may be more.
func (p *player) next(ctx context.Context, check *livenessCheck) bool {
	at := p.stage.Duration
	if len(p.steps) > 0 {
		at = p.steps[0].at
	}
	p.announce()
	timer := time.NewTimer(at + p.postponed - time.Since(p.began))
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return false
	case then := <-p.results:
		then()
		return true
	case <-p.watch.news:
		p.seize(ctx)
		return true
	case <-timer.C:
	}
	if len(p.steps) == 0 || ctx.Err() != nil {
		return false
	}
	s := p.steps[0]
	p.steps = p.steps[1:]
	if s.call != nil {
		s.call()
		return true
	}
	if check.postpones(p, s) {
		return true
	}
	if !p.pace(ctx, &s) {
		return false
	}
	switch {
	case s.heal:
		p.askVictims(ctx, p.inForce[s.fault.number])
		p.heal(ctx, s.fault.number)
	case s.fault.endsMeasurement():
		p.playClockCase(ctx, s.fault)
	case s.fault.timing.Measure:
		p.measure(ctx, s.fault)
	default:
		p.inject(ctx, s.fault)
	}
	return true
}

func (p *player) inject(ctx context.Context, f fault) {
	p.countCalm()
	if err := p.aim(ctx, &f); err != nil {
		if ctx.Err() == nil {
			p.skip(f, err)
		}
		return
	}
	if !inspect.Of(ctx).KeepsFault(f.number, f.ofEpisode) {
		p.skip(f, errLeftOut)
		return
	}
	if f.holds {
		p.hold(ctx, f)
		return
	}
	p.askVictims(ctx, f)
	if f.family.row().Maintenance {
		f.counts = map[history.Counter]int64{}
	}
	p.inForce[f.number] = f // before, so that whatever happens is undone
	changes := f.family.On == history.OnMembers
	p.changing = p.changing || changes
	p.act(ctx, f, f.inject, func(took time.Duration, note string, err error) {
		p.changing = p.changing && !changes
		if errors.Is(err, errors.ErrUnsupported) {
			delete(p.inForce, f.number) // refused, so nothing was done
			p.skip(f, err)
			return
		}
		event := f.event(history.Inject)
		event.Took = took
		if event.Moment != nil {
			event.Moment.Delay = time.Since(f.sighting.at)
		}
		if f.leaderless {
			event.Reason = "the target names no leader, so a random node was chosen"
		} else if f.found != "" {
			event.Reason = "updates depended on " + f.found + ", so it was taken for the leader"
		}
		if means := p.means(f); means != "" {
			note = marks.Means(strings.TrimSpace(means + " " + note))
		}
		event.Detail = strings.TrimSpace(event.Detail + " " + note)
		if err != nil {
			event.Type, event.Reason = history.Trouble, f.reason(err)
		} else if f.counts != nil {
			event.Activity = &history.Activity{Counts: f.counts}
		}
		p.stage.Record(event)
		if err != nil {
			p.heal(ctx, f.number)
		}
	})
}

// heal undoes the fault if it is in force. If that fails, it stays so, and is
// tried again at the end.
func (p *player) heal(ctx context.Context, number int) {
	f, found := p.inForce[number]
	if !found {
		return
	}
	if _, busy := p.busy[number]; busy {
		p.busy[number] = true
		return
	}
	leader := ""
	if !f.quick && (f.shape.Leader && !f.background || f.event(history.Inject).TakesLeader() != "") { // which shows whether it was replaced
		leader = p.leaderNow(ctx)
	}
	p.act(ctx, f, f.heal, func(took time.Duration, _ string, err error) {
		event := f.event(history.Heal)
		event.Took, event.Leader = took, leader
		if err != nil {
			event.Type, event.Reason = history.Trouble, f.reason(err)
		} else {
			p.healed(f)
		}
		p.stage.Record(event)
		p.continueRoll(f, f.hit.Nodes)
	})
}

func (p *player) skip(f fault, why error) {
	event := f.event(history.Skip)
	event.Reason = f.reason(why)
	p.stage.Record(event)
	p.continueRoll(f, nil)
}

// reason returns the reason of the event for a fault that failed. The checker must know whether a node refused a clock.
func (f fault) reason(err error) string {
	if f.family.On == history.OnClocks && errors.Is(err, errors.ErrUnsupported) {
		return marks.Refused(oneLine(err))
	}
	return oneLine(err)
}

// means says how the world injects a fault, if there is something to say.
func (p *player) means(f fault) string {
	all := xslices.Distinct(xslices.Map(f.requires(), p.stage.Cluster.Means))
	return strings.Join(xslices.Filter(all, func(means string) bool { return means != "" }), ", ")
}

// runNode makes the node run, whatever it does now.
func runNode(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
	switch c.State(node) {
	case cluster.Running:
		return nil
	case cluster.Paused:
		return c.Resume(ctx, node)
	default:
		return c.Start(ctx, node)
	}
}

// healAll undoes the faults that are still in force.
func (p *player) healAll(ctx context.Context) {
	for _, number := range slices.Sorted(maps.Keys(p.inForce)) {
		p.heal(ctx, number)
	}
	p.awaitActions()
}

// awaitActions waits for the functions of faults that are still running.
func (p *player) awaitActions() {
	for len(p.busy) > 0 {
		(<-p.results)()
	}
}

// sweep makes every link healthy, every clock right if one was wrong, and every
// node run, without trusting what this player knows, and returns what could not
// be had.
func (p *player) sweep(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), actionBound)
	defer cancel()
	nodes := p.stage.Cluster.Nodes()
	links := isolated(nodes).Links
	if p.clients {
		links = append(links, between(clients, nodes)...)
	}
	err := p.stage.Cluster.SetLinks(ctx, links, cluster.Condition{})
	err = join(err, p.clearPorts(ctx))
	if len(p.clocks) > 0 {
		err = join(err, each(ctx, nodes, func(ctx context.Context, node cluster.Node) error {
			return p.stage.Cluster.SetClock(ctx, node, cluster.Clock{})
		}))
	}
	err = join(err, each(ctx, nodes, func(ctx context.Context, node cluster.Node) error {
		before := p.stage.Cluster.State(node)
		if finished := before == cluster.Exited && p.topology.IsDriver(node); before == cluster.Running || finished {
			return nil
		}
		if err := runNode(ctx, p.stage.Cluster, node); err != nil {
			return err
		}
		switch state := p.stage.Cluster.State(node); state {
		case cluster.Running:
		case cluster.Exited: // it was started, and has ended again by itself: no matter of healing
			return nil
		default:
			return errors.New(describeState(node, state))
		}
		p.stage.Record(history.Event{
			Type: history.Heal, Nodes: []string{node},
			Reason: fmt.Sprintf("%s was not running (%s) at the end of the fault phase and is running again", node, before),
		})
		return nil
	}))
	for _, f := range p.others(0) { // what healing failed on
		if f.processes != "" || f.family.own() != nil || slices.Contains(f.family.Needs, cluster.DiskFault) { // which no node's state shows
			if _, failed := f.heal(ctx, p); failed != nil {
				p.note(failed)
				err = join(err, fmt.Errorf("%s on %s: %w", f.family.Name, strings.Join(f.hit.Nodes, " "), failed))
			}
		}
	}
	return join(err, p.hung)
}

// each acts on all nodes at once and returns when all have answered.
func each(ctx context.Context, nodes []cluster.Node, act func(context.Context, cluster.Node) error) (err error) {
	errs := concurrently.Map(nodes, func(node cluster.Node) error { return act(ctx, node) })
	for _, one := range errs {
		err = join(err, one)
	}
	return err
}

// join keeps errors in one line, as errors.Join does not.
func join(err, next error) error {
	if err == nil || next == nil {
		return cmp.Or(err, next)
	}
	return fmt.Errorf("%w; %w", err, next)
}

func oneLine(err error) string {
	return strings.Join(strings.Fields(err.Error()), " ")
}
