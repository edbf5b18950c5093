package nemesis

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
)

const (
	// quorumDraws is the number of random majorities among which the quorum is chosen.
	quorumDraws = 16
	// remainderShape names a fault that is the unhealed part of an earlier one.
	remainderShape = "remainder"
)

// A livenessCheck ends a plan: it heals a quorum, leaves the faults outside it in place, and has the
// stage wait for progress.
type livenessCheck struct {
	keepFrom  time.Duration  // faults that may stay and would be healed at this time or later are not
	preferred []cluster.Node // the quorum of the run that is replayed
	lastFault int            // the highest fault number in use
	last      *fault         // the last planned one that may stay and waits for no moment, or nil
	damaged   []cluster.Node // whose files a fault has damaged permanently
}

// planLiveness returns the check that follows the faults. If the trial cannot have one, it records why
// and returns nil.
func planLiveness(stage harness.Stage, faults []fault) *livenessCheck {
	if stage.Liveness == nil {
		skipLiveness(stage, errors.New("the stage does not support it"))
		return nil
	}
	if err := stage.Liveness.Possible(); err != nil {
		skipLiveness(stage, err)
		return nil
	}
	check := &livenessCheck{}
	for _, f := range faults {
		check.lastFault = max(check.lastFault, f.number)
		switch {
		case !f.mayStay():
		case f.moment != noMoment: // it is unknown which of these will be the last
			check.keepFrom = max(check.keepFrom, stage.Duration*3/4)
		case f.begin >= check.keepFrom:
			check.keepFrom, check.last = f.begin+1, &f
		}
	}
	return check
}

func skipLiveness(stage harness.Stage, why error) {
	stage.Record(history.Event{Type: history.Liveness, Reason: oneLine(why)})
}

// mayStay reports whether the fault may stay in place outside a quorum: it stops whole nodes or cuts
// links between nodes. A fault that only degrades a node or hides it from clients may not, because a
// correct system can keep such a node as its leader and then answer too late or not at all.
func (f fault) mayStay() bool {
	if f.family.On == history.OnLinks {
		return f.family.Cuts && f.Port == "" && !f.shape.clients && !slices.ContainsFunc(f.hit.Links, cluster.Link.OfClients)
	}
	return f.family.Away && f.processes == "" && !f.shape.atSite && f.family.own() == nil
}

// postpones reports whether the step heals a fault that the check needs. The check may be nil.
func (c *livenessCheck) postpones(p *player, s step) bool {
	f, active := p.inForce[s.fault.number]
	if c == nil || !s.heal || !active {
		return false
	}
	if f.family.row().LosesSyncedData() {
		c.damaged = append(c.damaged, f.hit.Nodes...)
	}
	return s.at >= c.keepFrom && f.mayStay()
}

// checkLiveness runs the check, if there is one. It leaves faults for healAll.
func (p *player) checkLiveness(ctx context.Context, c *livenessCheck) {
	if c == nil || p.panicked != "" {
		return
	}
	p.repeatSkipped(ctx, c)
	quorum, err := p.healQuorum(ctx, c)
	if err != nil {
		skipLiveness(p.stage, err)
		return
	}
	p.stage.Liveness.Await(quorum)
}

// repeatSkipped injects the last fault at the leader if it has found none in time. The check would otherwise begin with
// nothing left to survive.
func (p *player) repeatSkipped(ctx context.Context, c *livenessCheck) {
	const patience = 10 * time.Second
	if c.last == nil || !c.last.shape.Leader || p.stage.Leader == nil || slices.ContainsFunc(p.others(0), fault.mayStay) {
		return
	}
	if !inspect.Of(ctx).KeepsFault(c.last.number, c.last.ofEpisode) || p.stage.Liveness.Possible() != nil {
		return
	}
	ctx = context.WithoutCancel(ctx)
	for began := time.Now(); p.queryLeader(ctx) == "" && time.Since(began) < patience; {
		time.Sleep(leaderPoll)
	}
	p.inject(ctx, *c.last)
}

// healQuorum chooses a quorum, and heals everything that may not stay.
func (p *player) healQuorum(ctx context.Context, c *livenessCheck) ([]cluster.Node, error) {
	if p.changing {
		return nil, errors.New("a membership change had not finished")
	}
	if err := p.stage.Liveness.Possible(); err != nil {
		return nil, err
	}
	p.awaitActions()
	quorum, err := p.chooseQuorum(c)
	if err != nil {
		return nil, err
	}
	p.stage.Record(history.Event{Type: history.Quorum, Nodes: quorum})
	stays := p.remainders(quorum)
	p.roll, c.lastFault = nil, max(c.lastFault, p.lastFault)
	var healed []int
	for _, f := range p.others(0) {
		rest := stays[f.number]
		switch {
		case f.family.On == history.OnLinks && len(rest.Links) == len(f.hit.Links),
			f.family.On != history.OnLinks && len(rest.Nodes) > 0 && len(rest.Nodes) == len(f.hit.Nodes):
			continue
		case len(rest.Links)+len(rest.Nodes) == 0:
			p.heal(ctx, f.number)
		default:
			c.lastFault++
			p.healPart(ctx, f, rest, c.lastFault)
		}
		healed = append(healed, f.number)
	}
	p.awaitActions()
	for _, number := range healed {
		if _, active := p.inForce[number]; active {
			return nil, fmt.Errorf("fault %d could not be healed", number)
		}
	}
	return quorum, nil
}

