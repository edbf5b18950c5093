package command

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/nemesis"
)

// drawn is the default of flags of which each seed of a hunt draws a value.
const drawn = "varies by seed"

// A swarm has each seed of a hunt try a mix of its own: few faults, at one pace, against a cluster
// of one size and under one load. No mix finds everything, as what is in all trials may hide a
// bug in all of them (Groce et al., "Swarm testing", ISSTA 2012). The command that repeats a run
// says what its seed has drawn.
type swarm struct {
	faults  []string            // words of --nemesis, of which a seed draws some
	slow    []string            // likewise, of which it draws one, or none
	moments []string            // if there are any, one fault waits for one of these, and links are slow
	choices map[string][]string // values of other flags, of which it draws one
}

// What a seed draws from, unless the user says, the world cannot inject it, or the target not
// serve it. After a fault of all nodes only disks remember, and what links carried is gone.
var (
	swarmFaults    = []string{"partition", "kill", "kill:all", "pause", "powerloss", "powerloss:all"}
	swarmSlow      = []string{"latency", "latency:all"}
	swarmWorkloads = []string{"register", "set", "atomic-commit", "list-append"}
	swarmChoices   = map[string][]string{"interval": {"150ms", "300ms", "600ms", "1200ms"}, "rate": {"50", "150"}, "nodes": {"3", "5"}}
)

// What it draws from in the midst of a protocol, whose steps are many. A fault often hits the node
// that has just taken one, and links are slow, so that the next one takes a while.
var (
	momentFaults  = []string{"partition", "pause:writer", "kill:all", "powerloss:writer", "powerloss:all"}
	momentSlow    = []string{"latency:all"}
	momentChoices = map[string][]string{"interval": {"150ms", "300ms"}, "rate": {"20", "50", "150"}}
)

const (
	swarmMost = 3     // faults of a seed, besides slow links
	lasting   = "set" // the workload in which nothing hides what was lost
)

// realIntervals are for real time, where nodes take seconds to start, and many to elect.
var realIntervals = []string{"600ms", "1200ms", "2400ms"}

// asked is the trial of a hunt. Unless the user says, its workload is one that the target serves.
func (f *huntFlags) asked(command *cobra.Command, args []string) (name string, trial harness.Trial, err error) {
	if f.replay != "" || command.Flags().Changed("workload") {
		return f.trialFlags.asked(command, args)
	}
	for _, f.workload = range swarmWorkloads {
		if name, trial, err = f.trialFlags.asked(command, args); !errors.Is(err, errUnserved) {
			break
		}
	}
	return name, trial, err
}

// swarm is what the seeds of this hunt draw from. Trials repeat, or do not.
func (f *huntFlags) swarm(command *cobra.Command, trial harness.Trial, repeats bool) swarm {
	s := swarm{choices: map[string][]string{}}
	if f.replay != "" {
		return s
	}
	ctx, given := command.Context(), command.Flags().Changed
	faults, slow, choices := swarmFaults, swarmSlow, maps.Clone(swarmChoices)
	if len(trial.Target.Moments) > 0 {
		faults, slow = momentFaults, momentSlow
		maps.Copy(choices, momentChoices)
	}
	_, virtual := trial.World.(cluster.Virtual)
	if !virtual {
		choices["interval"] = realIntervals
	}
	_, standing := trial.World.(cluster.Standing)
	for name, values := range choices {
		if !given(name) && (name != "nodes" || !standing && len(trial.Target.Roles) == 0) {
			s.choices[name] = values
		}
	}
	if !given("workload") {
		s.choices["workload"] = slices.DeleteFunc(slices.Clone(swarmWorkloads), func(name string) bool {
			workload, err := f.of.workload(name)
			if err != nil || name == f.workload {
				return err != nil
			}
			lack, known := harness.Serves(ctx, trial.Target, workload)
			return lack != nil || !known || f.failFast && harness.CanFailFast(workload) != nil
		})
	}
	if !given("nemesis") {
		alone := given("nodes") && f.nodes == 1
		impossible := func(word string) bool { return !injects(ctx, trial.World, word, repeats, alone) }
		s.faults = slices.DeleteFunc(slices.Clone(faults), impossible)
		s.slow = slices.DeleteFunc(slices.Clone(slow), impossible)
		if virtual && trial.Target.Join != nil { // elsewhere, a change takes longer than a trial
			s.faults = append(s.faults, "members")
		}
		for _, line := range trial.Target.Moments {
			s.moments = append(s.moments, fmt.Sprintf(`@log:"%s"`, strings.ReplaceAll(line.String(), `"`, `\x22`)))
		}
	}
	return s
}

// injects reports whether the world injects a fault in trials. Those that repeat have a runtime
// that pauses nodes, which this process need not have. A node that is alone has no links.
func injects(ctx context.Context, world cluster.World, word string, repeats, alone bool) bool {
	faults, err := nemesis.Parse(word, 0)
	return err == nil && !slices.ContainsFunc(faults.Needs(), func(fault cluster.Fault) bool {
		if fault == cluster.CutFault || fault == cluster.DelayFault {
			return alone || world.Supports(ctx, fault) != nil
		}
		return !(repeats && fault == cluster.PauseFault) && world.Supports(ctx, fault) != nil
	})
}

// draw returns the flags of a seed.
func (s swarm) draw(seed uint64) (words []string) {
	random := rand.New(rand.NewPCG(seed, 0))
	faults := slices.Clone(s.faults)
	random.Shuffle(len(faults), func(i, j int) { faults[i], faults[j] = faults[j], faults[i] })
	faults = faults[:min(len(faults), 1+random.IntN(swarmMost))]
	if len(faults) > 0 && len(s.moments) > 0 {
		faults = []string{faults[0] + s.moments[random.IntN(len(s.moments))]}
	}
	spared := len(faults) == 0 || slices.ContainsFunc(faults, func(word string) bool { return !strings.Contains(word, ":all") })
	for _, name := range slices.Sorted(maps.Keys(s.choices)) {
		values := s.choices[name]
		if !spared && slices.Contains(values, lasting) {
			values = []string{lasting} // as who has forgotten all tells nothing old
		}
		words = append(words, "--"+name, values[random.IntN(len(values))])
	}
	if len(faults) == 0 {
		return words
	}
	if len(s.slow) > 0 && (len(s.moments) > 0 || random.IntN(3) > 0) {
		faults = append(faults, s.slow[random.IntN(len(s.slow))])
	}
	return append(words, "--nemesis", strings.Join(append(faults, "overlap"), ","))
}
