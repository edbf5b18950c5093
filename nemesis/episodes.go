package nemesis

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/episode"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
)

const (
	// longestEpisode is the time that each episode adds to the limit of a default faults phase.
	longestEpisode = 2 * time.Minute
	// faultsPerEpisode is how many fault numbers each episode has. An episode's numbers do not depend on what earlier
	// ones did, so that a replay can leave out some faults and still find the others.
	faultsPerEpisode = 100

	// usualFailover stands for the system's failover time until one has been seen, and firstFailoverLimit limits the wait for that.
	usualFailover      = time.Second
	firstFailoverLimit = 20 * time.Second
	// serviceLimit limits the wait for a healed system to serve. The trial's recovery phase then takes over.
	serviceLimit = 30 * time.Second
	// burst is how long clients send at the full rate before a step.
	burst = 60 * time.Millisecond
	// manyUpdates is about how long they do that to make a snapshot due.
	manyUpdates = time.Second
	// snapshotDelay is the time for a system to notice that a snapshot is due, and to drop its log.
	snapshotDelay = 2500 * time.Millisecond
	// lostReplies is how many replies an episode loses. Each has only a chance to be that of an update.
	lostReplies = 6
)

// A director plays episodes one after another. It runs in its player's goroutine, and lets the player go on with
// other faults whenever it waits.
type director struct {
	*player
	schedule Schedule
	refused  func(injection) bool
	injected map[int]bool // by fault number

	group    []cluster.Node // in which the episodes play; nil if that is the whole cluster
	serving  []cluster.Node // before the first episode
	calm     time.Time      // when a fault was last healed
	failover time.Duration  // the slowest so far, or 0
	stuck    bool           // whether the other nodes once did not take over
	unread   []cluster.Node // victims that have not led since, the latest first
	// lacksVictim means that a replay has left out an episode since the victims were last read.
	lacksVictim bool

	// These belong to the current episode.
	part        episode.Part // of its next fault
	random      *rand.Rand
	number      int  // of its last fault
	seesNoSteps bool // whether a victim that catches up has not used its disk in time
}

// playEpisodes is Play for a schedule with episodes.
func (s Schedule) playEpisodes(ctx context.Context, stage harness.Stage) error {
	d := &director{schedule: s, refused: refusal(ctx, stage), injected: map[int]bool{}}
	others := s
	others.picks = slices.DeleteFunc(s.ownWords(), func(p pick) bool { return d.refused(p.injection) })
	faults, skipped, err := others.planFor(stage, layoutOf(ctx, stage))
	if err != nil {
		return err
	}
	for _, event := range skipped {
		stage.Record(event)
	}
	record := stage.Record
	stage.Record = func(e history.Event) {
		if e.Type == history.Inject {
			d.injected[e.Fault] = true
		}
		record(e)
	}
	stage.Pace, stage.Announce = nil, nil
	d.player = newPlayer(stage, faults)
	d.direct = d.playAll
	for _, e := range s.episodes {
		if e.outage != nil {
			d.directed = append(d.directed, fault{injection: e.outage.injection})
		}
	}
	return d.run(ctx, faults, nil)
}

// playAll plays the episodes, until the system fails to recover from one or the phase ends.
func (d *director) playAll(ctx context.Context) {
	firstNumber := (d.lastFault/faultsPerEpisode + 1) * faultsPerEpisode
	seed := d.stage.Rand.Uint64()
	d.calm = time.Now()
	d.give(cue.Light)
	stop := d.validateStage()
	if stop == nil {
		d.chooseGroup(ctx)
		d.serving = xslices.Filter(d.stage.Cluster.Nodes(), func(node cluster.Node) bool { return d.stage.Serves(node, slowestUpdate) })
	}
	for i, e := range d.schedule.episodes {
		d.random = rand.New(rand.NewPCG(seed, uint64(i)))
		d.number = firstNumber + i*faultsPerEpisode
		d.part.Episode, d.seesNoSteps = i+1, false
		ended := cue.End.At()
		ended.Episode, ended.Detail = d.part.Episode, e.String()
		err := stop
		if err == nil {
			ended.Nodes, err = d.play(ctx, e)
		}
		if err != nil {
			ended.Reason = oneLine(err)
		}
		d.stage.Record(ended)
		if errors.Is(err, errUnrecovered) || errors.Is(err, errPhaseOver) {
			stop = err
		}
	}
	if stop == nil { // The last victims are polled until they serve.
		d.until(ctx, d.failoverLimit(), d.servesAgain)
	}
	d.give(cue.Over)
}

var (
	errUnrecovered = errors.New("the system had not recovered from an earlier episode")
	errPhaseOver   = errors.New("the faults phase ended first")
	errLeftOut     = errors.New("the replay leaves it out")
)

