package checker

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/models/eventual"
	"github.com/rashomon-io/rashomon/checker/internal/models/locks"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/models/queues"
	"github.com/rashomon-io/rashomon/checker/internal/models/sets"
	"github.com/rashomon-io/rashomon/checker/internal/models/topics"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/modeltable"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// Named returns the model for a history that was imported under one of jepsen.Models, with the
// meaning that Jepsen or Maelstrom gives to that name. It returns false for other names and for
// "bank", which needs BankOf.
//
// "set" and "counter" are Set and Counter, except that the verdict is Unknown if no read follows
// or observes any acknowledged update of a key. "total-queue" is AtLeastOnceQueue.
func Named(name string) (Model, bool) {
	m, ok := map[string]Model{
		"register": Register, "versioned-register": VersionedRegister,
		"mutex": Mutex, "lock": Lock, "reentrant-lock": ReentrantLock,
		"set": readBack(Set, EventualSet), "g-set": EventualSet, "broadcast": EventualSet,
		"counter": readBack(Counter, EventualCounter), "g-counter": EventualCounter, "pn-counter": EventualCounter,
		"queue": Queue, "total-queue": AtLeastOnceQueue, "kafka": Kafka,
		"unique-ids": IDs, "transactions": Transactions,
	}[name]
	return m, ok
}

// Mutex is the model of locks that never expire, as in Knossos: acquires and releases must
// alternate, whichever process calls them. Operations that fail have no effect. Fencing tokens,
// if any, must increase. The verdict is exact. Use Lock for leases.
var Mutex = Model{
	name:    modeltable.Mutex.Name,
	kinds:   modeltable.Mutex.Operations,
	engines: []Engine{Polynomial},
	judge: func(ctx context.Context, run *history.Run, options Options, result *draft) {
		answer, lock := locks.DecideMutex(ctx, run, options.Budget.court())
		result.take(answer)
		result.Lock = lock
		allows := policy.Of(run.Manifest.Claim).OnlyExceptions().Allows
		for _, v := range result.Violations {
			if allows(v.Anomaly) && allows(anomaly.HeldTwice) != allows(anomaly.NotHeld) && v.Anomaly != anomaly.TokenWentBack {
				result.leave("The mutex check stops at the first violation of each lock, so the allowed anomaly may not be the only one.")
				break
			}
		}
	},
}

// AtLeastOnceQueue is the model of queues that may reorder and redeliver elements, like Jepsen's
// total-queue. Redeliveries are counted, and are violations only if the claim forbids "dequeued
// twice". The other violations are an element that is dequeued without having been enqueued, and
// an acknowledged element that is never dequeued, so a history must end by draining the queue. The
// verdict is Unknown if dequeues with unknown outcome may have removed all missing elements.
// Elements may repeat.
var AtLeastOnceQueue = Model{
	name:    modeltable.AtLeastOnceQueue.Name,
	promise: "at-least-once delivery",
	ignores: []anomaly.Name{anomaly.OutOfOrder},
	kinds:   modeltable.AtLeastOnceQueue.Operations,
	engines: []Engine{Polynomial},
	judge: func(ctx context.Context, run *history.Run, options Options, result *draft) {
		answer, queue := queues.DecideAtLeastOnce(ctx, run, options.Budget.court())
		result.take(answer)
		result.Queue = queue
	},
}

const eventualConsistency = "eventual consistency"

// EventualSet is the model of eventually consistent grow-only sets, such as Maelstrom's g-set and
// broadcast. Stale elements are counted and allowed. An element is known once its add is
// acknowledged or a read returns it.
//
//   - lost commit: the last read misses an element that was known before it was invoked, or a
//     process's last read in the final phase misses one that was known before that phase.
//   - phantom read: a read returns an element that no client had added.
var EventualSet = Model{
	name:    modeltable.EventualSet.Name,
	promise: eventualConsistency,
	ignores: []anomaly.Name{anomaly.StaleRead, anomaly.DirtyRead},
	kinds:   modeltable.EventualSet.Operations,
	engines: []Engine{Polynomial},
	judge: func(ctx context.Context, run *history.Run, options Options, result *draft) {
		answer, set := eventual.Sets(ctx, run, options.Budget.court())
		result.Notes = append(result.Notes, sets.Repeats(run, answer)...)
		result.take(answer)
		result.Set = set
	},
}

// EventualCounter is the model of eventually consistent counters, such as Maelstrom's g-counter
// and pn-counter. Every read in the final phase must return the sum of the acknowledged increments
// and any subset of those with unknown outcome. Other reads only have to lie between the sums of
// the negative and of the positive increments invoked so far. Without a final phase, the verdict
// is Valid only if the processes' last reads after the last increment are right.
var EventualCounter = Model{
	name:    modeltable.EventualCounter.Name,
	promise: eventualConsistency,
	ignores: []anomaly.Name{anomaly.StaleRead, anomaly.DirtyRead},
	kinds:   modeltable.EventualCounter.Operations,
	engines: []Engine{Polynomial},
	judge: func(ctx context.Context, run *history.Run, options Options, result *draft) {
		answer, counter := eventual.Counters(ctx, run, options.Budget.court())
		result.take(answer)
		result.Counter = counter
	},
}

