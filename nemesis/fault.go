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
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
	"github.com/rashomon-io/rashomon/internal/fault/episode"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
	"github.com/rashomon-io/rashomon/internal/node/portlinks"
	"github.com/rashomon-io/rashomon/internal/node/sites"
)

// An injection is what a schedule's picks and a plan's faults have in common.
type injection struct {
	family    *Family
	processes string         // hit alone, by name; empty means whole nodes
	clients   bool           // links between clients and nodes are hit
	moment    history.Moment // that is waited for; or noMoment
	optional  bool           // the word has if-supported
	holds     bool           // its mode acts on one connection
	options
	selector
	scope scope
}

// requires returns what the world must be able to inject.
func (i injection) requires() []cluster.Fault {
	if i.moment.Site != "" {
		i.moment = noMoment
		return append([]cluster.Fault{sites.Fault}, i.requires()...)
	}
	if i.holds && !i.family.row().LosesReply {
		i.holds = false
		return append([]cluster.Fault{sites.HoldFault}, i.requires()...)
	}
	if i.processes != "" {
		return []cluster.Fault{cluster.SignalFault}
	}
	if i.clients {
		return append(slices.Clone(i.family.Needs), cluster.ClientFault)
	}
	return i.family.Needs
}

// unsupported returns why the world cannot inject it, in a line.
func (i injection) unsupported(ctx context.Context, world cluster.World) error {
	needs := i.requires()
	if i.Port != "" {
		needs = append(slices.Clip(needs), portlinks.Fault(i.Port))
	}
	for _, need := range needs {
		if err := world.Supports(ctx, need); err != nil && need == sites.Fault {
			return sites.ErrUnsupported
		} else if err != nil && need == sites.HoldFault {
			return sites.ErrNoHolds
		} else if err != nil {
			return errors.New(oneLine(err))
		}
	}
	return nil
}

// possible returns nil, or why the shape cannot be had with these nodes.
func (i injection) possible(s Shape, nodes []cluster.Node, roles *roleLayout) error {
	if len(nodes) < s.AtLeast {
		return fmt.Errorf("%s needs at least %d nodes, but the cluster has %d", s.Name, s.AtLeast, len(nodes))
	}
	for _, node := range s.members {
		if !slices.Contains(nodes, node) {
			return fmt.Errorf("%s names %s, which is not in the cluster", cmp.Or(s.Name, "the schedule"), node)
		}
	}
	if err := i.findsNodes(s, nodes, roles); err != nil {
		return err
	}
	if s.writer && i.moment == noMoment {
		return fmt.Errorf(`%s needs a log trigger, as in %s:%s@log:"…"`, s.Name, i.family.Name, s.Name)
	}
	return nil
}

// findsNodes returns an error if the selector names what the cluster lacks, or leaves too few nodes for the shape.
func (i injection) findsNodes(s Shape, nodes []cluster.Node, roles *roleLayout) error {
	t := cmp.Or(roles, new(roleLayout)).Topology
	switch {
	case i.Role != "" && len(t.With(i.Role, nodes)) == 0:
		return fmt.Errorf("no node has the role %s", i.Role)
	case i.To != "" && i.otherEnd(nodes, t) == nil:
		return fmt.Errorf("to=%s names neither a role nor nodes of the cluster", i.To)
	case i.Role+i.To != "" && len(roles.place(pick{injection: i}, s, nodes)) == 0:
		return fmt.Errorf("%s needs at least %d nodes in the role, but it has fewer", s.Name, s.AtLeast)
	}
	return nil
}

// A pick is one word of the schedule's text: shapes of one family to draw from.
type pick struct {
	injection
	word   string
	parts  faulttext.Fault // of the word
	shapes []Shape
	modes  []Mode // to draw from
	whole  bool   // the word names no shape

	byDefault bool // only the word "default" stands for it
	ofEpisode bool // an episode injects its faults, and the plan has none
}

// needs are what the world must prepare for.
func needs(picks []pick) (needs []cluster.Fault) {
	return xslices.Distinct(xslices.FlatMap(picks, pick.requires))
}

