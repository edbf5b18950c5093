package calm

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/backoff"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee/defaults"
)

// defaultStart is how long a restarted node may take to listen, unless the trial sets that.
const defaultStart = 3 * time.Minute

// A Window is a time in which the nodes that a system needs were up and connected. They had opened their ports, and TCP
// had had time to resume their connections.
type Window struct {
	service.Span
	// Faulty means that some other node was not, at some time in the window.
	Faulty bool
}

// waitsForTCP is the reason of an absence that is only an upper limit.
const waitsForTCP = "TCP may have been waiting to retransmit"

// An absence is a time in which some nodes were not up and connected.
type absence struct {
	service.Span
	nodes  []string
	reason string // a clause
}

// FaultFree returns the windows in which no fault of any kind was in effect.
func FaultFree(run *history.Run) []Window {
	everyone := func(incident.Incident) []string { return run.Nodes() }
	return windows(absences(run, everyone), noneAbsent)
}

// Needed returns the windows in which a claim of availability applies. Without one, all nodes are needed. A wrong clock
// leaves its node up and connected, but may keep it from taking over from another. For history.OnEveryNode, use [OfNode].
func Needed(run *history.Run, claim history.Availability) []Window {
	hit := func(f incident.Incident) []string { return takenAway(run, f, claim) }
	all := absences(run, hit)
	if run.Manifest.Defaults.Has(defaults.FailsOver) {
		all = slices.Concat(all, absencesWithWrongClocks(run), unfinishedChanges(run))
	}
	layout := topology.Of(run.Manifest)
	needsAll := claim == "" || len(layout.Roles) > 0 && len(layout.Serving) == 0 // Earlier releases did not record the groups.
	changes := xslices.Filter(run.Events, func(e history.Event) bool { return e.Type == history.Members })
	founders := run.Members(0)
	return windows(all, func(absent []string, span service.Span) bool {
		lacksQuorum := func(members []string) bool { return !layout.HasQuorum(members, absent) }
		return len(absent) == 0 || !needsAll && !slices.ContainsFunc(membershipsIn(span, founders, changes), lacksQuorum)
	})
}

// membershipsIn returns each list of members that was in effect at some time of a span.
func membershipsIn(span service.Span, founders []string, changes []history.Event) [][]string {
	memberships := [][]string{founders}
	for _, change := range changes {
		switch {
		case change.Time <= span.From:
			memberships[0] = change.Nodes
		case change.Time < span.To:
			memberships = append(memberships, change.Nodes)
		}
	}
	return memberships
}

// absencesWithWrongClocks returns the parts of other faults in which a clock was wrong, or a deadline may stem from one.
func absencesWithWrongClocks(run *history.Run) (all []absence) {
	clocks := incident.ClocksOf(run.Events)
	for _, f := range incident.Until(run.Events, history.Never) {
		for _, clock := range clocks {
			overlaps := clock.Begin < f.End && f.Begin < clock.End
			if overlaps && f.Of().On != history.OnClocks {
				span := service.Span{From: max(f.Begin, clock.Begin), To: min(f.End, clock.ClockSettled())}
				all = append(all, absence{span, run.Nodes(), "a clock was wrong"})
			}
		}
	}
	return all
}

// unfinishedChanges returns the time from each change of members that failed until the next that succeeded. It is unknown
// which nodes make a majority then.
func unfinishedChanges(run *history.Run) (all []absence) {
	next := run.PhaseBegins(history.Recovery)
	for _, e := range slices.Backward(run.Events) {
		switch {
		case e.Time > next:
		case e.Type == history.Members:
			next = e.Time
		case e.Type == history.Trouble && e.Of().On == history.OnMembers:
			all = append(all, absence{service.Span{From: e.Time, To: next}, run.Nodes(), "a change of members had not finished"})
		}
	}
	return all
}

// LeavesMajority reports whether a fault by itself takes away only nodes that the claim can do without.
func LeavesMajority(layout topology.Topology, members []string, fault history.Event, claim history.Availability) bool {
	absent, partly := absentUnder(members, fault, claim)
	return claim != "" && !partly && len(absent) > 0 && layout.HasQuorum(members, absent)
}

// HasMajority reports whether the same majority was up and connected for most of a span, even if its links were slow or
// may have been resuming, while the other nodes were absent in a way that the claim tolerates.
func HasMajority(run *history.Run, span service.Span, claim history.Availability) bool {
	hit := func(f incident.Incident) []string {
		if family := f.Of(); family.On == history.OnLinks && !family.Cuts {
			return nil
		}
		return takenAway(run, f, claim)
	}
	var absent []string
	for _, a := range absences(run, hit) {
		if a.reason != waitsForTCP && a.Within(span).Length() > span.Length()/2 {
			absent = append(absent, a.nodes...)
		}
	}
	return topology.Of(run.Manifest).HasQuorum(run.Members(span.From), xslices.Distinct(absent))
}

