package mix

import (
	"cmp"
	"math/rand/v2"
	"slices"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/describe/programs"
	"github.com/rashomon-io/rashomon/internal/node/sites"
)

// rolePatterns are for servers that use the nodes of other roles. Their bugs are in how they deal with a call that fails
// or takes long: in retries, pools, caches and locks.
var rolePatterns = []option[pattern]{
	{weight: 24, value: pattern{"lost replies", betweenRoles, (*schedule).lostReplies}},
	{weight: 16, value: pattern{"restarted roles", betweenRoles, (*schedule).restartedRoles}},
	{weight: 16, value: pattern{"cuts between roles", betweenRoles, (*schedule).cutsBetweenRoles}},
	{weight: 20, value: pattern{"late calls", betweenRoles, (*schedule).lateCalls}},
}

// veryPatient is a client timeout that outlasts a server's own timeout and its retry.
const veryPatient = 4 * patientTimeout

// stalledCalls holds up single requests between two of their calls, while the others go on.
var stalledCalls = attack{
	name:           "stalled calls",
	kinds:          only(sites.Network),
	faults:         only(pause(sites.StalledGoroutine)),
	count:          3,
	outlastsLeases: true,
}

// attacks returns the target's attacks. Servers over a store do nearly all their work in calls.
func (m *Mix) attacks() []option[attack] {
	if programs.Groups(m.target) == 1 {
		return attacks
	}
	return append(slices.Clip(attacks), option[attack]{value: stalledCalls, weight: 14})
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
		p.weight = (p.weight + 1) / 2 // so that rolePatterns get most seeds
		return p
	}))
}

// lostReplies has no other faults, and patient clients. An operation whose outcome is unknown could explain an update
// that was applied twice.
func (s *schedule) lostReplies() {
	lost := lostReply(anyShape)
	f := s.oneOf(lost.in(reset), lost.in(reset), lost.in(hang))
	if f.isNone() {
		return
	}
	workloads := xslices.Filter(repeatableUpdates(), func(w option[string]) bool { return s.serves(w.value) })
	s.prefer = preference{workload: choose(s.random, workloads), leastRate: steadyRate, noAdditions: true, timeout: veryPatient}
	if f.Mode == reset {
		s.repeatAtOwnRate(f, timing{gap: span{30 * ms, 500 * ms}})
	} else {
		s.repeatAtOwnRate(f, timing{length: span{100 * ms, 3000 * ms}, gap: span{300 * ms, 1500 * ms}})
	}
}

// restartedRoles makes callers connect again, and lose what they or their stores kept in memory.
func (s *schedule) restartedRoles() {
	s.prefer = preference{leastRate: steadyRate, timeout: choose(s.random, clientTimeouts)}
	restart := s.oneOf(kill("one"))
	length := choose(s.random, []option[span]{{value: instant, weight: 1}, {value: outage, weight: 1}})
	s.repeat(restart, timing{length: length, gap: span{700 * ms, 2500 * ms}})
	if either(s.random) {
		s.addCallLatency()
	}
}

// cutsBetweenRoles keeps one caller from hearing what the others do, briefly or for longer than its timeouts.
func (s *schedule) cutsBetweenRoles() {
	s.prefer = preference{leastRate: steadyRate, timeout: choose(s.random, clientTimeouts)}
	f := s.oneOf(partition("one").in(reset), partition("one").in(silent), partition(anyShape))
	if f.Mode == reset && either(s.random) {
		s.repeat(f, timing{length: instant, gap: span{100 * ms, 600 * ms}})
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
	s.prefer = preference{leastRate: busyRate, leastDuration: manyElections, timeout: veryPatient}
	first := s.oneOf(pause("one"))
	second := s.oneOf(pause("one"), partition("one").in(silent), latency("one"))
	s.alternate(span{600 * ms, 5000 * ms}, first, second)
	s.addCallLatency()
}

// addCallLatency makes a call to another role long enough for a fault or another call to come between its steps.
func (s *schedule) addCallLatency() {
	if !s.fixedTiming {
		s.addLatency(span{ms, 10 * ms})
	}
}

// repeatAtOwnRate is like repeat for a fault that is so quick that it needs no turn in real time either.
func (s *schedule) repeatAtOwnRate(f fault, t timing) {
	untimed := s.untimed
	s.untimed = s.fixedTiming
	s.repeat(f, t)
	s.untimed = untimed
}

// testedNodes returns the nodes that are not dependencies, in a cluster of a size, which is 0 if it is unknown.
func testedNodes(target harness.Target, size int) []cluster.Node {
	return programs.Topology(target, size).Tested(cluster.Names(size))
}

// mayElect reports whether a role may have a leader: the target names one, or a role under test is behind the servers.
func (m *Mix) mayElect() bool {
	dependencies := xslices.Count(m.target.Roles, func(r harness.Role) bool { return r.Dependency && !r.Driver })
	testedGroups := programs.Groups(m.target) - dependencies
	return m.knowsLeader() || testedGroups > 1
}
