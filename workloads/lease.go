package workloads

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
)

// Lease lets each worker grant a key with a TTL, renew it a few times and abandon it, with a [LeaseClient]. In
// between, workers read the keys of all, and try to renew some that they have found gone. In the end, each waits for
// its own to expire, and some renew a key that nobody has read. A *Lease serves one trial at a time.
type Lease struct {
	// TTL is what clients ask for; the default is 2 s. The check uses the TTL that the system has granted.
	TTL time.Duration

	known kvKnowledge
	mu    sync.Mutex
	keys  []string         // in the order of their grants
	own   map[int][]string // by worker
	// unread has a key of some workers that is in neither list. A system may notice an expiry only when it serves a read.
	unread map[int]string
}

const (
	leaseNamespace = "lease."
	mostRenewals   = 8
	// renewalsPerTTL leaves a holder time for a second try.
	renewalsPerTTL = 3
	// lateRenewalShare is the percentage of the reads of an expired key that a renewal follows.
	lateRenewalShare = 10
	// leaseFinalLimit keeps the late renewals within the harness's budget of one minute for the final operations.
	leaseFinalLimit = 55 * time.Second
)

// Name implements harness.Workload.
func (*Lease) Name() string { return checker.Lease.String() }

// Kinds implements harness.OwnKinds.
func (*Lease) Kinds() history.Kinds { return kvop.Kinds }

func (l *Lease) ttl() time.Duration { return max(cmp.Or(l.TTL, 2*time.Second), time.Millisecond) }

// grantedTTL returns the TTL of a key, and whether its grant was acknowledged.
func (l *Lease) grantedTTL(key string) (time.Duration, bool) {
	lease, granted := l.known.lease(key)
	return cmp.Or(lease.TTL, l.ttl()), granted
}

// Generators implements harness.Workload.
func (l *Lease) Generators(workers []harness.Worker) []harness.Generator {
	l.known.reset()
	l.keys, l.own, l.unread = nil, map[int][]string{}, map[int]string{}
	return harness.PerWorker(l.generator)(workers)
}

func (l *Lease) generator(worker harness.Worker) harness.Generator {
	var (
		value    = int64(worker.Index)
		held     string
		renewals int           // still to come
		due      time.Duration // the next renewal or grant
		other    string        // the key of the previous operation, unless that was a grant or a renewal of held
	)
	return harness.GeneratorFunc(func(turn *harness.Turn) (history.Operation, bool) {
		ttl, granted := l.grantedTTL(held)
		switch previous := turn.Previous; {
		case previous == nil || other != "":
		case previous.Outcome == history.OK && previous.Kind == kv.Grant: // soon enough for a short warm-up to have renewals
			due = previous.Invoke + time.Duration(worker.Rand.Float64()*float64(ttl/renewalsPerTTL))
		case previous.Outcome == history.OK:
			due = previous.Invoke + ttl/renewalsPerTTL
		case previous.Answered() || !granted:
			renewals, due = 0, turn.Now+ttl/20
			if previous.Kind == kv.Grant && previous.Outcome == history.Fail {
				l.forget(worker.Index, held)
			}
		default:
			due = turn.Now + ttl/20
		}
		if due > max(turn.At, turn.Now) {
			if _, known := l.grantedTTL(other); known && isGone(turn.Previous) && worker.Rand.IntN(100) < lateRenewalShare {
				turn.Elsewhere = worker.Rand.IntN(2) == 0
				return kvRequest(kv.Renew, other, 0).Operation(leaseNamespace), true
			}
			other = l.someKey(worker.Rand, worker.Of)
			return kvRequest(kv.Get, other, 0).Operation(leaseNamespace), true
		}
		other = ""
		turn.At = due
		if renewals > 0 { // whatever the rate
			renewals--
			return kvRequest(kv.Renew, held, 0).Operation(leaseNamespace), true
		}
		value += int64(worker.Of)
		held, renewals = fmt.Sprint("l", value), worker.Rand.IntN(mostRenewals+1)
		l.add(worker.Index, held)
		return l.grant(held, value), true
	})
}

