package mix

import (
	"cmp"
	"math/rand/v2"
	"slices"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/feature/programs"
	"github.com/rashomon-io/rashomon/internal/record/workloadtable"
	"github.com/rashomon-io/rashomon/internal/world/sites"
)

// rolePatterns are for servers that use the nodes of other roles. Their bugs are in how they deal with a call that fails
// or takes long: in retries, pools, caches and locks.
var rolePatterns = []option[pattern]{
	{pattern{"lost replies", betweenRoles, (*schedule).lostReplies}, 24},
	{pattern{"restarted roles", betweenRoles, (*schedule).restartedRoles}, 16},
	{pattern{"cuts between roles", betweenRoles, (*schedule).cutsBetweenRoles}, 16},
	{pattern{"late calls", betweenRoles, (*schedule).lateCalls}, 20},
}

// veryPatient is a client timeout that outlasts a server's own timeout and its retry.
const veryPatient = 4 * patientTimeout

// stalledCalls holds up single requests between two of their calls, while the others go on.
var stalledCalls = attack{"stalled calls", []option[sites.Kind]{{sites.Network, 1}}, []option[fault]{{pause(sites.StalledGoroutine), 1}}, 3, false}

// attacks returns the target's attacks. Servers over a store do nearly all their work in calls.
func (m *Mix) attacks() []option[attack] {
	if programs.Groups(m.target) == 1 {
		return attacks
	}
	return append(slices.Clip(attacks), option[attack]{stalledCalls, 14})
}

// outlastingLeases gives a stall the length of a short lease. Stalls of single requests may overlap.
func outlastingLeases(random *rand.Rand, stall fault) fault {
	const concurrent = 6
	stall.Length = span{600 * ms, 4000 * ms}.choose(random)
	stall.Every = rounded(stall.Length / concurrent)
	return stall
}

// repeatableUpdates returns the workloads in which an update that is applied twice shows, best first.
func repeatableUpdates() []option[string] {
	options := xslices.FilterMap(workloadtable.All, func(w *workloadtable.Workload) (option[string], bool) {
		return option[string]{w.Name, w.Hunt.Duplicates}, w.Hunt.Duplicates > 0
	})
	slices.SortStableFunc(options, func(a, b option[string]) int { return cmp.Compare(b.weight, a.weight) })
	return options
}

// withRoles adds rolePatterns to the options. Unless a role may elect a leader, those lose the patterns about elections.
func (s *schedule) withRoles(options []option[pattern]) []option[pattern] {
	if s.untimed || s.elects {
		return slices.Concat(rolePatterns, options)
	}
	return slices.Concat(rolePatterns, xslices.Map(localPatterns, func(p option[pattern]) option[pattern] {
		p.weight = (p.weight + 1) / 2
		return p
	}))
}

// lostReplies has no other faults, and patient clients. An operation whose outcome is unknown could explain an update
// that was applied twice.
func (s *schedule) lostReplies() {
	f := s.oneOf(lostReply(anyShape).in("reset"), lostReply(anyShape).in("reset"), lostReply(anyShape).in("hang"))
	if f.isNone() {
		return
	}
	workloads := xslices.Filter(repeatableUpdates(), func(w option[string]) bool { return s.serves(w.value) })
	s.prefer = preference{workload: choose(s.random, workloads), leastRate: 50, noAdditions: true, timeout: veryPatient}
	length, gap := span{100 * ms, 3000 * ms}, span{300 * ms, 1500 * ms}
	if f.Mode == "reset" {
		length, gap = span{}, span{30 * ms, 500 * ms}
	}
	s.repeatAtOwnRate(f, length, gap)
}

// restartedRoles makes callers connect again, and lose what they or their stores kept in memory.
func (s *schedule) restartedRoles() {
	s.prefer = preference{leastRate: 50, timeout: choose(s.random, clientTimeouts)}
	s.repeat(s.oneOf(kill("one")), choose(s.random, []option[span]{{instant, 1}, {outage, 1}}), span{700 * ms, 2500 * ms})
	if either(s.random) {
		s.addCallLatency()
	}
}

// cutsBetweenRoles keeps one caller from hearing what the others do, briefly or for longer than its timeouts.
func (s *schedule) cutsBetweenRoles() {
	s.prefer = preference{leastRate: 50, timeout: choose(s.random, clientTimeouts)}
	f := s.oneOf(partition("one").in("reset"), partition("one").in("silent"), partition(anyShape))
	if f.Mode == "reset" && either(s.random) {
		s.repeat(f, instant, span{100 * ms, 600 * ms})
	} else {
		s.alternate(span{600 * ms, 4000 * ms}, f)
	}
	if either(s.random) {
		s.addCallLatency()
	}
}

// lateCalls lets a caller go on after its timeout has passed or its lock has expired. The fault must begin during a call,
// so calls are many and slow.
func (s *schedule) lateCalls() {
	s.prefer = preference{leastRate: 150, leastDuration: manyElections, timeout: veryPatient}
	s.alternate(span{600 * ms, 5000 * ms}, s.oneOf(pause("one")), s.oneOf(pause("one"), partition("one").in("silent"), latency("one")))
	s.addCallLatency()
}

// addCallLatency makes a call to another role long enough for a fault or another call to come between its steps.
func (s *schedule) addCallLatency() {
	if !s.fixedTiming {
		s.addLatency(span{ms, 10 * ms})
	}
}

// repeatAtOwnRate is like repeat for a fault that is so quick that it needs no turn in real time either.
func (s *schedule) repeatAtOwnRate(f fault, length, gap span) {
	untimed := s.untimed
	s.untimed = s.fixedTiming
	s.repeat(f, length, gap)
	s.untimed = untimed
}

// testedNodes returns the nodes that are not dependencies, in a cluster of a size, which is 0 if it is unknown.
func testedNodes(target harness.Target, size int) []cluster.Node {
	return programs.Topology(target, size).Tested(cluster.Names(size))
}

// mayElect reports whether a role may have a leader: the target names one, or a role under test is behind the servers.
func (m *Mix) mayElect() bool {
	return m.knowsLeader() || programs.Groups(m.target) > 1+xslices.Count(m.target.Roles, func(r harness.Role) bool { return r.Dependency && !r.Driver })
}
