package cause

import (
	"cmp"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/analysis/leadership"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A symptom is a class of violations that the same kind of evidence fits.
type symptom int

const (
	// wrongAnswer is any violation with a witness.
	wrongAnswer symptom = iota
	// mishap is an event at one node, such as a crash or a second leader.
	mishap
	// outage is a time without service.
	outage
)

// A scene says where and when something went wrong.
type scene struct {
	*Inquiry
	violation anomaly.Violation
	symptom   symptom

	// All was well until since, and the violation first showed by at. It was complete at end.
	since, at, end time.Duration
	// nodes have shown it. For a wrong answer, they are those that were involved in it.
	nodes []string

	// answer is the first wrong answer. It contradicts update, if there is one.
	answer, update history.Operation
	hasUpdate      bool
	isSum          bool // whether the answer adds up all updates, as a counter's does
}

func (q *Inquiry) sceneOf(v anomaly.Violation) *scene {
	s := &scene{Inquiry: q, violation: v, end: v.At()}
	if events := q.run.Events; s.end == 0 && len(events) > 0 {
		s.end = events[len(events)-1].Time
	}
	if len(v.Witness) > 0 {
		s.locateAnswer()
		return s
	}
	s.symptom, s.since, s.at = mishap, s.end, s.end
	if slices.ContainsFunc(q.run.Events, func(e history.Event) bool { return e.Type == leadership.SharedTermEvent && e.Time == s.end }) {
		// The logs were only compared at the end. Any node may have voted twice.
		s.at, s.nodes = cmp.Or(q.logged.repeated...).at, q.run.Nodes()
		s.since = s.at
		return s
	}
	event := xslices.Find(q.run.Events, func(e history.Event) bool {
		return (e.Type == history.Crash || e.Type == history.Logged) && e.Time == s.end
	})
	awaited := xslices.Find(q.run.Events, func(e history.Event) bool { return e.Type == history.Unserved && e.Time == s.end })
	if node := cmp.Or(v.Node, cmp.Or(event.Nodes...)); node != "" { // The results of earlier releases name no node.
		s.nodes = []string{node}
	} else if lapse, found := q.lapseAt(s.end, v.Key, awaited.Nodes); found {
		s.symptom, s.since, s.at, s.nodes = outage, lapse.served, lapse.failed, lapse.nodes
	} else if len(awaited.Nodes) > 0 {
		s.locateAbsence(awaited.Nodes)
	}
	return s
}

// locateAbsence is for nodes that did not come up, although no request shows since when. It takes their last start for that time.
func (s *scene) locateAbsence(nodes []string) {
	s.nodes = nodes
	if last := s.lastEnd(); last.Heal != nil {
		s.since, s.at = last.Heal.Time, last.Heal.Time
	}
}

// locateAnswer takes the last answer of the witness for the wrong one, and the last update before it for the one that was
// missed. If there is none, an earlier answer contradicts the last.
func (s *scene) locateAnswer() {
	witness := s.violation.Witness
	last := len(witness) - 1
	for last > 0 && (witness[last].Outcome == history.Info || s.classOf(&witness[last]) == opclass.Auxiliary) { // such as a late release
		last--
	}
	if last == 0 {
		last = len(witness) - 1
	}
	earlier := witness[:last]
	s.answer = momentary(witness[last])
	if updates := xslices.Filter(earlier, func(o history.Operation) bool { return !s.isRead(&o) }); len(updates) > 0 {
		earlier = updates
	}
	if failed, found := failedUpdate(s.run, s.violation); found {
		s.update, s.hasUpdate = failed, true
	} else if len(earlier) > 0 {
		s.update, s.hasUpdate = momentary(earlier[len(earlier)-1]), true
	}
	s.since = s.answer.Invoke
	if s.hasUpdate {
		s.since = s.update.Invoke
	}
	if other := witness[max(last-1, 0)]; s.shows(s.answer) && s.isRead(&other) && other.Invoke > s.update.Complete && !s.shows(other) {
		s.answer = other // Two replicas differ, and this one lacks the update.
	}
	s.nodes = s.involved(s.answer)
	s.narrow()
	s.at = s.answer.Complete
}

// momentary ends an operation of unknown outcome when it begins.
func momentary(o history.Operation) history.Operation {
	if o.Outcome == history.Info {
		o.Complete = o.Invoke
	}
	return o
}

// narrow moves the scene to the first read with the wrong answer, and to the last one before it in which the same nodes
// still had the update.
func (s *scene) narrow() {
	if !s.isRead(&s.answer) {
		return
	}
	var reads []history.Operation
	for o := range s.run.History.Each() {
		s.isSum = s.isSum || o.Key == s.answer.Key && (o.Kind == history.Increment || o.Kind == history.Transfer)
		if o.Kind == s.answer.Kind && o.Key == s.answer.Key && o.Outcome == history.OK && o.Invoke < s.answer.Invoke {
			reads = append(reads, *o)
		}
	}
	if s.isSum || !s.hasUpdate { // Any earlier update may be the one that went wrong.
		s.since = s.lastAlike(s.answer, reads).Invoke
		if s.hasUpdate && s.isRead(&s.update) { // Either of two sums may be the wrong one.
			s.since = min(s.since, s.lastAlike(s.update, reads).Invoke)
			s.nodes = xslices.Distinct(append(s.nodes, s.involved(s.update)...))
		}
		return
	}
	if s.update.Outcome != history.OK {
		return
	}
	reads = xslices.Filter(reads, func(o history.Operation) bool { return o.Invoke > s.update.Complete })
	if first := slices.IndexFunc(reads, func(o history.Operation) bool { return o.Output.Equal(s.answer.Output) }); first >= 0 {
		s.answer, reads = reads[first], reads[:first]
		s.nodes = s.involved(s.answer)
	}
	s.since = max(s.since, s.lastAlike(s.answer, xslices.Filter(reads, s.shows)).Invoke)
}

// shows reports whether a read has returned the update's value.
func (s *scene) shows(read history.Operation) bool {
	return s.update.Input.Len() > 0 && s.isRead(&read) && slices.Contains(read.Output.Ints(), lastOf(s.update.Input))
}

// lastAlike returns the last of some reads that had ended before an answer and involved the same nodes, or a zero one.
func (s *scene) lastAlike(answer history.Operation, reads []history.Operation) history.Operation {
	nodes := s.involved(answer)
	for _, o := range slices.Backward(reads) {
		if o.Complete < answer.Invoke && slices.Equal(s.involved(o), nodes) {
			return o
		}
	}
	return history.Operation{}
}

// involved returns the node that has handled an operation, and those that it may have relied on: the leader at that time,
// and the nodes behind it.
func (s *scene) involved(o history.Operation) []string {
	leader := s.leaders.at(o.Complete).leader
	nodes := []string{o.Server(), leader}
	if !slices.Contains(s.backends, leader) { // Otherwise the others are its followers.
		nodes = append(nodes, s.backends...)
	}
	return xslices.Filter(xslices.Distinct(nodes), func(node string) bool { return node != "" })
}

func (q *Inquiry) isRead(o *history.Operation) bool { return q.classOf(o) == opclass.Reads }

func (q *Inquiry) classOf(o *history.Operation) opclass.Class {
	request, sent := opclass.RequestOf(o, q.run.Manifest.Kinds, q.run.Manifest.Timeout)
	if !sent {
		return opclass.Auxiliary
	}
	return request.Class
}

func lastOf(value history.Value) int64 { return value.At(value.Len() - 1) }

// failedUpdate returns the failed update whose value a phantom read has returned. No witness has a failed operation.
func failedUpdate(run *history.Run, v anomaly.Violation) (update history.Operation, found bool) {
	if v.Anomaly != anomaly.PhantomRead || len(v.Witness) != 1 {
		return update, false
	}
	read := v.Witness[0]
	values := v.Elements
	if len(values) == 0 {
		values = read.Output.Ints()
	}
	for o := range run.History.Each() {
		failedBefore := o.Outcome == history.Fail && o.Key == read.Key && o.Invoke <= read.Complete
		if failedBefore && o.Input.Len() > 0 && slices.Contains(values, lastOf(o.Input)) {
			return *o, true
		}
	}
	return update, false
}

// finalRestart returns when all nodes were restarted after the final reads, if the violation has only shown after that.
// That restart takes place only if those reads have found nothing amiss.
func (s *scene) finalRestart() (at time.Duration, found bool) {
	restart := xslices.Find(s.run.Events, func(e history.Event) bool { return e.Type == history.Restart })
	at = restart.Time - restart.Took
	return at, restart.Took > 0 && at <= s.at
}

// Harmed returns the time by which the harm that a violation shows was done.
func (q *Inquiry) Harmed(v anomaly.Violation) time.Duration {
	s := q.sceneOf(v)
	if restart, restarted := s.finalRestart(); restarted && s.symptom == wrongAnswer {
		return restart
	}
	return s.at
}

// RestartText describes the restart that follows the final reads.
func RestartText(run *history.Run, at time.Duration) string {
	nodes := "all nodes" + topology.Of(run.Manifest).ExceptDependencies(run.Nodes())
	what := "kill"
	if slices.ContainsFunc(run.Events, func(e history.Event) bool { return e.Type == history.Restart && e.Mode != "" }) {
		what = "power loss"
	}
	return what + " and restart of " + nodes + " after the load, at " + incident.Seconds(at)
}
