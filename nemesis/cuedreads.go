package nemesis

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// faultsPerReplica is how many fault numbers the promotions of one node have. Like an episode's, they and their random
// choices do not depend on what came before.
const faultsPerReplica = 10

// ReadReplicas follows Play. It makes the victims the leader one after another, and has the data read through them, for at
// most stage.Duration. It returns as soon as it has finished, with everything healed, and reports whether it has tried at all.
//
// Those that were away for longest come first, because they are the likeliest to have been sent a snapshot.
func (c *cuedSchedule) ReadReplicas(ctx context.Context, stage harness.Stage, reading cue.Reading) (tried bool, err error) {
	if !c.wanted.Replicas || reading.Failover == 0 {
		return false, nil
	}
	victims := xslices.Filter(stage.Cluster.Nodes(), func(node cluster.Node) bool { _, isVictim := c.absences[node]; return isVictim })
	slices.SortStableFunc(victims, func(a, b cluster.Node) int { return cmp.Compare(c.absences[b], c.absences[a]) })
	return readInTurn(ctx, stage, reading, victims, c.lastFault)
}

// readInTurn reads some replicas after a schedule whose last fault has the given number.
func readInTurn(ctx context.Context, stage harness.Stage, reading cue.Reading, nodes []cluster.Node, lastFault int) (tried bool, err error) {
	stage.Pace, stage.Announce = nil, nil
	d := &director{refused: refusal(ctx, stage), injected: map[int]bool{}, failover: reading.Failover}
	d.player = newPlayer(stage, nil)
	if d.validateStage() != nil || d.validateElections() != nil {
		return false, nil
	}
	ctx, finished := context.WithCancel(ctx)
	defer finished()
	tour := &replicaTour{director: d, Reading: reading}
	d.direct = func(ctx context.Context) {
		defer finished()
		d.give(cue.Light)
		d.calm = time.Now()
		recovered := d.poll(ctx, stage.Duration, burst, func(time.Duration) bool { return reading.Recovered() })
		d.chooseGroup(ctx)
		hasShards := recovered && tour.hasShards(ctx)
		if hasShards || d.validateElections() != nil {
			return
		}
		tour.plan(nodes, (lastFault/faultsPerEpisode+1)*faultsPerEpisode)
		if recovered {
			tour.visitAll(ctx)
		}
		tour.nameUnread()
	}
	return true, d.run(ctx, nil, nil)
}

// A replicaTour reads the victims of an ordinary schedule.
type replicaTour struct {
	*director
	cue.Reading
	replicas []*replica // that have not been read, in the order in which they are tried
}

// A replica is a victim that is to be read.
type replica struct {
	node   cluster.Node
	reason string // why it has not been
	random *rand.Rand
	number int // of the last fault of its promotions
}

// plan lists those of the nodes that take part in elections.
func (t *replicaTour) plan(nodes []cluster.Node, firstNumber int) {
	seed := t.stage.Rand.Uint64()
	for _, node := range among(nodes, t.nodes()) {
		i := slices.Index(t.nodes(), node)
		random := rand.New(rand.NewPCG(seed, uint64(i)))
		t.replicas = append(t.replicas, &replica{node: node, reason: cue.NoTime, random: random, number: firstNumber + i*faultsPerReplica})
	}
}

// visitAll tries each replica once before it tries any again, so that one that never leads cannot use up the time.
func (t *replicaTour) visitAll(ctx context.Context) {
	t.serving = xslices.Filter(t.stage.Cluster.Nodes(), func(node cluster.Node) bool { return t.stage.Serves(node, slowestUpdate) })
	for range promotionTries {
		for _, r := range slices.Clone(t.replicas) {
			if !t.visit(ctx, r) {
				return
			}
		}
	}
}

// hasShards reports whether several nodes lead at once. No election could then give one node all the data.
func (t *replicaTour) hasShards(ctx context.Context) bool {
	if t.stage.Leaders == nil {
		return false
	}
	several := func() bool {
		ctx, cancel := context.WithTimeout(ctx, max(leaderGlance, t.stage.LeaderTimeout))
		defer cancel()
		leaders, _ := t.stage.Leaders(ctx) // Without an answer, no promotion begins either.
		return len(xslices.Distinct(leaders)) > 1
	}
	// A deposed leader may not know that yet.
	return !t.poll(ctx, t.Failover/2, leaderGlance, func(time.Duration) bool { return !several() }) && !t.isOver(ctx)
}

// visit reads whichever replica leads, and then tries to promote the given one. It reports whether the tour can go on.
func (t *replicaTour) visit(ctx context.Context, r *replica) (goesOn bool) {
	if !slices.Contains(t.replicas, r) {
		return true
	}
	leader, err := t.awaitServingLeader(ctx)
	if err != nil {
		return false
	}
	if slices.ContainsFunc(t.replicas, func(r *replica) bool { return r.node == leader }) {
		t.give(cue.Read, leader)
		t.noteRead(ctx, leader)
	}
	if leader == r.node {
		return true
	}
	if t.stage.Duration-t.now() < t.Failover { // An election that is cut short would only delay the recovery.
		return false
	}
	attempt, cancel := context.WithTimeout(ctx, min(2*t.Failover+usualFailover, t.Patience)) // An election may need a second round.
	defer cancel()
	t.random, t.number = r.random, r.number
	if t.promote(attempt, r.node, leader) {
		t.noteRead(ctx, r.node)
	} else if !t.isOver(ctx) {
		r.reason = cue.NotLeader
	}
	r.number = t.number
	return true
}

// noteRead takes a node off the list, unless the end of the time has interrupted its reads.
func (t *replicaTour) noteRead(ctx context.Context, node cluster.Node) {
	if !t.isOver(ctx) {
		t.replicas = slices.DeleteFunc(t.replicas, func(r *replica) bool { return r.node == node })
	}
}

// nameUnread records the remaining replicas, with one cue for each reason.
func (t *replicaTour) nameUnread() {
	for _, reason := range []string{cue.NotLeader, cue.NoTime} {
		nodes := xslices.FilterMap(t.replicas, func(r *replica) (cluster.Node, bool) { return r.node, r.reason == reason })
		if len(nodes) > 0 {
			unread := cue.Unread.At(among(t.nodes(), nodes)...)
			unread.Reason = reason
			t.stage.Record(unread)
		}
	}
}
