package mix

import (
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/execution/triggers"
	"github.com/rashomon-io/rashomon/internal/feature/programs"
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

var (
	outageWords = []option[string]{
		{"partition", 14}, {"partition:leader", 10}, {"partition:leader-minority", 6}, {"partition:leader-mute", 3}, {"partition:leader-deaf", 3},
		{"partition:one", 4}, {"partition:follower", 4}, {"partition:majority-minority", 2}, {"partition:halves", 3}, {"partition:bridge", 2},
		{"partition:majorities-ring", 3}, {"partition:one-way", 1}, {"partition:isolated", 1}, {"partition:link", 5}, {"partition:link-one-way", 5},
		{"kill", 5}, {"kill:one", 5}, {"kill:leader", 4}, {"kill:follower", 2}, {"kill:majority", 2}, {"kill:all", 4},
		{"pause", 4}, {"pause:leader", 5}, {"pause:one", 2}, {"pause:all", 1},
		{"powerloss", 4}, {"powerloss:one", 5}, {"powerloss:leader", 2}, {"powerloss:majority", 4}, {"powerloss:all", 7},
	}
	degraderWords = []option[string]{
		{"latency", 5}, {"latency:all", 2}, {"latency:one", 3}, {"loss", 4}, {"loss:all", 3}, {"flaky", 3}, {"slow", 2},
		{"slowdisk", 4}, {"slowdisk:all", 1}, {"partition:clients", 1}, {"latency:clients", 1},
	}
	clockWords = []option[string]{{"clock", 1}, {"clock:all", 2}, {"clock:all:jump", 3}}
	holdWords  = []option[string]{
		{"latency:all:stall", 8}, {"latency:leader-out:stall", 1}, {"latency:leader-in:stall", 1}, {"loss:all:cut", 2}, {"loss:leader-in:cut", 1},
	}
	diskWords        = []option[string]{{"eio:one", 1}, {"enospc:one", 1}}
	maintenanceWords = []option[string]{
		{"stop", 3}, {"stop:one", 2}, {"stop:leader", 3}, {"stop:all", 2}, {"stop:rolling", 4}, {"transfer", 14},
		{"snapshot", 4}, {"snapshot:one", 3}, {"snapshot:all", 1}, {"compact", 4}, {"compact:one", 6},
		{"defrag", 4}, {"defrag:one", 3}, {"defrag:all", 1}, {"admin", 4}, {"admin:one", 6},
	}
	memberWords = []option[string]{
		{"members", 6}, {"members:leader", 5}, {"members:grow", 1}, {"members:shrink", 1}, {"members:replace", 1}, {"members:renew", 1},
	}
	// A real system may start a joining node with the list of members, which a concurrent change outdates.
	simulatedMemberWords = []option[string]{
		{"members:swap", 2}, {"members:grow-two", 2}, {"members:shrink-two", 2},
		{"members:try-grow", 2}, {"members:try-shrink", 2},
	}
	triggeredWords = []option[string]{
		{"partition:writer", 10}, {"partition:writer-minority", 3}, {"partition:writer-mute", 2}, {"partition:writer-deaf", 2},
		{"partition:halves", 1}, {"partition:majority-minority", 2}, {"partition:link", 1}, {"partition:leader", 2},
		{"pause:writer", 4}, {"kill:writer", 4}, {"kill:one", 3}, {"kill:leader", 1}, {"kill:all", 2},
		{"powerloss:writer", 6}, {"powerloss:one", 4}, {"powerloss:majority", 1}, {"powerloss:all", 3},
	}
)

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
	supported := func(texts []option[string], suffix string) (words []option[word]) {
		for _, text := range texts {
			faults, err := nemesis.Parse(text.value+suffix, 0, c.Families...)
			if err != nil {
				continue // a custom family need not have the writer variant
			}
			i := slices.IndexFunc(sizes, func(n int) bool { return faults.Possible(ctx, world, cluster.Names(n), nil) == nil })
			if i >= 0 {
				words = append(words, option[word]{word{named(text.value), sizes[i]}, text.weight})
			}
		}
		return words
	}
	down, afterLine, routine := slices.Clone(outageWords), slices.Clone(triggeredWords), slices.Clone(maintenanceWords)
	for _, family := range c.Families {
		routine = slices.DeleteFunc(routine, func(w option[string]) bool { return named(w.value).family == family.Name })
		if !family.ByName {
			down = append(down, option[string]{family.Name, customFamilyWeight})
			afterLine = append(afterLine, option[string]{family.Name + ":writer", customFamilyWeight / 2})
		}
	}
	v := vocabulary{
		outages: supported(down, ""), degraders: supported(degraderWords, ""), clocks: supported(clockWords, ""), members: supported(memberWords, ""),
		triggered: supported(afterLine, triggers.Suffix(".")), maintenance: supported(routine, ""), upgrades: supported([]option[string]{{"upgrade", 1}}, ""),
		holds: supported(holdWords, ""), noFaults: {{}},
	}
	v[operations] = xslices.Filter(v[maintenance], func(w option[word]) bool { return w.value.family != "stop" })
	_, virtual := c.Trial.World.(cluster.Virtual)
	if virtual {
		v[members] = append(v[members], supported(simulatedMemberWords, "")...)
	}
	if !virtual || programs.Unmodified(c.Trial.Target) { // a Program.Run gets them only by name
		v[diskErrors] = supported(diskWords, "")
	}
	if len(c.Trial.Target.Moments) > 0 {
		v[namedSteps] = v[triggered]
	}
	v[betweenRoles] = supported(roleWords(c.Trial.Target), "")
	if promisesService(c.Trial.Target.Claim) {
		v[liveness] = []option[word]{{word{named("liveness"), 2}, 1}}
	}
	return v
}

// without removes the words of some families.
func (v vocabulary) without(families []string) vocabulary {
	for g, words := range v {
		v[g] = xslices.Filter(words, func(w option[word]) bool { return !slices.Contains(families, w.value.family) })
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
