package kvop

import "github.com/rashomon-io/rashomon/harness/history/kv"

// Features is a set of the parts of the API that a system may lack.
type Features uint32

// The features.
const (
	Deletes Features = 1 << iota
	Ranges
	Limits
	Counts
	PastReads
	Compaction
	Transactions
	TxnReads
	TxnDeletes
	TxnManyKeys
	ValueConditions
	RevisionConditions
	AbsenceConditions
	KeyWatches
	PrefixWatches
	WatchesFromRevision
	ProgressRequests
	TxnElse
	TxnWithoutConditions
)

// Features returns those that the request needs.
func (r *Request) Features() (f Features) {
	add := func(used bool, feature Features) {
		if used {
			f |= feature
		}
	}
	for s := range r.Steps() {
		add(s.Kind == kv.Delete, Deletes)
		add(s.Kind == kv.Range && s.Prefix, Ranges)
		add(IsRead(*s) && s.Limit != 0, Limits)
		add(s.CountOnly, Counts)
		add(IsRead(*s) && s.Revision != 0, PastReads)
		add(s.Kind == kv.Compact, Compaction)
		add(s.Kind == kv.Watch && !s.Prefix, KeyWatches)
		add(s.Kind == kv.Watch && s.Prefix, PrefixWatches)
		add(s.Kind == kv.Watch && s.Revision != 0, WatchesFromRevision)
		if t := r.Txn; t != nil {
			add(IsRead(*s), TxnReads)
			add(s.Kind == kv.Delete, TxnDeletes)
			add(len(t.If) > 0 && s.Key != t.If[0].Key || len(t.Then) > 0 && s.Key != t.Then[0].Key, TxnManyKeys)
		}
	}
	add(r.Progress, ProgressRequests)
	if t := r.Txn; t != nil {
		f |= Transactions
		add(len(t.Else) > 0, TxnElse)
		add(len(t.If) == 0, TxnWithoutConditions)
		for _, c := range t.If {
			add(c.Test == kv.HasValue, ValueConditions)
			add(c.Test == kv.HasRevision, RevisionConditions)
			add(c.Test == kv.IsAbsent, AbsenceConditions)
			add(c.Key != t.If[0].Key, TxnManyKeys)
		}
	}
	return f
}
