package service

import (
	"cmp"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
)

// An entry describes the requests of one scope. Its times are those of invocations, and zero means never.
type entry struct {
	requests, answers, refusals int
	served, declined, idle      time.Duration
	server                      string
	failures                    []time.Duration // after served, sorted
	last, refusal               Failure
	steadiness                  steadiness // of a group at a node, or of a quick load

	// These compare the failures with the requests around them; see Ledger.around.
	aroundServed              time.Duration // at the last failure
	aroundFailed, aroundAsked int           // their answers by the last failure, and by the last request
	isolated                  int           // failures since served that were separated by such service
}

// noRequests is the entry of a scope without any. It is never changed.
var noRequests entry

// note adds a request that was served or has failed.
func (e *entry) note(o *history.Operation, reply opclass.Reply, served bool, around *entry) {
	at, _ := slices.BinarySearch(e.failures, o.Invoke+1) // Requests may complete out of order.
	if served {
		e.answers++
		e.served = max(e.served, o.Invoke)
		e.server = o.Server()
		e.failures = e.failures[at:]
		e.isolated = 0
		return
	}
	failure := Failure{Span{o.Invoke, o.Complete}, reply, cmp.Or(o.Error, e.last.Error)}
	if reply == opclass.Refused {
		e.refusals++
		e.refusal = failure
	}
	if o.Invoke < e.served { // A later request has been served.
		return
	}
	if isLatest := at == len(e.failures); isLatest {
		othersServedBetween := at > 0 && max(around.served, around.idle) > e.last.From
		if othersServedBetween {
			e.isolated++
		}
		e.last = failure
		e.aroundServed = e.worked(around)
		e.aroundFailed = around.answers
	}
	e.failures = slices.Insert(e.failures, at, o.Invoke)
}

// decline adds a request that got a proper refusal.
func (e *entry) decline(o *history.Operation) {
	e.declined = max(e.declined, o.Invoke)
	e.answers++
}

// answered returns when a request was last served or properly refused.
func (e *entry) answered() time.Duration { return max(e.served, e.declined) }

// worked returns when the node last showed that it was working, other than by serving the scope.
func (e *entry) worked(around *entry) time.Duration { return max(around.answered(), e.idle) }

func (e *entry) status(since time.Duration) Status {
	since = max(since, 1) // A time of zero means never.
	earlier, _ := slices.BinarySearch(e.failures, since)
	s := Status{
		Issued:       e.served > 0 || len(e.failures) > 0,
		ServedBefore: e.answers > 0,
		Declined:     e.declined >= since,
		LastServed:   e.served,
		Failures:     len(e.failures) - earlier,
		Last:         e.last,
		Refusal:      e.refusal,
		Server:       e.server,
	}
	if e.served >= since {
		s.State = Served
	} else if s.Failures > 0 {
		s.State = NotServed
	}
	return s
}
