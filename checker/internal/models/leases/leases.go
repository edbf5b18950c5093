// Package leases checks the histories of the lease workload, in which each key is granted once.
//
// A system starts a TTL at some moment during a grant or a renewal. The key is therefore safe until a TTL after that
// call was invoked, provided that each renewal was acknowledged before the previous deadline. A later one may race
// with the expiry, and promises nothing. But one that is acknowledged shows that the lease was alive after it began, as a
// read of the key does.
package leases

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"sort"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A key may expire early by one part in tolerance of its TTL, because no two clocks run at the same rate.
const tolerance = 50

// A lease is the history of one key.
type lease struct {
	run            *history.Run
	firstFault     time.Duration // history.Never if there is none
	namespace, key string
	grant          *history.Operation
	value          int64
	ttl            time.Duration
	renewals       []*history.Operation // that did not fail
	// present and absent are the reads, and the refused renewals, that showed the key to be there or gone.
	present, absent []*history.Operation
	values          []int64 // of present
}

// Decide checks every lease. Gaps say what a trial did not get to see.
func Decide(ctx context.Context, run *history.Run, budget court.Budget) (answer *model.Answer, gaps []string) {
	answer = model.NewAnswer()
	leases, err := parse(run)
	if err != nil {
		answer.Left(court.Reason(err.Error()), "the history", len(run.History.Operations), budget)
		return answer, nil
	}
	renewed, expired := false, false
	for _, name := range slices.Sorted(maps.Keys(leases)) {
		if ctx.Err() != nil {
			answer.Left(ctx.Err(), "the history", len(run.History.Operations), budget)
			break
		}
		l := leases[name]
		// A system may refuse a renewal before it has removed the key, so only a read shows that this is gone.
		reads := xslices.Filter(l.absent, func(o *history.Operation) bool { return o.Kind == kv.Get })
		violations := slices.Concat(l.phantom(), l.about(l.absent, l.early), l.about(reads, l.returned), l.revived(), l.late())
		first := history.Never
		for _, v := range violations {
			first = min(first, v.At())
		}
		answer.Keys++
		answer.Told(violations, first)
		renewed = renewed || slices.ContainsFunc(l.renewals, isAcknowledged)
		expired = expired || l.firstAbsence(l.absent) != nil
	}
	answer.Decided(model.Polynomial, "each lease's deadlines were compared with its reads", "")
	if run.IsTrial() && !run.Manifest.Replayed && (!renewed || !expired) {
		gaps = append(gaps, "A trial must renew a lease and see one expire, and this one did not. Run longer, or check the client errors.")
	}
	return answer, gaps
}

func parse(run *history.Run) (map[string]*lease, error) {
	leases := map[string]*lease{}
	firstFault := history.Never
	if i := slices.IndexFunc(run.Events, func(e history.Event) bool { return e.Type == history.Inject }); i >= 0 {
		firstFault = run.Events[i].Time
	}
	operations := model.Pointers(run.History.Operations)
	slices.SortStableFunc(operations, history.ByInvocation)
	for _, o := range operations {
		request, err := kvop.ParseRequest(o)
		var reply kvop.Reply
		if err == nil && o.Outcome == history.OK {
			reply, err = kvop.ParseReply(&request, o.Output)
		}
		l := leases[o.Key+request.Key]
		if l == nil {
			l = &lease{run: run, firstFault: firstFault, namespace: o.Key, key: request.Key}
			leases[o.Key+request.Key] = l
		}
		if err == nil {
			err = l.add(o, request, reply)
		}
		if err != nil {
			return nil, fmt.Errorf("p%d's %s at %s cannot be checked: %w", o.Process, o.Kind, timespan.InSeconds(o.Invoke), err)
		}
	}
	return leases, nil
}

func (l *lease) add(o *history.Operation, request kvop.Request, reply kvop.Reply) error {
	switch {
	case o.Kind != kv.Grant && o.Kind != kv.Renew && o.Kind != kv.Get:
		return fmt.Errorf("the lease model knows only %s, %s and %s", kv.Grant, kv.Renew, kv.Get)
	case o.Kind == kv.Renew && o.Outcome == history.Fail && o.Answered(), o.Kind == kv.Get && o.Outcome == history.OK && len(reply.Entries) == 0:
		l.absent = append(l.absent, o)
	case o.Outcome == history.Fail:
	case o.Kind == kv.Renew:
		l.renewals = append(l.renewals, o)
	case o.Kind == kv.Grant && l.grant != nil:
		return fmt.Errorf("%s is granted twice, but each lease needs its own key", l.key)
	case o.Kind == kv.Grant:
		l.grant, l.value, l.ttl = o, request.Value, request.TTL
		if reply.TTL > 0 {
			l.ttl = reply.TTL
		}
	case o.Outcome == history.OK:
		l.present, l.values = append(l.present, o), append(l.values, reply.Entries[0].Value)
	}
	return nil
}