// takenAway returns the nodes that are not up and connected under a fault.
func takenAway(run *history.Run, f incident.Incident, claim history.Availability) []string {
	absent, partly := absentUnder(run.Members(f.Begin), f.Event, claim)
	if partly { // A slow or failing node is neither healthy nor gone.
		return run.Nodes()
	}
	return absent
}

// absentUnder returns the members that a fault or a crash takes away, or reports that it only impairs them.
func absentUnder(members []string, e history.Event, claim history.Availability) (absent []string, partly bool) {
	switch family := e.Of(); {
	case family.On == history.OnClocks:
		return nil, false
	case family.Cuts && e.Port == "":
		return cutOff(members, e.Directed(), claim == history.WithPartialPartitions), false
	case e.Type == history.Crash, family.Away && e.Processes == "":
		return e.Nodes, false
	}
	return nil, true
}

// OfNode returns the windows in which a node was up and its clients could reach it.
func OfNode(run *history.Run, node string) []Window {
	ofClients := func(l history.Link) bool { return l.OfClients() && (l.From == node || l.To == node) }
	hit := func(f incident.Incident) []string {
		on := f.Of().On
		if slices.ContainsFunc(f.Directed(), ofClients) || on != history.OnClocks && on != history.OnLinks && slices.Contains(f.Nodes, node) {
			return []string{node}
		}
		if on == history.OnClocks {
			return nil
		}
		return []string{""} // some other node
	}
	return windows(absences(run, hit), func(absent []string, _ service.Span) bool { return !slices.Contains(absent, node) })
}

// Disturbances returns the times in which one of the nodes that a node needs was faulted, starting, or out of its reach. A node
// that is paused reaches none.
func Disturbances(run *history.Run, node string, needs []string) (spans []service.Span) {
	needed := func(other string) bool { return slices.Contains(needs, other) }
	layout := topology.Of(run.Manifest)
	used := func(l history.Link) bool { return (needed(l.From) || l.From == node) && (needed(l.To) || l.To == node) }
	hit := func(f incident.Incident) []string {
		isSupervisedExit := f.Type == history.Crash && f.Mode == marks.Restarted
		if isSupervisedExit && needed(node) && layout.Together(node, f.Nodes[0]) { // It must not excuse itself, or the next one.
			return nil
		}
		paused := f.Of().Away && !f.Of().Ends && slices.Contains(f.Nodes, node)
		if paused || slices.ContainsFunc(f.Directed(), used) || len(f.Links) == 0 && slices.ContainsFunc(f.Nodes, needed) {
			return needs
		}
		return nil
	}
	for _, a := range absences(run, hit) {
		if slices.ContainsFunc(a.nodes, needed) {
			spans = append(spans, a.Span)
		}
	}
	for _, e := range run.Events {
		if e.Type == history.Restart && e.Took > 0 && len(topology.Of(run.Manifest).Tested(needs)) > 0 {
			spans = append(spans, service.Span{From: e.Time - e.Took, To: e.Time})
		}
	}
	return spans
}

// cutOff returns nodes without which the others are fully connected. Unless partial is set, those must be cut off from
// the others completely. If there are no such nodes, it returns all.
func cutOff(members []string, links []history.Link, partial bool) (absent []string) {
	if slices.ContainsFunc(links, history.Link.OfClients) {
		return members
	}
	for left := links; len(left) > 0; {
		touches := func(node string) func(history.Link) bool {
			return func(l history.Link) bool { return l.From == node || l.To == node }
		}
		ends := xslices.FlatMap(left, func(l history.Link) []string { return []string{l.From, l.To} })
		worst := slices.MaxFunc(ends, func(a, b string) int { return xslices.Count(left, touches(a)) - xslices.Count(left, touches(b)) })
		absent, left = append(absent, worst), slices.DeleteFunc(slices.Clone(left), touches(worst))
	}
	for _, from := range absent {
		for _, to := range members {
			link := history.Link{From: from, To: to}
			complete := slices.Contains(links, link) && slices.Contains(links, link.Opposite())
			if !partial && !complete && !slices.Contains(absent, to) {
				return members
			}
		}
	}
	return absent
}

