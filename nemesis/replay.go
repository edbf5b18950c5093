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
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
)

// A replay is a nemesis that has the faults of an earlier run.
type replay []fault

// Replay returns the nemesis that does again what the events say was done: the
// same faults, as bad, to the same nodes and links, at the same times since the
// faults phase began. A fault whose healing was not recorded lasts to the end of the
// phase; one that was skipped or failed is not repeated. A fault that began at a moment
// waits for it again, and one of its writer hits who writes the line then, unless it is a fault
// of links. A user's own families are found among those given, by their names.
func Replay(events []history.Event, own ...Family) (harness.Nemesis, error) {
	all, err := families(own)
	if err != nil {
		return nil, fmt.Errorf("replay: %w", err)
	}
	start := slices.IndexFunc(events, func(e history.Event) bool {
		return e.Type == history.PhaseBegins && e.Phase == history.Faults
	})
	if start < 0 {
		return nil, errors.New("replay: the events contain no fault phase; is this a run's nemesis.jsonl?")
	}
	began := events[start].Time
	var faults replay
	index := map[int]int{}          // of faults, by number
	late := map[int]time.Duration{} // those that waited for a moment or a write, likewise
	for _, e := range events[start:] {
		at := max(0, e.Time-e.Took-began) - late[e.Fault]
		i, known := index[e.Fault]
		switch {
		case e.Type == history.Quorum: // the check repeats what followed
			return livenessReplay{faults, at, e.Nodes}, nil
		case e.Type == history.Inject && known:
			return nil, fmt.Errorf("replay: fault %d is injected twice", e.Fault)
		case e.Type == history.Inject:
			f, err := recorded(e, all)
			if err != nil {
				return nil, fmt.Errorf("replay: fault %d: %w", e.Fault, err)
			}
			f.begin, f.end = at, forever
			if f.moment != noMoment {
				f.begin = min(max(0, e.Planned), at)
			} else if f.holds {
				f.begin = max(0, at-f.write.Waited)
			}
			late[e.Fault] = at - f.begin
			index[e.Fault] = len(faults)
			faults = append(faults, f)
		case e.Type == history.Heal && known && faults[i].end == forever:
			if at < faults[i].begin {
				return nil, fmt.Errorf("replay: fault %d is healed before it is injected", e.Fault)
			}
			faults[i].end = at
		}
	}
	return withCues(faults, events[start:], began), nil
}

// Replay implements harness.Replayer. It knows the built-in families, and the schedule's.
func (s Schedule) Replay(events []history.Event) (harness.Nemesis, error) {
	return Replay(events, s.customFamilies()...)
}

// FaultInterval implements harness.Scheduler.
func (s Schedule) FaultInterval() time.Duration { return s.Interval }

// Reschedule implements harness.Scheduler. It knows the built-in families, and the schedule's.
func (s Schedule) Reschedule(name string, interval time.Duration) (harness.Nemesis, error) {
	return Parse(name, interval, s.customFamilies()...)
}

func (s Schedule) customFamilies() (own []Family) {
	for _, p := range s.picks {
		known := func(f Family) bool { return f.Name == p.family.Name }
		if p.family.own() != nil && !slices.ContainsFunc(own, known) {
			own = append(own, *p.family)
		}
	}
	return own
}

const forever = faulttext.Always