// validateStage returns why no episode can be played, or nil.
func (d *director) validateStage() error {
	if d.stage.Serves == nil || d.stage.Updated == nil {
		return errors.New("episodes follow the clients of a workload, and the trial has none")
	}
	return nil
}

// play plays one episode, and returns its victims.
func (d *director) play(ctx context.Context, e episodePick) (victims []cluster.Node, err error) {
	for _, p := range e.parts() {
		if d.refused(p.injection) {
			return nil, p.unsupported(ctx, d.stage.World)
		}
	}
	begins := cue.Begin.At()
	begins.Episode, begins.Detail = d.part.Episode, e.String()
	d.stage.Record(begins)
	if d.keeps(ctx, episode.Prelude, episode.Second, episode.Outage, episode.Crashes) {
		victims, err = d.harm(ctx, e)
	} else {
		d.lacksVictim, err = true, errLeftOut
	}
	if e.Return == episode.Leads && !errors.Is(err, errUnrecovered) {
		d.readReplicas(ctx)
	}
	if d.isOver(ctx) {
		return nil, errPhaseOver
	}
	return victims, err
}

// keeps reports whether the current episode may inject faults for one of the purposes. A replay may leave them out.
func (d *director) keeps(ctx context.Context, purposes ...episode.Purpose) bool {
	return slices.ContainsFunc(purposes, func(purpose episode.Purpose) bool {
		return inspect.Of(ctx).KeepsPart(episode.Part{Episode: d.part.Episode, Purpose: purpose})
	})
}

// harm plays an episode up to the return of its victims.
func (d *director) harm(ctx context.Context, e episodePick) (victims []cluster.Node, err error) {
	hit, err := d.strike(ctx, e)
	if err == nil {
		d.give(cue.Away, hit.victims...)
		d.meanwhile(ctx, e, hit)
		d.give(cue.Full)
		d.give(cue.Ask, hit.victims...)
		d.rest(ctx, burst)
	}
	if err == nil && e.crash != nil && d.keeps(ctx, episode.Crashes) {
		hit.outage, err = d.interruptCatchUp(ctx, *e.crash, hit)
	}
	d.release(ctx, hit)
	if err == nil {
		d.unread = xslices.Distinct(slices.Concat(hit.victims, d.unread))
	}
	return hit.victims, err
}

// A blow is the faults of an episode that are in force.
type blow struct {
	victims        []cluster.Node
	leader         cluster.Node // when they began; "" if it is unknown
	outage, second int          // their numbers, or 0
}

// strike waits for the episode's moment, and injects its faults.
func (d *director) strike(ctx context.Context, e episodePick) (hit blow, err error) {
	if e.Moment == episode.Trigger {
		return d.strikeAtTrigger(ctx, e)
	}
	if e.Moment != episode.Early && !d.awaitService(ctx) {
		return hit, errUnrecovered
	}
	d.give(cue.Full)
	defer d.give(cue.Light)
	if e.Moment == episode.Election && d.keeps(ctx, episode.Prelude) {
		hit.leader, err = d.causeElection(ctx)
	} else if e.Victims.NeedLeader() {
		hit.leader, err = d.awaitAnyLeader(ctx)
	}
	if err != nil {
		return hit, err
	}
	order := d.orderFor(e.Victims, hit.leader)
	hit.victims = victimsIn(order, e.Victims)
	shape, fits := e.outageShape(order)
	if e.outage != nil && !fits {
		return hit, errors.New("the cluster is too small for its outage")
	}
	if e.Moment != episode.Early { // The victims then have whatever reads leave behind: connections, caches and leases.
		d.give(cue.Ask, hit.victims...)
		d.rest(ctx, logDuration(d.random, burst/4, 2*burst))
	}
	if e.second != nil {
		if hit.second, err = d.injectSecond(ctx, e, order, hit); err != nil {
			return hit, err
		}
	}
	switch {
	case d.isInstant(hit.second): // The outage should meet the operation at some point of its work.
		d.rest(ctx, logDuration(d.random, time.Millisecond, burst))
	case e.Moment == episode.Recovered:
		d.rest(ctx, burst)
	}
	if e.outage != nil {
		d.part.Purpose = episode.Outage
		f := d.draw(*e.outage, shape, order)
		f.leader = hit.leader
		f.pinned = hit.leader != "" // Otherwise the player says that the victims are random.
		hit.outage, err = d.start(ctx, f)
	}
	return hit, err
}

// isInstant reports whether a fault, which may be 0, is an operation that the outage should interrupt.
func (d *director) isInstant(number int) bool {
	f, inForce := d.inForce[number]
	return inForce && f.family.Instant
}

// orderFor returns the nodes in a random order, with the leader where the victims need it.
func (d *director) orderFor(victims episode.Victims, leader cluster.Node) []cluster.Node {
	order := shuffled(d.random, d.nodes())
	if leader == "" || !victims.NeedLeader() {
		return order
	}
	return Shape{Follower: victims == episode.Follower}.place(leader, order)
}

