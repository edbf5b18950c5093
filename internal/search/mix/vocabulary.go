package mix

import (
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/describe/programs"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
	"github.com/rashomon-io/rashomon/internal/worlds"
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
	seconds      // accompany the outage of an episode
	noFaults     // unless faults were requested
)

// A word is a fault without timing, and the smallest cluster that it can be injected into.
type word struct {
	fault
	nodes int
}

// suits reports whether the word can be injected into a cluster of a size, which is 0 if it is unknown.
func (w word) suits(nodes int) bool { return nodes == 0 || w.nodes <= nodes }

// wordsFor returns what the table of families lists for some purposes.
func wordsFor(purposes ...family.Purpose) (words []option[fault]) {
	for _, purpose := range purposes {
		for _, row := range family.All {
			for _, variant := range row.Hunts[purpose] {
				f := newFault(row.Name, variant.Shape).in(variant.Mode)
				words = append(words, option[fault]{value: f, weight: variant.Weight})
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

// customWords returns a word for each custom family that need not be named.
func customWords(custom []nemesis.Family, shape string, weight int) []option[fault] {
	return xslices.FilterMap(custom, func(f nemesis.Family) (option[fault], bool) {
		return option[fault]{value: newFault(f.Name, shape), weight: weight}, !f.ByName
	})
}

// routineWords returns the words for maintenance, without the families that custom ones replace.
func routineWords(custom []nemesis.Family) []option[fault] {
	return slices.DeleteFunc(wordsFor(family.Routine), func(w option[fault]) bool {
		return slices.ContainsFunc(custom, func(f nemesis.Family) bool { return f.Name == w.value.Family })
	})
}

// newVocabulary returns the words that the world and the target support. A size of zero means that
// the size of the cluster varies or is unknown.
func newVocabulary(ctx context.Context, c Config, size int) vocabulary {
	const (
		customWeight  = 20 // about that of all variants of a built-in family
		livenessNodes = 2  // A check needs a node to leave out.
	)
	target := c.Trial.Target
	_, virtual := c.Trial.World.(worlds.Virtual)
	filter := newWordFilter(c, size)
	supported := func(words ...[]option[fault]) []option[word] {
		return filter.supported(ctx, slices.Concat(words...), faulttext.Trigger{})
	}
	afterLine := slices.Concat(triggeredWords(), customWords(c.Families, faulttext.Writer, customWeight/2))
	v := vocabulary{
		outages:     supported(wordsFor(family.Outage), customWords(c.Families, anyShape, customWeight)),
		degraders:   supported(wordsFor(family.Degradation, family.ClientDegradation)),
		clocks:      supported(wordsFor(family.WrongClock)),
		members:     supported(wordsFor(family.MemberChange)),
		triggered:   filter.supported(ctx, afterLine, faulttext.OnLine(".")),
		maintenance: supported(routineWords(c.Families)),
		upgrades:    supported(wordsFor(family.VersionChange)),
		holds:       supported(wordsFor(family.Hold)),
		noFaults:    {{}},
	}
	v[operations] = xslices.Filter(v[maintenance], func(w option[word]) bool { return !w.value.isGraceful() })
	if virtual {
		v[members] = append(v[members], supported(wordsFor(family.SimulatedMemberChange))...)
	}
	if !virtual || programs.Unmodified(target) { // a Program.Run gets them only by name
		v[diskErrors] = supported(wordsFor(family.DiskError))
	}
	v[seconds] = xslices.Filter(supported(wordsFor(family.Second)), func(w option[word]) bool {
		return !w.value.row().Exits || len(v[diskErrors]) > 0
	})
	if len(target.Moments) > 0 {
		v[namedSteps] = v[triggered]
	}
	if programs.Groups(target) != 1 { // The nemesis gives each role its turn.
		v[betweenRoles] = supported(wordsFor(family.BetweenRoles))
	}
	if promisesService(target.Claim) {
		v[liveness] = only(word{fault: livenessCheck, nodes: livenessNodes})
	}
	return v
}

// A wordFilter finds out which faults a hunt can inject.
type wordFilter struct {
	world  cluster.World
	custom []nemesis.Family
	sizes  []int // of the cluster, in ascending order
}

func newWordFilter(c Config, size int) wordFilter {
	sizes := []int{size}
	if size == 0 {
		sizes = []int{singleNode.value}
		for _, usual := range clusterSizes {
			sizes = append(sizes, usual.value)
		}
	}
	world := &cachedWorld{World: trialWorld{c.Trial.World, c}, answers: map[cluster.Fault]error{}}
	return wordFilter{world: world, custom: c.Families, sizes: sizes}
}

// supported returns the faults that can be injected with a trigger, each with the smallest size that allows it.
func (w wordFilter) supported(ctx context.Context, wanted []option[fault], trigger faulttext.Trigger) (words []option[word]) {
	for _, f := range wanted {
		parsed, err := nemesis.Parse(trigger.After(f.value.String()), 0, w.custom...)
		if err != nil {
			continue // a custom family need not have the writer variant
		}
		i := slices.IndexFunc(w.sizes, func(n int) bool { return parsed.Possible(ctx, w.world, cluster.Names(n), nil) == nil })
		if i >= 0 {
			words = append(words, option[word]{value: word{fault: f.value, nodes: w.sizes[i]}, weight: f.weight})
		}
	}
	return words
}

// without removes the words of some families.
func (v vocabulary) without(families []string) vocabulary {
	for g, words := range v {
		v[g] = xslices.Filter(words, func(w option[word]) bool { return !slices.Contains(families, w.value.Family) })
	}
	return v
}

// uncovered returns the families that the data need not survive.
func uncovered(claim history.Claim) []string {
	survival := policy.Of(claim)
	return family.Names(func(row *family.Row) bool { return !survival.Covers(row) })
}

// promisesService reports whether the claim names an availability for any workload.
func promisesService(claim history.Claim) bool {
	return slices.ContainsFunc(policy.All(claim), func(p policy.Policy) bool { return p.Available() != "" })
}

// forSize returns the words of a group that suit a cluster of the given size, which is 0 if it is unknown.
func (v vocabulary) forSize(g group, nodes int) []option[word] {
	return xslices.Filter(v[g], func(w option[word]) bool { return w.value.suits(nodes) })
}

// has reports whether a word that suits the size passes the test.
func (v vocabulary) has(nodes int, test func(fault) bool) bool {
	for _, words := range v {
		if slices.ContainsFunc(words, func(w option[word]) bool { return w.value.suits(nodes) && test(w.value.fault) }) {
			return true
		}
	}
	return false
}

// contains reports whether the fault is a word that suits the size.
func (v vocabulary) contains(nodes int, f fault) bool {
	return v.has(nodes, func(known fault) bool { return known == f })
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