// absences returns those of a run, given the nodes that each fault or crash takes away.
func absences(run *history.Run, hit func(incident.Incident) []string) (all []absence) {
	resumed, listens := resumptions(run), listening(run)
	add := func(from, to time.Duration, nodes []string, reason string) {
		if from <= to {
			all = append(all, absence{service.Span{From: from, To: to}, nodes, reason})
		}
	}
	for _, f := range incident.Until(run.Events, history.Never) {
		nodes, row := hit(f), marks.RowOf(f.Of())
		add(f.Begin, f.End, nodes, "a fault was in effect")
		add(f.End, resumed[f.Fault], nodes, waitsForTCP)
		if row.Damages() { // The node may refuse to run from then on.
			add(f.End, history.Never, nodes, "a node's files were damaged")
		} else if row.Restarts() && f.Over() {
			for _, node := range f.Nodes {
				add(f.End, listens(node, f.End), nodes, "a node was starting")
			}
		}
	}
	for _, e := range run.Events {
		switch e.Type {
		case history.Stall, history.Members:
			add(e.Time-e.Took, e.Time, run.Nodes(), "the harness stalled or changed the members")
		case history.Unrecognized, history.Stop:
			add(e.Time, history.Never, run.Nodes(), "the faults are unknown")
		}
	}
	return all
}

// Allowances returns clauses that say for which parts of an outage the system may not be to blame.
func Allowances(run *history.Run, outage service.Span) (clauses []string) {
	all := absences(run, func(f incident.Incident) []string {
		return xslices.Filter(run.Nodes(), func(string) bool { return f.Of().On != history.OnClocks })
	})
	for _, reason := range xslices.Distinct(xslices.Map(all, func(a absence) string { return a.reason })) {
		length := outage.Length()
		for _, w := range windows(xslices.Filter(all, func(a absence) bool { return a.reason == reason }), noneAbsent) {
			length -= max(w.Within(outage).Length(), 0)
		}
		if length >= service.Noticeable {
			clauses = append(clauses, fmt.Sprintf("%s for %.1f s", reason, length.Seconds()))
		}
	}
	return clauses
}

func noneAbsent(absent []string, _ service.Span) bool { return len(absent) == 0 }

// resumptions returns when TCP had resumed after each fault that made packets vanish, by the fault's number.
func resumptions(run *history.Run) map[int]time.Duration {
	resumed := map[int]time.Duration{}
	if !backoff.Applies(run.Manifest.World) {
		return resumed
	}
	tracker := backoff.NewTracker(run.Nodes())
	for _, e := range run.Events {
		before := tracker.Resumed()
		tracker.Note(e, e.Time)
		if e.Resumed > 0 { // The network knows better than the estimate.
			resumed[e.Fault] = min(e.Resumed, tracker.Resumed())
		} else if tracker.Resumed() > before {
			resumed[e.Fault] = tracker.Resumed()
		}
	}
	return resumed
}

// listening returns a function that says by when a node had opened its port after a restart.
func listening(run *history.Run) func(node string, restarted time.Duration) time.Duration {
	answers := service.AnswersOf(run)
	return func(node string, restarted time.Duration) time.Duration {
		answer, _ := answers.First(restarted, node)
		up := min(answer.From, restarted+cmp.Or(run.Manifest.Timeouts.Start, defaultStart))
		for _, e := range run.Events {
			if e.Type == history.Listens && e.Time >= restarted && slices.Contains(e.Nodes, node) {
				up = min(up, e.Time)
			}
			if e.Type == marks.Unconfirmed && e.Mode == marks.ClosedPort && slices.Contains(e.Nodes, node) {
				return restarted // Like any node without a port, it is up when it runs.
			}
		}
		return up
	}
}

// windows returns the longest times in which the system can do without all the nodes that were absent at some point.
// They are in the order of their beginnings, and may overlap.
func windows(all []absence, dispensable func(absent []string, span service.Span) bool) (found []Window) {
	times := []time.Duration{0, history.Never}
	for _, a := range all {
		times = append(times, max(a.From, 0), a.To)
	}
	slices.Sort(times)
	times = slices.Compact(times)
	absent := make([][]string, len(times)) // from each time until the next
	for _, a := range all {
		for i, _ := slices.BinarySearch(times, a.From); times[i] < a.To; i++ {
			absent[i] = xslices.Distinct(slices.Concat(absent[i], a.nodes))
		}
	}
	reached := 0
	for first := range len(times) - 1 {
		var ever []string
		end := first
		for ; end < len(times)-1; end++ {
			more := xslices.Distinct(slices.Concat(ever, absent[end]))
			if !dispensable(more, service.Span{From: times[first], To: times[end+1]}) {
				break
			}
			ever = more
		}
		if end > max(first, reached) {
			found, reached = append(found, Window{service.Span{From: times[first], To: times[end]}, len(ever) > 0}), end
		}
	}
	return found
}
