package measure

import (
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
	"github.com/rashomon-io/rashomon/internal/analysis/failover"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
)

// The reasons for which a case is undecided. They have no times or nodes, so that those of several faults are equal.
const (
	NoFailover = "no failover happened during the fault; raise --interval, --failover-timeout or go test's -timeout, or declare NoFailover " +
		"(failover: false in a target file) if none is expected"
	NoClients   = "no client tried to write on the majority side; add clients or shorten their timeout"
	Crossed     = "clients reached the other side of the partition; make each client connect only to the node that it is given"
	Unrecovered = "the system had not recovered from the previous fault; raise --interval, --failover-timeout or go test's -timeout"
)

// stalledShare is the last part of a fault in which a majority that serves no updates shows that it has not failed over.
const stalledShare = 0.25

// missingFailover returns a reason if the majority needed a failover and the fault ended before one was seen.
func (f *Fault) missingFailover(run *history.Run, record *service.Record) string {
	family, updates := f.Event.Of(), record.Requests(opclass.Updates, record.Nodes(), record.Load())
	if run.Manifest.NoFailover || !f.Quorum || !family.Cuts && !family.Away || updates.Count() == 0 || f.takesDependency(run) {
		return ""
	}
	writes := f.Majority.During[opclass.Updates]
	switch {
	case !writes.Measured() && f.Role == cases.Leader:
		return NoClients
	case endsDown(writes, stalledShare):
		return NoFailover
	case writes.Longest().Length() < service.Noticeable && f.keptLeader(run):
		return NoFailover
	}
	return ""
}

// decideWithout accepts a fault's missing failover as its result, if the system has once failed to take over in the whole
// failover timeout. There is then no time by which the fault could have been planned to outlast a failover.
func (f *Fault) decideWithout(standstills []failover.Standstill) {
	writes := f.Majority.During[opclass.Updates]
	if f.Undecided != NoFailover || !endsDown(writes, stalledShare) || len(standstills) == 0 {
		return
	}
	f.Undecided = ""
	f.Tried = writes.Longest().Length()
	for _, s := range standstills {
		if s.Fault.Family == f.Event.Family {
			f.Tried = max(f.Tried, s.Length())
		}
	}
}

// takesDependency reports whether the fault hit all nodes of a dependency, so that none was left to take over.
func (f *Fault) takesDependency(run *history.Run) bool {
	t, hit := topology.Of(run.Manifest), f.Event.Nodes
	return len(hit) > 0 && t.IsDependency(hit[0]) && len(hit) == len(t.With(t.RoleOf(hit), run.Manifest.Nodes))
}

// keptLeader reports whether the fault hit the leader, and the system named no other one until the end.
func (f *Fault) keptLeader(run *history.Run) bool {
	leader := f.Event.TakesLeader()
	named := xslices.FilterMap(run.Events, func(e history.Event) (string, bool) {
		return e.Leader, e.Fault == f.Event.Fault && e.Leader != "" && (e.Type == history.Failover || e.Type == history.Heal)
	})
	return slices.Equal(slices.Compact(named), []string{leader})
}

// crossed returns a reason if a client got an answer or data from the other side.
func (f *Fault) crossed(run *history.Run, d *data) string {
	if f.parts == nil {
		return ""
	}
	for o := range run.History.Each() {
		if f.covers(o) && o.Answered() && f.separates(o.Node, o.ServedBy) {
			return Crossed
		}
	}
	for _, object := range d.objects {
		for _, read := range object.Reads {
			if f.covers(read.Op) && f.showsOtherSide(read, d) {
				return Crossed
			}
		}
	}
	return ""
}

func (f *Fault) covers(o *history.Operation) bool { return f.From < o.Invoke && o.Complete < f.To }

// showsOtherSide reports whether a read returned data that was written on another side after the cut.
func (f *Fault) showsOtherSide(read *account.Read, d *data) bool {
	foreign := func(u *account.Update) bool { return u.Invoke > f.From && f.separates(read.Op.Node, u.Op.Node) }
	if !read.Object.OnlyGrows() || len(read.Values) != 1 {
		return slices.ContainsFunc(d.sources(read), foreign)
	}
	var reachable, all int64
	for _, u := range read.Object.Updates {
		if u.Invoke > read.Op.Complete {
			break
		}
		all += u.Value
		if !foreign(u) {
			reachable += u.Value
		}
	}
	return reachable < read.Values[0] && read.Values[0] <= all
}

// unrecovered returns a reason if the cluster, or one of its nodes, was still down at the end of a rest.
func unrecovered(run *history.Run, record *service.Record, rest Span) string {
	nodes := run.Members(rest.To)
	warmUp := Span{From: 0, To: run.PhaseBegins(history.Faults)}
	for _, class := range opclass.Classes {
		if endsDown(record.Timeline(class, nodes, rest), 0.5) && record.Timeline(class, nodes, warmUp).Up() > 0 {
			return Unrecovered
		}
	}
	const enoughRequests = 5
	anySilent := func(span Span) bool {
		return slices.ContainsFunc(nodes, func(node string) bool {
			reads, updates := record.Requests(opclass.Reads, []string{node}, span), record.Requests(opclass.Updates, []string{node}, span)
			return reads.Count()+updates.Count() >= enoughRequests && !reads.Served() && !updates.Served()
		})
	}
	if !run.Manifest.LeaderOnly && anySilent(rest) && !anySilent(warmUp) { // else silence may be a node's role
		return Unrecovered
	}
	return ""
}