// healPart heals a fault except for rest, which becomes a new fault with the given number.
func (p *player) healPart(ctx context.Context, f fault, rest Victims, number int) {
	remainder := f
	remainder.number, remainder.hit, remainder.shape = number, rest, Shape{Name: remainderShape}
	remainder.moment, remainder.leader, remainder.leaderless = noMoment, "", false
	remainder.begin, remainder.end = f.end, f.end
	p.inForce[number] = remainder
	if f.family.On == history.OnNodes {
		f.hit.Nodes = without(f.hit.Nodes, rest.Nodes)
		p.inForce[f.number] = f
	}
	p.heal(ctx, f.number)
	p.stage.Record(remainder.event(history.Inject))
}

// chooseQuorum returns a smallest majority of each group of members, and all dependencies, in their order. Of several
// random ones, it takes the one that leaves the most faults in place.
func (p *player) chooseQuorum(c *livenessCheck) ([]cluster.Node, error) {
	members := p.stage.Cluster.Nodes()
	candidates := without(members, c.damaged)
	for _, f := range p.others(0) {
		if f.family.row().LosesSyncedData() {
			candidates = without(candidates, f.hit.Nodes)
		}
	}
	groups := p.topology.Groups(members)
	for _, g := range groups {
		if undamaged := len(among(g.Nodes, candidates)); undamaged < g.Needs() {
			return nil, fmt.Errorf("only %d of %d members had undamaged files", undamaged, len(g.Nodes))
		}
	}
	firstOf := func(order []cluster.Node) []cluster.Node {
		return among(members, xslices.FlatMap(groups, func(g topology.Group) []cluster.Node { return among(order, g.Nodes)[:g.Needs()] }))
	}
	if c.preferred != nil {
		others := without(candidates, c.preferred)
		return firstOf(append(without(candidates, others), others...)), nil
	}
	var best []cluster.Node
	most := -1
	for range quorumDraws {
		p.stage.Rand.Shuffle(len(candidates), func(i, j int) { candidates[i], candidates[j] = candidates[j], candidates[i] })
		quorum := firstOf(candidates)
		if count := p.affectedOutside(quorum); count > most {
			best, most = quorum, count
		}
	}
	return best, nil
}

// affectedOutside counts the members outside the quorum that the remaining faults would affect.
func (p *player) affectedOutside(quorum []cluster.Node) int {
	affected := map[cluster.Node]bool{}
	for _, rest := range p.remainders(quorum) {
		for _, node := range rest.Nodes {
			affected[node] = true
		}
		for _, link := range rest.Links {
			affected[link.From], affected[link.To] = true, true
		}
	}
	return len(slices.DeleteFunc(without(p.stage.Cluster.Nodes(), quorum), func(node cluster.Node) bool { return !affected[node] }))
}

// remainders returns, by fault number, the part of each active fault that stays if the quorum is healed.
func (p *player) remainders(quorum []cluster.Node) map[int]Victims {
	outside := without(p.stage.Cluster.Nodes(), quorum)
	faults := slices.DeleteFunc(p.others(0), func(f fault) bool { return !f.mayStay() })
	if claim := p.stage.Liveness.Claim; claim != history.WithPartialPartitions && claim != history.OnEveryNode {
		outside = separated(p.stage.Cluster.Nodes(), outside, faults)
	}
	stays := map[int]Victims{}
	for _, f := range faults {
		rest := Victims{Links: slices.DeleteFunc(slices.Clone(f.hit.Links), func(link cluster.Link) bool {
			return !slices.Contains(outside, link.From) && !slices.Contains(outside, link.To)
		})}
		if f.family.On == history.OnNodes || len(rest.Links) > 0 {
			rest.Nodes = without(f.hit.Nodes, without(f.hit.Nodes, outside))
		}
		stays[f.number] = rest
	}
	return stays
}

// separated returns the largest subset of outside that the faults keep from exchanging any message with
// the other members.
func separated(members, outside []cluster.Node, faults []fault) []cluster.Node {
	stopped, cut := map[cluster.Node]bool{}, map[cluster.Link]bool{}
	for _, f := range faults {
		for _, link := range f.hit.Links {
			cut[link] = true
		}
		for _, node := range f.hit.Nodes {
			stopped[node] = stopped[node] || f.family.Away
		}
	}
	for {
		connected := without(members, outside)
		i := slices.IndexFunc(outside, func(node cluster.Node) bool {
			return !stopped[node] && slices.ContainsFunc(between([]cluster.Node{node}, connected), func(link cluster.Link) bool { return !cut[link] })
		})
		if i < 0 {
			return outside
		}
		outside = without(outside, outside[i:i+1])
	}
}

// without returns a copy of nodes that lacks the excluded ones.
func without(nodes, excluded []cluster.Node) []cluster.Node {
	return slices.DeleteFunc(slices.Clone(nodes), func(node cluster.Node) bool { return slices.Contains(excluded, node) })
}

// A livenessReplay replays the faults before a recorded liveness check, and then the check.
type livenessReplay struct {
	replay
	at     time.Duration // since the faults phase began
	quorum []cluster.Node
}

// Play implements harness.Nemesis.
func (r livenessReplay) Play(ctx context.Context, stage harness.Stage) error {
	stage.Duration = min(stage.Duration, r.at)
	check := planLiveness(stage, r.replay)
	if check != nil {
		check.keepFrom, check.preferred = stage.Duration, r.quorum
	}
	defer r.askAhead(ctx, &stage)()
	return playListed(ctx, stage, r.replay, check)
}