func (l *lease) violation(name anomaly.Name, text string, witness ...*history.Operation) []anomaly.Violation {
	witness = xslices.DistinctPointers(witness...)
	slices.SortStableFunc(witness, history.ByInvocation)
	faults := sentence.Faults(l.run, sentence.SpanOf(witness...), sentence.Nodes(witness...)...)
	return []anomaly.Violation{{
		Anomaly: name, Key: l.namespace, Witness: xslices.Map(witness, func(o *history.Operation) history.Operation { return *o }),
		Sentence: text + faults + ".", Circumstances: faults,
	}}
}

// found returns a clause such as "p3 found l1 gone through n2 at 4.000 s".
func (l *lease) found(o *history.Operation, state string) string {
	return fmt.Sprintf("p%d found %s %s%s at %s", o.Process, l.key, state, sentence.Through(o), timespan.InSeconds(o.Complete))
}

func (l *lease) phantom() []anomaly.Violation {
	for i, read := range l.present {
		if l.grant == nil || l.values[i] != l.value || read.Complete < l.grant.Invoke {
			return l.violation(anomaly.PhantomRead, l.found(read, fmt.Sprint("with the value ", l.values[i]))+", which no client had granted", read, l.grant)
		}
	}
	return nil
}

// created returns the first operation to complete that shows that the key had been granted.
func (l *lease) created() *history.Operation {
	shown := l.present
	if l.grant != nil && l.grant.Outcome == history.OK {
		shown = append([]*history.Operation{l.grant}, shown...)
	}
	if l.grant == nil || len(shown) == 0 {
		return nil
	}
	return slices.MinFunc(shown, model.ByCompletion)
}

// firstAbsence returns the first of some operations to complete that shows that the key has expired.
func (l *lease) firstAbsence(absent []*history.Operation) *history.Operation {
	created := l.created()
	later := xslices.Filter(absent, func(o *history.Operation) bool { return created != nil && o.Invoke > created.Complete })
	if len(later) == 0 {
		return nil
	}
	return slices.MinFunc(later, model.ByCompletion)
}

// staleness returns the function that reports whether a replica that had not yet received the grant may have found the key absent. It has
// received it if its node had shown the key and never does again. After a fault that proves nothing, because the node
// may have restarted, or may pass requests on to another one.
func (l *lease) staleness() func(absent *history.Operation) bool {
	firstShown, lastShown := map[string]time.Duration{}, time.Duration(math.MinInt64)
	for _, o := range l.present {
		if first, found := firstShown[o.Node]; !found || o.Complete < first {
			firstShown[o.Node] = o.Complete
		}
		lastShown = max(lastShown, o.Complete)
	}
	return func(absent *history.Operation) bool {
		first, found := firstShown[absent.Node]
		hadShown := absent.Node != "" && found && first < absent.Invoke
		hasReceived := hadShown && lastShown <= absent.Invoke && absent.Complete < l.firstFault
		return absent.Kind == kv.Get && !hasReceived
	}
}

// about runs a check on some of the operations that found the key absent. If the claim allows stale reads, a violation
// that those explain is named so, and hides no other.
func (l *lease) about(absent []*history.Operation, check func(gone *history.Operation) []anomaly.Violation) []anomaly.Violation {
	found := check(l.firstAbsence(absent))
	if len(found) == 0 || policy.Of(l.run.Manifest.Claim).Either(found[0].Anomaly, anomaly.StaleRead) != anomaly.StaleRead {
		return found
	}
	if certain := check(l.firstAbsence(slices.DeleteFunc(slices.Clone(absent), l.staleness()))); len(certain) > 0 {
		return certain
	}
	found[0].Anomaly = anomaly.StaleRead
	return found
}

