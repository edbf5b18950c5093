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
	"github.com/rashomon-io/rashomon/internal/record/kvop"
)

// Lease lets each worker grant a key with a TTL, renew it a few times and abandon it, with a [LeaseClient]. In
// between, workers read the keys of all. In the end, each waits for its own to expire. A *Lease serves one trial at
// a time.
type Lease struct {
	// TTL is what clients ask for; the default is 2 s. The check uses the TTL that the system has granted.
	TTL time.Duration

	known kvKnowledge
	mu    sync.Mutex
	keys  []string         // in the order of their grants
	own   map[int][]string // by worker
}

const (
	leaseNamespace = "lease."
	mostRenewals   = 8
	// renewalsPerTTL leaves a holder time for a second try.
	renewalsPerTTL = 3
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
	l.keys, l.own = nil, map[int][]string{}
	return harness.PerWorker(l.generator)(workers)
}

func (l *Lease) generator(worker harness.Worker) harness.Generator {
	var (
		value    = int64(worker.Index)
		held     string
		renewals int           // still to come
		due      time.Duration // the next renewal or grant
	)
	return harness.GeneratorFunc(func(turn *harness.Turn) (history.Operation, bool) {
		ttl, granted := l.grantedTTL(held)
		switch previous := turn.Previous; {
		case previous == nil || previous.Kind == kv.Get:
		case previous.Outcome == history.OK && previous.Kind == kv.Grant: // soon enough for a short warm-up to have renewals
			due = previous.Invoke + time.Duration(worker.Rand.Float64()*float64(ttl/renewalsPerTTL))
		case previous.Outcome == history.OK:
			due = previous.Invoke + ttl/renewalsPerTTL
		case previous.Answered() || !granted:
			if renewals, due = 0, turn.Now+ttl/20; previous.Kind == kv.Grant && previous.Outcome == history.Fail {
				l.forget(held)
			}
		default:
			due = turn.Now + ttl/20
		}
		if due > max(turn.At, turn.Now) {
			return kvRequest(kv.Get, l.someKey(worker.Rand, worker.Of), 0).Operation(leaseNamespace), true
		}
		if turn.At = due; renewals > 0 { // whatever the rate
			renewals--
			return kvRequest(kv.Renew, held, 0).Operation(leaseNamespace), true
		}
		value += int64(worker.Of)
		held, renewals = fmt.Sprint("l", value), worker.Rand.IntN(mostRenewals+1)
		l.mu.Lock()
		defer l.mu.Unlock()
		l.keys, l.own[worker.Index] = append(l.keys, held), append(l.own[worker.Index], held)
		return l.grant(held, value), true
	})
}

func (l *Lease) grant(key string, value int64) history.Operation {
	request := kvRequest(kv.Grant, key, value)
	request.TTL = l.ttl()
	return request.Operation(leaseNamespace)
}

// forget leaves a key to the final reads. Otherwise, the grants that fail during an outage would crowd out the keys
// that matter after it.
func (l *Lease) forget(key string) {
	l.mu.Lock()
	defer l.mu.Unlock()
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

// Final implements harness.Workload: the worker reads each of its keys until that is gone, or overdue.
func (l *Lease) Final(worker harness.Worker) harness.Generator {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.own == nil { // there was no trial, only Samples
		return harness.Each(l.Samples(1)[2:])
	}
	keys, began := l.own[worker.Index], time.Duration(0)
	return harness.GeneratorFunc(func(turn *harness.Turn) (history.Operation, bool) {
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
}

// Bind implements harness.Workload.
func (l *Lease) Bind(client harness.Client) (harness.Invoke, error) {
	return bindKV[LeaseClient](l.Name(), client, &l.known)
}

// Check implements harness.Workload.
func (*Lease) Check(ctx context.Context, run *history.Run, options checker.Options) checker.Result {
	return checker.Check(ctx, run, checker.Lease, options)
}