// victimsIn returns the victims, which are the first nodes of an order.
func victimsIn(order []cluster.Node, victims episode.Victims) []cluster.Node {
	switch {
	case victims == episode.All:
		return order
	case victims != episode.Both:
		return order[:1]
	case minority(order) > 1:
		return order[:minority(order)]
	}
	return order[:majority(order)]
}

// outageShape returns the shape in which the episode's outage hits its victims, if there is one.
func (e episodePick) outageShape(order []cluster.Node) (_ Shape, fits bool) {
	if e.outage == nil {
		return Shape{}, false
	}
	for _, shape := range e.outage.shapes {
		if len(order) < shape.AtLeast {
			continue
		}
		if e.Victims != episode.Both || slices.Equal(shape.Choose(order).Nodes, victimsIn(order, e.Victims)) {
			return shape, true
		}
	}
	return Shape{}, false
}

// draw returns the episode's next fault, which lasts until it is healed.
func (d *director) draw(p pick, shape Shape, order []cluster.Node) fault {
	only := deck{piles: [2][]card{{{p.injection, shape, p.modes}}}}
	f := only.deal(d.random)
	d.number++
	f.number, f.pinned, f.ofEpisode = d.number, true, d.part
	f.begin, f.end = d.now(), d.now()+untilHealed
	f.scope = d.scopeOf(p)
	f.order = xslices.Distinct(slices.Concat(order, f.scope.others))
	return f
}

// start injects a fault. It returns its number, or an error if it was skipped. If a replay leaves it out, the number is 0.
func (d *director) start(ctx context.Context, f fault) (number int, err error) {
	if !d.keeps(ctx, f.ofEpisode.Purpose) {
		return 0, nil
	}
	f.begin = d.now()
	d.inject(ctx, f)
	if _, inForce := d.inForce[f.number]; !inForce && !d.injected[f.number] {
		return 0, errors.New(f.family.Name + " was skipped")
	}
	return f.number, nil
}

// finish heals a fault, which may be 0 or no longer in force, and returns when that is done.
func (d *director) finish(ctx context.Context, number int) {
	f, inForce := d.inForce[number]
	if !inForce {
		return
	}
	f.end = d.now()
	d.inForce[number] = f
	d.heal(ctx, number)
	if _, busy := d.busy[number]; busy {
		d.until(ctx, serviceLimit, func(time.Duration) bool { _, busy := d.busy[number]; return !busy })
	}
	d.calm = time.Now()
}

// meanwhile returns when the outage has lasted long enough.
func (d *director) meanwhile(ctx context.Context, e episodePick, hit blow) {
	if e.second != nil && e.second.family.row().LosesReply {
		return // The replies have been lost.
	}
	if hit.outage != 0 && 2*len(hit.victims) >= len(d.nodes()) { // Nothing may happen, so it can be short.
		d.rest(ctx, logDuration(d.random, time.Millisecond, d.usualFailover()))
		return
	}
	away := hit.victims
	if hit.outage == 0 {
		away = nil
	}
	leaderIsAway := slices.Contains(away, hit.leader)
	if leaderIsAway {
		d.give(cue.Poll, without(d.nodes(), away)...)
	}
	if !d.awaitUpdate(ctx, away, leaderIsAway) {
		return
	}
	if through := without(d.stage.Updated(slowestUpdate), hit.victims); len(through) > 0 {
		d.give(cue.Delete, through[0])
	}
	d.give(cue.Full)
	if e.Meanwhile == episode.Many {
		d.rest(ctx, logDuration(d.random, manyUpdates*3/5, manyUpdates*3/2))
		d.give(cue.Light)
		d.rest(ctx, snapshotDelay)
		return
	}
	d.rest(ctx, 2*burst)
	d.give(cue.Light)
	if !leaderIsAway { // The victim may or may not notice that it is alone.
		d.rest(ctx, logDuration(d.random, burst, 2*d.usualFailover()))
	}
}

// release heals an episode's faults. The second one outlasts the victims' first answers.
func (d *director) release(ctx context.Context, hit blow) {
	d.finish(ctx, hit.outage)
	d.give(cue.Light)
	if hit.outage != 0 {
		d.give(cue.Poll, hit.victims...)
	}
	if _, inForce := d.inForce[hit.second]; inForce {
		d.rest(ctx, 2*burst)
		d.finish(ctx, hit.second)
	}
}

// give records a cue.
func (d *director) give(c cue.Cue, nodes ...cluster.Node) { d.stage.Record(c.At(nodes...)) }

func (d *director) usualFailover() time.Duration { return cmp.Or(d.failover, usualFailover) }