// isGone reports whether an operation is a read that found no key.
func isGone(o *history.Operation) bool {
	reply, _ := kvop.ParseReply(&kvop.Request{}, o.Output) // the session has checked it
	return o.Kind == kv.Get && o.Outcome == history.OK && len(reply.Entries) == 0
}

func (l *Lease) add(worker int, key string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if worker%3 == 0 && l.unread[worker] == "" && len(l.keys) > 0 {
		l.unread[worker] = key
		return
	}
	l.keys, l.own[worker] = append(l.keys, key), append(l.own[worker], key)
}

func (l *Lease) grant(key string, value int64) history.Operation {
	request := kvRequest(kv.Grant, key, value)
	request.TTL = l.ttl()
	return request.Operation(leaseNamespace)
}

// forget leaves a key to the final reads. Otherwise, the grants that fail during an outage would crowd out the keys
// that matter after it.
func (l *Lease) forget(worker int, key string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.unread[worker] == key {
		l.unread[worker], l.own[worker] = "", append(l.own[worker], key)
	}
	if len(l.keys) > 1 {
		l.keys = slices.DeleteFunc(l.keys, func(other string) bool { return other == key })
	}
}

// someKey mostly returns a recent key, which is alive or about to expire. An old one might have come back.
func (l *Lease) someKey(random *rand.Rand, workers int) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	keys := l.keys
	if random.IntN(5) > 0 {
		keys = keys[max(len(keys)-3*workers, 0):]
	}
	return keys[random.IntN(len(keys))]
}

// Final implements harness.Workload: the worker reads each of its keys until that is gone, or overdue. It then renews
// its unread key after longer and longer pauses, until that is refused.
func (l *Lease) Final(worker harness.Worker) harness.Generator {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.own == nil { // there was no trial, only Samples
		return harness.Each(l.Samples(1)[2:])
	}
	keys, began := l.own[worker.Index], time.Duration(0)
	reads := harness.GeneratorFunc(func(turn *harness.Turn) (history.Operation, bool) {
		if began == 0 {
			began = turn.Now
		} else if len(keys) > 0 {
			ttl, _ := l.grantedTTL(keys[0])
			reply, _ := kvop.ParseReply(&kvop.Request{}, turn.Previous.Output) // the session has checked it
			if len(reply.Entries) > 0 && turn.Previous.Invoke <= began+kvop.ExpiryTime(ttl) {
				turn.At = turn.Now + 250*time.Millisecond
			} else {
				keys = keys[1:]
			}
		}
		if len(keys) == 0 {
			return history.Operation{}, false
		}
		return kvRequest(kv.Get, keys[0], 0).Operation(leaseNamespace), true
	})
	unread := l.unread[worker.Index]
	ttl, granted := l.grantedTTL(unread)
	if !granted {
		return reads
	}
	// A renewal that is acknowledged starts the TTL again, and only the last pause is long enough to be a violation.
	// The shorter ones spare most correct systems that wait.
	pauses, renewed := []time.Duration{0, 2 * ttl, kvop.ExpiryTime(ttl) + time.Second}, false
	renewals := harness.GeneratorFunc(func(turn *harness.Turn) (history.Operation, bool) {
		if len(pauses) == 0 || renewed && turn.Previous.Outcome != history.OK || turn.Now+pauses[0] > began+leaseFinalLimit {
			return history.Operation{}, false
		}
		turn.At, pauses, renewed = turn.Now+pauses[0], pauses[1:], true
		return kvRequest(kv.Renew, unread, 0).Operation(leaseNamespace), true
	})
	return harness.Then(reads, renewals, readKeys(leaseNamespace, []string{unread}))
}

// Bind implements harness.Workload.
func (l *Lease) Bind(client harness.Client) (harness.Invoke, error) {
	return bindKV[LeaseClient](l.Name(), client, &l.known)
}

// Check implements harness.Workload.
func (*Lease) Check(ctx context.Context, run *history.Run, options checker.Options) checker.Result {
	return checker.Check(ctx, run, checker.Lease, options)
}
