package main

import (
	"cmp"
	"time"

	"github.com/rashomon-io/rashomon/benchmarks/reported/internal/kv"
)

const tombstoneLifetime = 30 * time.Minute

// An entry is one version of a key. A deleted one is a tombstone.
type entry struct {
	Key     string `json:"k"`
	Value   string `json:"v,omitempty"`
	Deleted bool   `json:"d,omitempty"`
	// Time is in nanoseconds since 1970, and Node is where the update was made.
	Time int64  `json:"t"`
	Node string `json:"n"`
	// Lifetime is how much longer a tombstone is kept. It is counted down, so that wrong clocks do not shorten it.
	Lifetime time.Duration `json:"l,omitempty"`
}

// next returns the entry by which a node replaces this one, which is zero for an unknown key.
func (e entry) next(c kv.Command, node string) entry {
	next := entry{Key: c.Key, Value: c.Value, Deleted: c.Op == kv.Delete, Node: node}
	now := time.Now()
	switch {
	case futureTimestamp.On():
		next.Time = now.UnixNano()
	case equalTimestamps.On():
		next.Time = max(now.Truncate(time.Second).UnixNano(), e.Time)
	default:
		next.Time = max(now.UnixNano(), e.Time+1)
	}
	if next.Deleted {
		next.Lifetime = tombstoneLifetime
		if agedTombstone.On() {
			next.Lifetime -= now.Sub(time.Unix(0, cmp.Or(e.Time, next.Time)))
		}
	}
	return next
}

// expired reports whether a tombstone is no longer kept.
func (e entry) expired() bool {
	if wallClockTombstones.On() {
		return time.Since(time.Unix(0, e.Time)) > tombstoneLifetime
	}
	return e.Lifetime <= 0
}

// supersedes orders the versions of a key in the same way at every node.
func (e entry) supersedes(other entry) bool {
	if e.Time != other.Time || equalTimestamps.On() {
		return e.Time > other.Time
	}
	if e.Deleted != other.Deleted {
		return e.Deleted
	}
	return e.Node > other.Node
}
