package raft

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/targets/internal/consensus"
)

// keptChanges bounds the history. At twice as many changes, a keyspace compacts itself to this number.
const keptChanges = 1000

// A keyspace is the replicated state of the kv, watch and lease workloads. Snapshots contain it as JSON.
type keyspace struct {
	Revision  int64
	Compacted int64               // the first revision that can be read or watched
	Base      map[string]kv.Entry // the keys before that revision
	Changes   []kv.Entry          // from that revision on; only appended to, so snapshots may share them
	Current   map[string]kv.Entry
	Leases    map[string]keyLease

	bug Bug
	now func() time.Time // for leases
}

// newKeyspace makes no maps. Each draws a random seed, which would change the simulated runs of other workloads.
func newKeyspace(bug Bug, now func() time.Time) keyspace {
	return keyspace{Revision: 1, bug: bug, now: now}
}

func (k *keyspace) clone() keyspace {
	c := *k
	c.Base, c.Current, c.Leases = maps.Clone(k.Base), maps.Clone(k.Current), maps.Clone(k.Leases)
	return c
}

func (k *keyspace) isUnused() bool { return k.Revision == 1 && k.Compacted == 0 && len(k.Current) == 0 }

func (k *keyspace) hash() (sum uint64) {
	for key, e := range k.Current {
		sum += consensus.Fold(consensus.Fold(consensus.FoldText(6, key), uint64(e.Value)), uint64(e.Revision))
	}
	return sum
}

// execute runs a request. After an error, nothing has changed.
func (k *keyspace) execute(r kvop.Request) (reply kvop.Reply, err error) {
	if k.Current == nil && !kvop.IsRead(r.Step) { // reads hold only the read lock
		k.Base, k.Current, k.Leases = map[string]kv.Entry{}, map[string]kv.Entry{}, map[string]keyLease{}
	}
	steps := []kv.Step{r.Step}
	switch r.Kind {
	case kv.Compact:
		return reply, k.compact(r.Revision)
	case kv.Renew:
		return reply, k.renew(r.Key)
	case kv.Grant:
		steps[0].Kind = kv.Put
		defer k.grant(r.Key, r.TTL)
	case kv.Transact:
		steps, reply.Succeeded = r.Txn.Then, k.holds(r.Txn.If)
		if !reply.Succeeded {
			steps = r.Txn.Else
		}
	}
	for _, step := range steps {
		if err := k.reaches(step.Revision); err != nil {
			return reply, err
		}
	}
	reply.Steps, reply.Revision = k.run(steps)
	if r.Txn == nil {
		reply.Entries, reply.Count = reply.Steps[0].Entries, reply.Steps[0].Count
	}
	return reply, nil
}

func (k *keyspace) holds(conditions []kv.Condition) bool {
	return !slices.ContainsFunc(conditions, func(c kv.Condition) bool {
		e, found := k.Current[c.Key]
		return found == (c.Test == kv.IsAbsent) || c.Test == kv.HasValue && e.Value != c.Operand || c.Test == kv.HasRevision && e.Revision != c.Operand
	})
}

// reaches returns nil if the revision is 0 or within the history.
func (k *keyspace) reaches(revision int64) error {
	switch {
	case revision > k.Revision:
		return fmt.Errorf("revision %d is in the future", revision)
	case revision != 0 && revision < k.Compacted:
		return kv.ErrCompacted
	}
	return nil
}

// run executes steps as one transaction, and returns their results and its revision.
func (k *keyspace) run(steps []kv.Step) (results []kv.Result, revision int64) {
	results, revision = make([]kv.Result, len(steps)), k.Revision
	for i, step := range steps {
		if kvop.IsRead(step) {
			results[i] = k.read(step.Query)
		} else if _, found := k.Current[step.Key]; found || step.Kind == kv.Put {
			results[i].Count, revision = 1, k.Revision+1
			change := kv.Entry{Key: step.Key, Value: step.Value, Revision: revision, Deleted: step.Kind == kv.Delete}
			k.Changes = append(k.Changes, change)
			applyChanges(k.Current, change)
			delete(k.Leases, step.Key)
		}
	}
	if revision != k.Revision && (k.bug != freeDeletes || steps[0].Kind != kv.Delete) {
		k.Revision = revision
	}
	if n := len(k.Changes); n >= 2*keptChanges {
		_ = k.compact(k.Changes[n-keptChanges].Revision) // that revision is within the history
	}
	return results, revision
}

func applyChanges(entries map[string]kv.Entry, changes ...kv.Entry) {
	for _, change := range changes {
		entries[change.Key] = change
		if change.Deleted {
			delete(entries, change.Key)
		}
	}
}

// firstChange returns the index of the first change at the revision or later.
func (k *keyspace) firstChange(revision int64) int {
	i, _ := slices.BinarySearchFunc(k.Changes, revision, func(e kv.Entry, revision int64) int { return cmp.Compare(e.Revision, revision) })
	return i
}

func (k *keyspace) read(q kv.Query) (result kv.Result) {
	entries := k.Current
	if q.Revision != 0 {
		entries = maps.Clone(k.Base) // nil only if there are no changes
		applyChanges(entries, k.Changes[:k.firstChange(q.Revision+1)]...)
	}
	for key, e := range entries {
		if kvop.Matches(q, key) && (k.bug != lazyExpiry || !k.isDue(key)) {
			result.Entries = append(result.Entries, e)
		}
	}
	slices.SortFunc(result.Entries, compareKeys)
	result.Count = len(result.Entries)
	if q.CountOnly {
		result.Entries = nil
	} else if q.Limit != 0 && q.Limit < result.Count {
		result.Entries = result.Entries[:q.Limit]
		if k.bug == limitedCount {
			result.Count = q.Limit
		}
	}
	return result
}

func compareKeys(a, b kv.Entry) int { return strings.Compare(a.Key, b.Key) }

func (k *keyspace) compact(revision int64) error {
	if err := k.reaches(revision); err != nil || revision == 0 {
		return err
	}
	first := k.firstChange(revision)
	applyChanges(k.Base, k.Changes[:first]...)
	k.Changes, k.Compacted = k.Changes[first:], revision
	return nil
}

// parseKV parses the words "kv KIND INPUT", whose input is that of an operation in a history.
func parseKV(words []string) (kvop.Request, error) {
	if len(words) != 3 {
		return kvop.Request{}, errors.New("kv takes an operation and its input, as JSON without spaces")
	}
	o := history.Operation{Kind: history.Kind(words[1])}
	if err := o.Input.UnmarshalJSON([]byte(words[2])); err != nil {
		return kvop.Request{}, err
	}
	return kvop.ParseRequest(&o)
}

// kvWords is the inverse of parseKV.
func kvWords(r kvop.Request) []string {
	return []string{kvVerb, string(r.Kind), r.Operation("").Input.String()}
}