// Kafka is the model of partitioned logs with producers and consumers (history.Send, Poll,
// SendPoll, Assign, Subscribe and Reconnect). Messages must be unique in each key. Offsets may be
// sparse, and polls may lag. The sends of one operation commit together, but may interleave with
// those of others (G0), as in Kafka.
//
//   - lost commit: an acknowledged message is never polled, although a later offset is.
//   - phantom read: a polled message had not been sent, or its send failed.
//   - G1c: transactions poll each other's messages in a cycle, or one polls its own.
//   - appended twice: one message has two offsets.
//   - offset reused: one offset has two messages.
//   - offset went back: a producer's later message has a smaller offset.
//   - poll skipped, poll went back: a consumer's next message is not the next in the log. Its
//     position is forgotten at an assign without the key, a subscribe, a reconnect, a rebalance
//     of the key, a poll with unknown outcome and a failed one that returned messages, and
//     between operations while it is subscribed. If any client subscribes, a consumer may also
//     return to the first message after an assign.
//
// The verdict is Unknown if other acknowledged messages are never polled, or if a poll with
// unknown outcome may have consumed the missing ones.
var Kafka = Model{
	name:    modeltable.Kafka.Name,
	promise: "ordered, durable logs",
	ignores: []anomaly.Name{anomaly.StaleRead, anomaly.Gap, anomaly.G0},
	kinds:   modeltable.Kafka.Operations,
	json:    true,
	engines: []Engine{Polynomial},
	judge: func(ctx context.Context, run *history.Run, options Options, result *draft) {
		answer, log := topics.Decide(ctx, run, options.Budget.court())
		result.take(answer)
		result.Log = log
		transactional := func(o history.Operation) bool {
			return o.Kind == history.SendPoll || o.Kind == history.Poll && o.Outcome != history.OK && !o.Output.IsNone()
		}
		if slices.ContainsFunc(run.History.Operations, transactional) {
			result.Notes = append(result.Notes, "Not checked, because Kafka does not promise them: that transactions' sends do not interleave (G0, and G1c through write order), and that an abort rewinds the consumer.")
		}
	},
}

// Promise returns what a valid history of the model shows, if that is less than linearizability.
// Otherwise it returns "".
func (m Model) Promise() string { return m.promise }

// overlooked returns a sentence for each forbidden anomaly that the model does not look for.
func (m Model) overlooked(claim policy.Policy) []string {
	return xslices.FilterMap(m.ignores, func(name anomaly.Name) (string, bool) {
		return fmt.Sprintf("The %s model does not look for %q, which is forbidden; choose a stricter model.", m, name), slices.Contains(claim.Forbidden(), name)
	})
}

// readBack extends a model of sets or counters for imported histories. It leaves keys unknown
// whose updates were never read, and names the relaxed model if that one accepts the history.
func readBack(strict, relaxed Model) Model {
	m := strict
	m.judge = func(ctx context.Context, run *history.Run, options Options, result *draft) {
		strict.judge(ctx, run, options, result)
		if keys := unread(run.History.Operations); len(keys) > 0 {
			result.leave(fmt.Sprintf("No successful read followed the acknowledged updates of %s, so they may or may not be lost; end the test with a read.",
				sentence.Teller{Run: run, Key: keys[0]}.Name(strict.kinds[0])))
		}
		if result.Verdict == Invalid && !policy.Of(run.Manifest.Claim).HasConsistency() && model.FinalBegins(run) != model.CutOff {
			other := newDraft()
			relaxed.decide(ctx, run, options, &other)
			if other.Verdict == Valid {
				result.Notes = append(result.Notes, fmt.Sprintf("The history is not linearizable, but its last reads are right; if the system promises only %s, use --model %s.", eventualConsistency, relaxed))
			}
		}
	}
	return m
}

// unread returns the keys with acknowledged updates of which no read followed or observed any.
func unread(operations []history.Operation) []string {
	first := map[string]time.Duration{}
	for i := range operations {
		if o := &operations[i]; o.Outcome == history.OK && (o.Kind == history.Add || o.Kind == history.Increment) {
			if at, ok := first[o.Key]; !ok || o.Complete < at {
				first[o.Key] = o.Complete
			}
		}
	}
	for i := range operations {
		o := &operations[i]
		observed := o.Output.Len() > 0 && (o.Kind == history.ReadAll || o.Output.At(0) != 0)
		if o.Outcome == history.OK && (o.Kind == history.Read || o.Kind == history.ReadAll) && (observed || o.Invoke >= first[o.Key]) {
			delete(first, o.Key)
		}
	}
	return slices.Sorted(maps.Keys(first))
}
