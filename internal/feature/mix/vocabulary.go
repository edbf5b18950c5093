package mix

import (
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/feature/programs"
	"github.com/rashomon-io/rashomon/internal/record/family"
	"github.com/rashomon-io/rashomon/internal/record/faulttext"
	"github.com/rashomon-io/rashomon/internal/verdict/policy"
	"github.com/rashomon-io/rashomon/nemesis"
)

// A vocabulary has the words of a nemesis expression that seeds choose from.
type vocabulary map[group][]option[word]

// A group is a list of words that serve one purpose.
type group int

const (
	outages    group = iota // take nodes or links out of service
	degraders               // slow the system down
	clocks                  // mislead it
	members                 // change its members
	holds                   // stall or cut one connection
	triggered               // outages for log triggers
	namedSteps              // the same, if the target names its protocol steps
	diskErrors
	maintenance
	operations   // the part of that which the target implements
	upgrades     // if the target has another version
	liveness     // if it claims to be available with a quorum
	betweenRoles // if the target has several groups of nodes
	noFaults     // unless faults were requested
)

// A word is a fault without timing, and the smallest cluster that it can be injected into.
type word struct {
	fault
	nodes int
}

// wordsFor returns what the table of families lists for some purposes.
func wordsFor(purposes ...family.Purpose) (words []option[fault]) {
	for _, purpose := range purposes {
		for _, row := range family.All {
			for _, variant := range row.Hunts[purpose] {
				words = append(words, option[fault]{newFault(row.Name, variant.Shape).in(variant.Mode), variant.Weight})
			}
		}
	}
	return words
}

// triggeredWords returns the outages for log triggers. Those that keep their victims running come first.
func triggeredWords() []option[fault] {
	all := wordsFor(family.Triggered)
	ends := func(w option[fault]) bool { return w.value.row().Ends }
	return slices.Concat(slices.DeleteFunc(slices.Clone(all), ends), xslices.Filter(all, ends))
}

// customFamilyWeight is that of each custom family among the outages, and half of it among the triggered faults.
const customFamilyWeight = 20

// newVocabulary returns the words that the world and the target support. A size of zero means that
// the size of the cluster varies or is unknown.
func newVocabulary(ctx context.Context, c Config, size int) vocabulary {
	world := &cachedWorld{World: trialWorld{c.Trial.World, c}, answers: map[cluster.Fault]error{}}
	sizes := []int{size}
	if size == 0 {
		sizes = []int{1, 3, 4, 5}
	}
	supported := func(texts []option[fault], line string) (words []option[word]) {
		for _, text := range texts {
			faults, err := nemesis.Parse(faulttext.OnLine(line).After(text.value.String()), 0, c.Families...)
			if err != nil {
				continue // a custom family need not have the writer variant
			}
			i := slices.IndexFunc(sizes, func(n int) bool { return faults.Possible(ctx, world, cluster.Names(n), nil) == nil })
			if i >= 0 {
				words = append(words, option[word]{word{text.value, sizes[i]}, text.weight})
			}
		}
		return words
	}
	down, afterLine, routine := wordsFor(family.Outage), triggeredWords(), wordsFor(family.Routine)
	for _, custom := range c.Families {
		routine = slices.DeleteFunc(routine, func(w option[fault]) bool { return w.value.Family == custom.Name })
		if !custom.ByName {
			down = append(down, option[fault]{newFault(custom.Name, anyShape), customFamilyWeight})
			afterLine = append(afterLine, option[fault]{newFault(custom.Name, faulttext.Writer), customFamilyWeight / 2})
		}
	}
	v := vocabulary{
		outages: supported(down, ""), degraders: supported(wordsFor(family.Degradation, family.ClientDegradation), ""), clocks: supported(wordsFor(family.WrongClock), ""), members: supported(wordsFor(family.MemberChange), ""),
		triggered: supported(afterLine, "."), maintenance: supported(routine, ""), upgrades: supported(wordsFor(family.VersionChange), ""),
		holds: supported(wordsFor(family.Hold), ""), noFaults: {{}},
	}
	v[operations] = xslices.Filter(v[maintenance], func(w option[word]) bool { return !w.value.row().Graceful })
	_, virtual := c.Trial.World.(cluster.Virtual)
	if virtual {
		v[members] = append(v[members], supported(wordsFor(family.SimulatedMemberChange), "")...)
	}
	if !virtual || programs.Unmodified(c.Trial.Target) { // a Program.Run gets them only by name
		v[diskErrors] = supported(wordsFor(family.DiskError), "")
	}
	if len(c.Trial.Target.Moments) > 0 {
		v[namedSteps] = v[triggered]
	}
	if programs.Groups(c.Trial.Target) != 1 { // The nemesis gives each role its turn.
		v[betweenRoles] = supported(wordsFor(family.BetweenRoles), "")
	}
	if promisesService(c.Trial.Target.Claim) {
		v[liveness] = []option[word]{{word{livenessCheck, 2}, 1}}
	}
	return v
}

// without removes the words of some families.
func (v vocabulary) without(families []string) vocabulary {
	for g, words := range v {
		v[g] = xslices.Filter(words, func(w option[word]) bool { return !slices.Contains(families, w.value.Family) })
	}
	return v
}

// promisesService reports whether the claim names an availability for any workload.
func promisesService(claim history.Claim) bool {
	return slices.ContainsFunc(policy.All(claim), func(p policy.Policy) bool { return p.Available() != "" })
}

// forSize returns the words of a group that suit a cluster of the given size, which is 0 if it is unknown.
func (v vocabulary) forSize(g group, nodes int) []option[word] {
	return xslices.Filter(v[g], func(w option[word]) bool { return nodes == 0 || w.value.nodes <= nodes })
}

// has reports whether a word that suits the size passes the test.
func (v vocabulary) has(nodes int, test func(fault) bool) bool {
	for _, words := range v {
		if slices.ContainsFunc(words, func(w option[word]) bool { return (nodes == 0 || w.value.nodes <= nodes) && test(w.value.fault) }) {
			return true
		}
	}
	return false
}

// A trialWorld supports the faults that the hunt's trials can inject, which depend on the target
// and on the workers' runtime too.
type trialWorld struct {
	cluster.World
	config Config
}

func (w trialWorld) Supports(ctx context.Context, fault cluster.Fault) error {
	if fault == cluster.PauseFault && w.config.Repeats {
		return nil
	}
	return w.config.Trial.Supports(ctx, fault)
}

// A cachedWorld asks about each fault only once, because a real world may run a program to find out.
type cachedWorld struct {
	cluster.World
	answers map[cluster.Fault]error
}

func (w *cachedWorld) Supports(ctx context.Context, fault cluster.Fault) error {
	answer, known := w.answers[fault]
	if !known {
		answer = w.World.Supports(ctx, fault)
		w.answers[fault] = answer
	}
	return answer
}
