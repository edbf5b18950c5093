package workloads

import (
	"cmp"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
)

// kvKnowledge is what the clients of one trial have been told by any node. A request that relies on another
// node's answer exposes a stale node, which one that relies on the same node's cannot.
type kvKnowledge struct {
	mu sync.Mutex
	kvFacts
}

type kvFacts struct {
	entries   map[string]kv.Entry  // the latest of each key
	changed   map[string]int64     // the revision of each key's latest acknowledged change
	putAt     map[string]time.Time // when its latest acknowledged put began
	leases    map[string]kv.Lease
	revision  int64
	compacted int64
	deleted   int64           // the revision of the latest delete
	refused   []kvop.Features // the combinations that clients lack

	unordered bool // some answer had no place in the order of revisions, so the check must search for one
	inUse     [len(firstPrefixes)]prefixUse
	retired   []string     // the prefixes that are no longer in use
	rotation  *keyRotation // nil unless the trial asks for deletes
}

// reset forgets an earlier trial.
func (k *kvKnowledge) reset() {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.kvFacts = kvFacts{}
}

func (k *kvKnowledge) learn(request kvop.Request, reply kvop.Reply, began time.Time) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.entries == nil {
		k.entries, k.changed, k.putAt, k.leases = map[string]kv.Entry{}, map[string]int64{}, map[string]time.Time{}, map[string]kv.Lease{}
	}
	k.revision = max(k.revision, reply.Revision)
	steps, results := []kv.Step{request.Step}, []kv.Result{reply.Result}
	if t := request.Txn; t != nil {
		steps, results = t.Else, reply.Steps
		if reply.Succeeded {
			steps = t.Then
		}
	}
	for i, step := range steps {
		k.unordered = k.unordered || step.Kind == kv.Delete && results[i].Count == kv.Uncounted ||
			reply.Revision == 0 && (step.Kind == kv.Put || len(results[i].Entries) > 0)
		switch {
		case step.Kind == kv.Grant:
			k.leases[step.Key] = kv.Lease{Value: step.Value, TTL: cmp.Or(reply.TTL, request.TTL), ID: reply.Lease}
		case step.Kind == kv.Compact:
			k.compacted = max(k.compacted, step.Revision)
		case step.Kind == kv.Put:
			k.see(kv.Entry{Key: step.Key, Value: step.Value, Revision: reply.Revision})
			k.changed[step.Key], k.putAt[step.Key] = max(k.changed[step.Key], reply.Revision), began
		case step.Kind == kv.Delete && results[i].Count != 0:
			k.see(kv.Entry{Key: step.Key, Revision: reply.Revision, Deleted: true})
			if results[i].Count > 0 {
				k.changed[step.Key], k.deleted = max(k.changed[step.Key], reply.Revision), max(k.deleted, reply.Revision)
			}
		case step.Revision == 0 && len(k.leases) == 0: // the keys of leases are not read again
			for _, entry := range results[i].Entries {
				k.see(entry)
			}
		}
	}
}

func (k *kvKnowledge) see(e kv.Entry) {
	if e.Revision == 0 || e.Revision >= k.entries[e.Key].Revision {
		k.entries[e.Key], k.revision = e, max(k.revision, e.Revision)
	}
}

// entry returns the latest known state of a key.
func (k *kvKnowledge) entry(key string) kv.Entry {
	k.mu.Lock()
	defer k.mu.Unlock()
	if e, known := k.entries[key]; known {
		return e
	}
	return kv.Entry{Key: key, Deleted: true}
}

// lastChange returns the revision of a key's latest acknowledged change, and when its latest put began.
func (k *kvKnowledge) lastChange(key string) (revision int64, put time.Time) {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.changed[key], k.putAt[key]
}

func (k *kvKnowledge) lease(key string) (kv.Lease, bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	lease, granted := k.leases[key]
	return lease, granted
}

// latest returns the highest known revision, or 0.
func (k *kvKnowledge) latest() int64 {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.revision
}

// past returns a revision that the store has reached, or 0 if it has none. It favours the boundaries: the latest
// revision, the latest delete and the latest compaction, and their neighbours.
func (k *kvKnowledge) past(random *rand.Rand) int64 {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.revision == 0 {
		return 0
	}
	near := []int64{k.revision, k.deleted, k.compacted, k.revision - random.Int64N(20), k.revision - random.Int64N(max(k.revision-k.compacted, 1))}
	revision := near[random.IntN(len(near))] + []int64{0, 0, 0, -1, 1}[random.IntN(5)]
	return min(max(revision, 1), k.revision)
}

// refuse notes that clients cannot serve a request with these features.
func (k *kvKnowledge) refuse(features kvop.Features) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if features != 0 && !slices.Contains(k.refused, features) {
		k.refused = append(k.refused, features)
	}
}

// supports reports whether no request with some of this one's features has been refused.
func (k *kvKnowledge) supports(request kvop.Request) bool {
	features := request.Features()
	k.mu.Lock()
	defer k.mu.Unlock()
	return !slices.ContainsFunc(k.refused, func(refused kvop.Features) bool { return features&refused == refused })
}
