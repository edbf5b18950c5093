package keylife

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// lateAfter is the time in transit from which the arrival of a message has a row of its own.
const lateAfter = 50 * time.Millisecond

// A delivery is the way of one match to one host.
type delivery struct {
	to                     string
	step                   *step
	wanted                 bool // the step belongs in the table, even if only its arrival is shown
	arrived, late, missing bool
	refusal                string // the label of a reply that reports an error
}

func (s *story) send(n *node, e *Event) {
	for _, m := range e.matches {
		at := s.add(e, sent, m)
		at.place = labelOf(m.record)
		if call := s.query.callAt(e); call != nil && s.belongs(m, call) {
			at.call = call
		}
		d := &delivery{to: e.Name, step: at, wanted: s.query.follows(m.Item) || at.call != nil || s.mayBeTombstone(m)}
		if reply := m.record.reply; reply != nil && isRefusal(reply.first().Text) {
			d.refusal = reply.first().Text
		}
		at.deliveries = []*delivery{d}
		s.deliveries[e] = append(s.deliveries[e], d)
		at.minor = at.call == nil && (e.Name == cluster.Clients || m.Value == noValue)
		at.hidden = !d.wanted || e.Node == cluster.Clients
		if at.hidden {
			continue
		}
		newest := n.newestShown[m.Key]
		if m.final && s.writes.older(m.Item, newest) && e.Time > s.writes.times[newest].To && cmp.Or(n.regressed[m.Item], e.Time) == e.Time {
			n.regressed[m.Item] = e.Time
			s.regress(n, at, newest)
		}
		s.show(n, m.Item)
	}
}

// belongs reports whether a match seems to be part of a read or a delete of the witness.
func (s *story) belongs(m *match, call *Call) bool {
	request := m.record.request
	switch {
	case call.Writes || m.record.medium == withClient:
		return false
	case call.Deletes:
		return request == nil && m.Value == noValue
	case request == nil:
		return s.query.follows(m.Item)
	}
	return request.first().Node == call.Node && request.first().Time >= call.Span.From && !request.readable && (m.final || m.Value == noValue)
}

// mayBeTombstone reports whether a node passes on a key without a value, after a delete.
func (s *story) mayBeTombstone(m *match) bool {
	return m.Value == noValue && m.record.medium == betweenNodes && m.key.to > 0 && s.deleted(m.Item, m.record.first().Time)
}

// witnessDeleted reports whether a delete of the witness had begun at a time. Only its tombstone must stay on the disks.
func (s *story) witnessDeleted(at time.Duration) bool {
	return slices.ContainsFunc(s.query.Calls, func(call Call) bool { return call.Deletes && call.Span.From <= at })
}

func (s *story) receive(n *node, e *Event) {
	deliveries := s.deliveries[e.Message]
	if len(deliveries) == 0 || n.stop != nil {
		return
	}
	s.arrived[e.Message] += e.Size
	for _, d := range deliveries {
		m := d.step.match
		if d.arrived || s.arrived[e.Message] < int64(m.needs) {
			continue
		}
		d.arrived = true
		if e.Node == cluster.Clients {
			continue
		}
		d.late = e.Time-d.step.time > lateAfter
		at := s.add(e, received, m)
		at.place, at.peer, at.minor = d.step.place, e.Message.Node, d.step.minor
		at.hidden = !d.wanted || !d.late && at.peer != cluster.Clients
		n.sources[m.Item] = d.step
		if d.late {
			at.remark("sent at " + seconds(d.step.time))
		}
		if d.late || at.peer == cluster.Clients {
			n.sources[m.Item] = at
		}
	}
}

// labelOf describes a message, and the request of a reply.
func labelOf(r *record) string {
	label := func(r *record) string {
		text, _, _ := strings.Cut(strings.TrimPrefix(r.first().Text, "HTTP "), "?")
		return text
	}
	if r.request == nil || label(r.request) == "" || strings.HasPrefix(label(r), label(r.request)) {
		return label(r)
	}
	return strings.TrimSpace(label(r) + " in reply to " + label(r.request))
}

func isRefusal(label string) bool {
	return strings.HasPrefix(label, "HTTP 4") || strings.HasPrefix(label, "HTTP 5") || strings.HasPrefix(label, "Redis -")
}
