package raft

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"time"

	hraft "github.com/hashicorp/raft"

	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

// A keyLease is the TTL of a key. Grants, renewals and expiries are all commands in the log.
//
// Each node starts the TTL when it applies a grant or a renewal, or restores a snapshot. That is after the client
// asked, so no node's TTL ends early, whichever leads. An expiry names the number of renewals that the leader had
// seen, and has no effect if another renewal precedes it in the log.
type keyLease struct {
	TTL      time.Duration
	Renewals int

	started time.Time // on this node
}

const (
	expireVerb = "expire" // KEY RENEWALS
	// expiryInterval is the pause between the leader's searches for leases that are due.
	expiryInterval = 50 * time.Millisecond
	// expiryRetry is the pause before an expiry is proposed again. On a slow disk, a proposal in every search
	// would fill the log faster than it is committed, and clients would never be served again.
	expiryRetry = 2 * time.Second
)

var errExpired = errors.New("the lease has expired")

func (k *keyspace) grant(key string, ttl time.Duration) {
	k.Leases[key] = keyLease{TTL: ttl, started: k.now()}
}

func (k *keyspace) renew(key string) error {
	l, held := k.Leases[key]
	if !held {
		return errExpired
	}
	k.Leases[key] = keyLease{l.TTL, l.Renewals + 1, k.now()}
	return nil
}

// restartLeases starts the TTLs of a restored keyspace.
func (k *keyspace) restartLeases() {
	for key, l := range k.Leases {
		l.started = k.now()
		k.Leases[key] = l
	}
}

func (k *keyspace) isDue(key string) bool {
	l := k.Leases[key]
	return !l.started.IsZero() && k.now().Sub(l.started) >= l.TTL
}

func (k *keyspace) expire(key, renewals string) {
	if l, held := k.Leases[key]; held && strconv.Itoa(l.Renewals) == renewals {
		k.run([]kv.Step{{Kind: kv.Delete, Query: kv.Query{Key: key}}})
	}
}

// expiries returns a command for each lease that is due.
func (s *store) expiries() (commands []string) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	for _, key := range slices.Sorted(maps.Keys(s.keys.Leases)) {
		if s.keys.isDue(key) && s.bug != lazyExpiry {
			commands = append(commands, expireVerb+" "+key+" "+strconv.Itoa(s.keys.Leases[key].Renewals))
		}
	}
	return commands
}

// expireLeases proposes expiries whenever this node leads, until ctx ends. One that is lost is proposed again.
// It never waits for a commit, which the library may leave unanswered when it shuts down.
func (s *server) expireLeases(ctx context.Context) {
	proposed := proposedExpiries{}
	for concurrently.Sleep(ctx, expiryInterval) {
		if s.raft.State() != hraft.Leader {
			clear(proposed)
			continue
		}
		for _, command := range proposed.add(s.store.expiries(), time.Now()) {
			if s.raft.State() == hraft.Leader {
				s.raft.Apply([]byte(command), enqueueTimeout)
			}
		}
	}
}

// proposedExpiries has the time at which this leader proposed each recent expiry.
type proposedExpiries map[string]time.Time

// add notes and returns those of the commands that were not proposed within expiryRetry.
func (p proposedExpiries) add(commands []string, now time.Time) (added []string) {
	maps.DeleteFunc(p, func(_ string, at time.Time) bool { return now.Sub(at) >= expiryRetry })
	for _, command := range commands {
		if _, pending := p[command]; !pending {
			p[command], added = now, append(added, command)
		}
	}
	return added
}
