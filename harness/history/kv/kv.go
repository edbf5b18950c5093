// Package kv has the requests and results of the kv, watch and lease workloads. Their client interfaces are in
// package workloads.
//
// # Revisions
//
// A revision is the position of an update in one order of all updates of the store, as in etcd. Revisions are
// positive and may have gaps. All changes of one transaction have the same revision. A client leaves a revision 0
// if its system does not report it, or only counts the versions of each key.
package kv

import (
	"context"
	"errors"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// The kinds of operations. docs/reference/formats.md describes their inputs and outputs.
const (
	Get      history.Kind = "get"
	Range    history.Kind = "range"
	Put      history.Kind = "put"
	Delete   history.Kind = "del"
	Transact history.Kind = "kv-txn"
	Compact  history.Kind = "compact"
	Watch    history.Kind = "watch"
	Events   history.Kind = "watch-events"
	Grant    history.Kind = "grant"
	Renew    history.Kind = "renew"
)

// An Entry is a key with its value or, as an event, a change of the key.
type Entry struct {
	Key   string
	Value int64
	// Revision is that of the update that gave the key this value.
	Revision int64
	// Deleted is set in the event of a delete, which has no value.
	Deleted bool
}

// A Query selects one key, or all keys with a prefix.
type Query struct {
	Key    string
	Prefix bool
	// Revision, if not 0, is the past revision to read at, or the first revision that a watch delivers.
	Revision int64
	// Limit, if not 0, restricts a read to that many entries with the smallest keys.
	Limit int
	// CountOnly asks for a read's Count without its entries.
	CountOnly bool
}

// A Result is the answer to a read, an update or a transaction.
type Result struct {
	// Revision is the store's revision after the operation: that of the update if it changed anything, and
	// otherwise the one at which the store was read. It is the current one even for a read at a past revision.
	// The results of a transaction's steps need none.
	Revision int64
	Entries  []Entry
	// Count is the number of keys that a read matched, regardless of its limit, or that a delete removed.
	// It is Uncounted if the system does not say. A read that returns entries may leave it 0.
	Count int
	// Succeeded reports whether a transaction's conditions held. Steps has a result for each step that it ran.
	Succeeded bool
	Steps     []Result
}

// Uncounted is the Count of a result that has none.
const Uncounted = -1

// ErrCompacted is the error for a revision that compaction has removed. The request must have had no effect.
var ErrCompacted = errors.New("the revision has been compacted")

// A Txn runs the steps of Then if all its conditions hold, and otherwise those of Else, atomically and in order.
// A list of steps updates no key twice.
type Txn struct {
	If         []Condition
	Then, Else []Step
}

// A Step is a Get, Range, Put or Delete within a transaction. An update uses only the Key of its Query.
type Step struct {
	Kind history.Kind
	Query
	Value int64
}

// A Condition compares a key's value or revision with Operand, or tests that the key is absent.
type Condition struct {
	Key     string
	Test    Test
	Operand int64
}

// A Test is what a Condition compares. The first two are false if the key is absent.
type Test int

// The tests of conditions.
const (
	HasValue Test = iota
	HasRevision
	IsAbsent
)

// A Batch is one message of a watch. It has either events, or Progress, or Compacted.
type Batch struct {
	Events []Entry
	// Progress promises that all events up to this revision have been delivered.
	Progress int64
	// Compacted ends the watch because events that it needs are gone. It is the first revision that can be watched.
	Compacted int64
}

// A Stream is an open watch. If it also has the method
//
//	RequestProgress(context.Context) error
//
// the workload sometimes calls that to ask for a batch with Progress.
type Stream interface {
	// Next waits for the next batch. If ctx ends first, it returns ctx's error, and the stream must remain usable
	// and lose nothing. Any other error ends the watch, and the workload resumes it. So that a slow watcher is
	// slow for the server too, read from the connection only when Next is called.
	Next(ctx context.Context) (Batch, error)
	Close() error
}

// A Lease is a key that expires unless it is renewed.
type Lease struct {
	Key   string
	Value int64
	// TTL is how long the key lives after each grant or renewal.
	TTL time.Duration
	// ID is for the client's own use.
	ID int64
}