// possible returns nil if one of the picks can be injected, or there is none; else why
// not the first.
func possible(ctx context.Context, world cluster.World, nodes []cluster.Node, roles map[cluster.Node]string, picks []pick) (first error) {
	layout := &roleLayout{Topology: topology.Topology{Roles: roles}}
	for _, p := range picks {
		err := p.unsupported(ctx, world)
		for _, shape := range p.shapes {
			impossible := cmp.Or(err, p.possible(shape, nodes, layout))
			if impossible == nil {
				return nil
			}
			first = cmp.Or(first, impossible)
		}
	}
	return first
}

// refusal returns what tells whether the stage's world cannot inject something, and
// reports each family and reason once.
func refusal(ctx context.Context, stage harness.Stage) func(injection) bool {
	type skip struct{ family, shape, reason string }
	reported := map[skip]bool{}
	return func(i injection) bool {
		why := i.unsupported(ctx, stage.World)
		if why == nil {
			return false
		}
		s := skip{family: i.family.Name, reason: why.Error()}
		if i.optional { // only a skip without a shape makes the run vacuous
			s.shape = faulttext.IfSupported
		}
		if !reported[s] {
			stage.Record(history.Event{Type: history.Skip, Family: s.family, Shape: s.shape, Reason: s.reason})
		}
		reported[s] = true
		return true
	}
}

// A fault is one entry of a plan.
type fault struct {
	injection
	number     int // from 1
	shape      Shape
	mode       string         // of its family
	begin, end time.Duration  // since the faults phase began
	order      []cluster.Node // what shape.Choose gets, but for the leader; empty if that has chosen already
	hit        Victims        // known once the time has come
	leader     cluster.Node   // who led then, if that was asked and told
	sighting   sighting       // with which its moment has come
	victimRole string         // see history.Event.Role
	leaderless bool           // the shape would have aimed at the leader, or spared it, and there is none, ever
	background bool           // it runs beside the faults that take turns; see pick.inBackground
	asked      bool           // its victims get reads as it begins and ends; see askVictims
	quick      bool           // nothing may delay its heal
	pinned     bool           // its order already has the leader where its shape expects it
	ordered    bool           // by a step of a scenario, so it must hit all of its victims
	ofEpisode  episode.Part
	Effect

	counts map[history.Counter]int64 // see Hit.counts

	// These are for the schedule of a comparison.
	part    string       // a value of history.Event.Case
	timing  cases.Timing // zero unless the fault is a case
	turn    bool         // see caseCard
	unaimed bool         // it hits random nodes instead of the leader; see cases.Timing
	found   cluster.Node // the leader, if a search has found it

	// These are for a fault that holds a connection.
	write   history.HeldWrite // what it waits for; Bytes is set once that has come
	linger  time.Duration     // after a failover
	release func()
}

// event describes the fault, and what of it happened.
func (f fault) event(what history.EventType) history.Event {
	event := history.Event{
		Type:      what,
		Fault:     f.number,
		Family:    f.family.Name,
		Shape:     f.shape.Name,
		Mode:      f.mode,
		Nodes:     f.hit.Nodes,
		Role:      f.victimRole,
		Port:      f.Port,
		Processes: f.processes,
		Planned:   f.begin,
		Detail:    f.Effect.String(),
		NoLeader:  f.leaderless,
		Case:      f.part,
		Episode:   f.ofEpisode.Episode,
		Purpose:   string(f.ofEpisode.Purpose),
	}
	switch what {
	case history.Heal:
		event.Planned = f.end
	case history.Inject:
		event.Own, event.Leader = f.family.own(), f.leader
	}
	event.Links = xslices.Map(f.hit.Links, cluster.Link.String)
	if moment := f.moment; moment != noMoment {
		moment.Writer, moment.Line, moment.After = f.sighting.node, f.sighting.line, f.After
		event.Moment = &moment
	}
	f.Effect.record(&event)
	f.describeWrite(&event)
	return event
}

// describeState returns a phrase such as "n1 is paused" or "n1 has exited".
func describeState(node cluster.Node, state cluster.State) string {
	if state == cluster.Exited {
		return node + " has exited"
	}
	return fmt.Sprintf("%s is %s", node, state)
}
