// Package kvop converts the operations of the kv, watch and lease workloads to and from the values of a history.
package kvop

import (
	"errors"
	"iter"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
)

// A Request is the input of an operation. Its keys are relative to the operation's Key.
type Request struct {
	kv.Step
	Txn      *kv.Txn
	TTL      time.Duration // of a grant or a renewal
	Lease    int64         // a lease's ID, which only clients see
	Wait     time.Duration // how long a poll may wait for events, which only clients see
	Progress bool          // a poll asks for a progress notification
}

// A Reply is the output of an operation.
type Reply struct {
	kv.Result
	TTL   time.Duration // that was granted
	Lease int64
}

// A Poll is the output of an Events operation.
type Poll struct {
	Batches []kv.Batch
	Ended   string // why the stream has ended after the batches, if it has
}

// Kinds says what the operations mean to the harness.
var Kinds = history.Kinds{
	kv.Get:      {Object: "kv", Reads: true},
	kv.Range:    {Object: "kv", Reads: true},
	kv.Put:      {Object: "kv", Updates: true},
	kv.Delete:   {Object: "kv", Updates: true},
	kv.Transact: {Object: "kv", Updates: true},
	kv.Compact:  {Object: "kv"},
	kv.Watch:    {Object: "kv"},
	kv.Events:   {Object: "kv"},
	kv.Grant:    {Object: "kv", Updates: true},
	kv.Renew:    {Object: "kv", Updates: true},
}

// IsLocal reports whether operations of this kind complete without an answer from a node, so that they say nothing
// about its health or speed.
func IsLocal(kind history.Kind) bool { return kind == history.Use || kind == kv.Events }

// UnsupportedPrefix starts the error of an operation that the client does not implement.
const UnsupportedPrefix = "[unsupported] "

// IsUnsupported reports whether the client does not implement the operation.
func IsUnsupported(o *history.Operation) bool {
	return o.Outcome == history.Fail && strings.HasPrefix(o.Error, UnsupportedPrefix)
}

// Reason returns the error of an operation in the client's own words. A history has only the text of an error, in which
// [UnsupportedPrefix] and errors.ErrUnsupported surround those.
func Reason(o *history.Operation) string {
	wrapped := strings.TrimPrefix(o.Error, UnsupportedPrefix)
	return strings.TrimSuffix(wrapped, ": "+errors.ErrUnsupported.Error())
}

// Matches reports whether the query selects the key.
func Matches(q kv.Query, key string) bool {
	return key == q.Key || q.Prefix && strings.HasPrefix(key, q.Key)
}

// IsRead reports whether a step is a Get or a Range.
func IsRead(step kv.Step) bool { return step.Kind == kv.Get || step.Kind == kv.Range }

// Steps yields the request's own step, or those of both branches of its transaction.
func (r *Request) Steps() iter.Seq[*kv.Step] {
	return func(yield func(*kv.Step) bool) {
		if r.Txn == nil {
			yield(&r.Step)
			return
		}
		for _, branch := range [][]kv.Step{r.Txn.Then, r.Txn.Else} {
			for i := range branch {
				if !yield(&branch[i]) {
					return
				}
			}
		}
	}
}

// CatchUpTime is how long a watch may stay silent after the faults, once its node is known to have further changes.
const CatchUpTime = 10 * time.Second

// ExpiryTime returns how long a key may outlive its last renewal and the last fault. It allows for an election,
// after which a system may start the TTL again.
func ExpiryTime(ttl time.Duration) time.Duration { return 2*ttl + 20*time.Second }
