package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A Script is the nemesis that injects these faults and no others, for experiments that
// need an exact sequence:
//
//	nemesis.Script{
//		{Fault: nemesis.Latency("all"), For: 10 * time.Second, Effect: nemesis.Effect{Condition: cluster.Condition{Delay: 50 * time.Millisecond}}},
//		{Fault: nemesis.When("pre-commit sent", nemesis.Rooms(left, right)), At: time.Second, For: 3 * time.Second},
//	}
type Script []Step

// A Step is one fault of a Script.
type Step struct {
	// Fault is what is done. If it leaves a choice, as Kills() does, the seed decides.
	Fault Schedule
	// At is when, since the faults phase began. A fault that waits for a moment waits
	// from then on; of several that wait for the same one, the later ones keep their
	// distance, and those with the same At begin together.
	At time.Duration
	// For is how long it lasts; zero means to the end of the phase.
	For time.Duration
	// Effect, if it is not zero, is what is done to links or clocks, instead of what the
	// seed decides. Partitions, and faults of nodes, have none.
	Effect Effect
}

// Name implements harness.Nemesis: "kill:n1 at 1s for 2s, …".
func (s Script) Name() string {
	var names []string
	for _, step := range s {
		name := fmt.Sprintf("%s at %v", step.Fault.Name(), step.At)
		if step.For > 0 {
			name += fmt.Sprintf(" for %v", step.For)
		}
		names = append(names, name)
	}
	return strings.Join(names, ", ")
}

// Play implements harness.Nemesis.
func (s Script) Play(ctx context.Context, stage harness.Stage) error {
	nodes, layout := stage.Cluster.Nodes(), layoutOf(ctx, stage)
	var faults []fault
	for i, step := range s {
		decks, skipped := step.Fault.decks(nodes, layout)
		for _, event := range skipped {
			stage.Record(event)
		}
		if len(decks) == 0 {
			continue
		}
		f := decks[stage.Rand.IntN(len(decks))].deal(stage.Rand)
		f.number, f.order = i+1, shuffled(stage.Rand, nodes)
		f.begin, f.end = step.At, forever
		if step.For > 0 {
			f.end = step.At + step.For
		}
		if step.Effect != (Effect{}) {
			f.Effect = step.Effect
		}
		faults = append(faults, f)
	}
	return playListed(ctx, stage, faults, nil)
}

// Needs implements harness.Nemesis.
func (s Script) Needs() []cluster.Fault {
	return needs(xslices.FlatMap(s, func(step Step) []pick { return step.Fault.picks }))
}

// Possible implements harness.Nemesis. It returns nil only if every step can be played.
func (s Script) Possible(ctx context.Context, world cluster.World, nodes []cluster.Node, roles map[cluster.Node]string) error {
	for i, step := range s {
		if err := cmp.Or(step.validate(), step.Fault.Possible(ctx, world, nodes, roles)); err != nil {
			return fmt.Errorf("step %d, %s: %w", i+1, step.Fault.Name(), err)
		}
	}
	return nil
}

func (s Step) validate() error {
	if len(s.Fault.picks) == 0 {
		return errors.New("the step has no fault")
	}
	if min(s.At, s.For) < 0 {
		return fmt.Errorf("At (%v) and For (%v) must not be negative", s.At, s.For)
	}
	for _, p := range s.Fault.picks {
		if p.Length != 0 || p.Every != 0 {
			return errors.New("a step cannot use for= or every=; set At and For")
		}
		links, clocks := s.Effect.Condition != cluster.Condition{}, s.Effect.Clock != cluster.Clock{}
		if links && (p.family.On != history.OnLinks || p.family.Cuts || p.holds) || clocks && p.family.On != history.OnClocks {
			return fmt.Errorf("this Effect does not apply to a %s fault", p.family.Name)
		}
	}
	return s.Effect.Condition.Validate()
}