// recorded returns the fault that was injected, with a shape that chooses the
// same victims again.
func recorded(e history.Event, known []*Family) (fault, error) {
	f := fault{number: e.Fault, mode: e.Mode, part: e.Case, ofEpisode: cue.PartOf(e), shape: Shape{Name: e.Shape, members: e.Nodes}}
	if f.part == cases.Leader || f.part == cases.Follower || f.part == cases.Measurement { // Another node may lead now.
		f.part = cases.Unaimed
	}
	i := slices.IndexFunc(known, func(f *Family) bool { return f.Name == e.Family })
	if e.Fault < 1 || i < 0 || e.Own != nil && known[i].row().Replaceable {
		return f, fmt.Errorf("unknown fault family %q or missing fault number; pass custom families to Replay", e.Family)
	}
	family := known[i]
	f.injection = injection{family: family, processes: e.Processes, selector: selector{Port: e.Port}}
	if f.processes != "" && (!family.ByProcess || !faulttext.IsProcess(f.processes)) {
		return f, fmt.Errorf("a %s fault cannot be limited to the process %q", e.Family, e.Processes)
	}
	var err error
	if f.Effect, err = recordedEffect(e); err != nil {
		return f, err
	}
	hit := Victims{Nodes: e.Nodes}
	for _, text := range e.Links {
		link, err := cluster.ParseLink(text)
		if err != nil {
			return f, err
		}
		hit.Links = append(hit.Links, link)
		for _, end := range []cluster.Node{link.From, link.To} {
			if end == cluster.Clients {
				f.clients = true
			} else {
				f.shape.members = append(slices.Clip(f.shape.members), end)
			}
		}
	}
	f.holds = slices.ContainsFunc(family.Modes, func(m Mode) bool { return m.holds && m.Name == e.Mode })
	if w := e.Write; w != nil && f.holds {
		f.Quiet, f.write = w.Quiet, history.HeldWrite{Skipped: w.Skipped, Waited: min(max(0, w.Waited), faulttext.MaxDuration)}
	}
	if family.Cuts {
		f.Condition.Cut = cluster.Cut(e.Mode)
	}
	switch onLinks := family.On == history.OnLinks; {
	case onLinks && len(hit.Links) == 0,
		family.Cuts && f.Condition.Cut != cluster.Silent && f.Condition.Cut != cluster.Reset:
		return f, fmt.Errorf("invalid %s fault: %d links with mode %q", e.Family, len(hit.Links), e.Mode)
	case !onLinks && (len(hit.Nodes) == 0 && family.On != history.OnMembers || len(hit.Links) > 0):
		return f, fmt.Errorf("invalid %s fault: %d nodes and %d links", e.Family, len(hit.Nodes), len(hit.Links))
	case (onLinks && !family.Cuts && !f.holds) != (e.Condition != nil), (family.On == history.OnClocks) != (e.Clock != nil):
		return f, fmt.Errorf("invalid %s fault: its condition or clock field is missing or not allowed", e.Family)
	}
	f.shape.Choose = func([]cluster.Node) Victims { return hit }
	atSite := slices.ContainsFunc(family.Shapes, func(s Shape) bool { return s.atSite && s.Name == e.Shape })
	if e.Shape == faulttext.Writer && e.Moment != nil && family.On != history.OnLinks || atSite { // whoever that is then
		p := everything(family)
		if err := p.choose(e.Shape); err != nil || len(p.shapes) == 0 {
			return f, fmt.Errorf("a %s fault does not support the writer variant", e.Family)
		}
		f.shape = p.shapes[0]
	}
	if m := e.Moment; m != nil {
		var trigger faulttext.Trigger
		if m.Site != "" {
			trigger, err = faulttext.SiteTrigger(m.Node, m.Site)
		} else {
			trigger, err = faulttext.LogTrigger(m.Node, m.Pattern)
		}
		f.moment, f.After = momentOf(trigger), min(max(0, m.After), faulttext.MaxDuration)
	}
	return f, cmp.Or(err, f.validateSite(f.shape))
}

// Replay implements harness.Replayer. It knows the built-in families, and the script's.
func (s Script) Replay(events []history.Event) (harness.Nemesis, error) {
	return Combine(xslices.Map(s, func(step Step) Schedule { return step.Fault })...).Replay(events)
}

// Name implements harness.Nemesis.
func (r replay) Name() string {
	if len(r) == 0 {
		return Schedule{}.Name()
	}
	return "replay"
}

// Play implements harness.Nemesis.
func (r replay) Play(ctx context.Context, stage harness.Stage) error {
	defer r.askAhead(ctx, &stage)()
	return playListed(ctx, stage, r, nil)
}

// playListed plays faults that have their times. Those that cannot be had here are skipped.
func playListed(ctx context.Context, stage harness.Stage, listed []fault, check *livenessCheck) error {
	stage.Pace = nil
	var faults []fault
	refused, layout := refusal(ctx, stage), &roleLayout{Topology: topologyOf(stage)}
	for _, f := range listed {
		if refused(f.injection) {
			continue
		}
		err := f.possible(f.shape, append(stage.Cluster.Nodes(), stage.Spares...), layout)
		if err == nil && f.begin >= stage.Duration {
			err = fmt.Errorf("it would start at %v, after the end of the fault phase", f.begin)
		}
		if err != nil {
			event := f.event(history.Skip)
			event.Reason = err.Error()
			stage.Record(event)
			continue
		}
		f.end = min(f.end, stage.Duration)
		faults = append(faults, f)
	}
	return play(ctx, stage, faults, check)
}

// Needs implements harness.Nemesis.
func (r replay) Needs() []cluster.Fault { return needs(r.picks()) }

// Possible implements harness.Nemesis.
func (r replay) Possible(ctx context.Context, world cluster.World, nodes []cluster.Node, roles map[cluster.Node]string) error {
	return possible(ctx, world, nodes, roles, r.picks())
}

// picks are the faults as a schedule has them.
func (r replay) picks() []pick {
	return xslices.Map(r, func(f fault) pick { return pick{injection: f.injection, shapes: []Shape{f.shape}} })
}