func (l *lease) early(gone *history.Operation) []anomaly.Violation {
	if gone == nil || l.grant.Outcome != history.OK { // its TTL is unknown
		return nil
	}
	life, chain := l.ttl-l.ttl/tolerance, []*history.Operation{l.grant}
	// The witness needs only the last renewal that was in time for each deadline.
	for last := l.grant; gone.Complete >= last.Invoke+life; chain = append(chain, last) {
		previous := last
		later := sort.Search(len(l.renewals), func(i int) bool { return l.renewals[i].Invoke > previous.Invoke })
		for _, o := range l.renewals[later:] {
			if o.Invoke >= previous.Invoke+life {
				break
			}
			if o.Outcome == history.OK && o.Invoke > last.Invoke && o.Complete < previous.Invoke+life {
				last = o
			}
		}
		if last == previous {
			return nil
		}
	}
	last := chain[len(chain)-1]
	text := fmt.Sprintf("%s, although its %s at %s was acknowledged in time, and the TTL is %v", l.found(gone, "gone"),
		map[history.Kind]string{kv.Grant: "grant", kv.Renew: "renewal"}[last.Kind], timespan.InSeconds(last.Invoke), l.ttl)
	return l.violation(anomaly.EarlyExpiry, text, append(chain, l.created(), gone)...)
}

// alive returns the first operation after a moment that read the key or renewed the lease, with a clause that says so.
func (l *lease) alive(after time.Duration) (*history.Operation, string) {
	later := func(o *history.Operation) bool { return isAcknowledged(o) && o.Invoke > after }
	read, renewal := xslices.Find(l.present, later), xslices.Find(l.renewals, later)
	switch {
	case read != nil && (renewal == nil || read.Invoke < renewal.Invoke):
		return read, l.found(read, "there")
	case renewal != nil:
		return renewal, fmt.Sprintf("p%d renewed %s%s at %s", renewal.Process, l.key, sentence.Through(renewal), timespan.InSeconds(renewal.Invoke))
	}
	return nil, ""
}

func isAcknowledged(o *history.Operation) bool { return o.Outcome == history.OK }

// returned reports a key that is read or renewed after it was read as absent.
func (l *lease) returned(gone *history.Operation) []anomaly.Violation {
	if gone == nil {
		return nil
	}
	back, clause := l.alive(gone.Complete)
	if back == nil {
		return nil
	}
	return l.violation(anomaly.Resurrected, l.found(gone, "gone")+", and then "+clause, l.grant, l.created(), gone, back)
}

// revived reports a lease that is renewed after a renewal was refused. A fault excuses that, because
// a new leader may extend a lease that the old one had not yet removed.
func (l *lease) revived() []anomaly.Violation {
	refused := l.firstAbsence(xslices.Filter(l.absent, func(o *history.Operation) bool { return o.Kind == kv.Renew }))
	if refused == nil {
		return nil
	}
	renewal := xslices.Find(l.renewals, func(o *history.Operation) bool { return isAcknowledged(o) && o.Invoke > refused.Complete })
	if renewal == nil || renewal.Complete >= l.firstFault {
		return nil
	}
	text := fmt.Sprintf("%s, and then p%d renewed it%s at %s", l.found(refused, "expired"), renewal.Process, sentence.Through(renewal), timespan.InSeconds(renewal.Invoke))
	return l.violation(anomaly.Resurrected, text, l.grant, l.created(), refused, renewal)
}

// late reports a key that outlives its last renewal, even if it is then renewed again. A fault may restart the TTL, as
// a new leader of etcd does.
func (l *lease) late() []anomaly.Violation {
	last := l.created()
	if last == nil {
		return nil
	}
	if l.grant.Outcome == history.OK {
		last = l.grant
	}
	since := last.Complete
	if healed := l.run.Healed(); healed != history.Never {
		since = max(since, healed)
	}
	for _, o := range l.renewals {
		if o.Invoke <= since+kvop.ExpiryTime(l.ttl) && o.Complete > last.Complete {
			last, since = o, max(since, o.Complete)
		}
	}
	overdue, clause := l.alive(since + kvop.ExpiryTime(l.ttl))
	if overdue == nil {
		return nil
	}
	text := fmt.Sprintf("%s, %s after the previous renewal and the last fault, although the TTL is %v", clause, timespan.InSeconds(overdue.Invoke-since), l.ttl)
	return l.violation(anomaly.NoExpiry, text, l.grant, last, overdue)
}
