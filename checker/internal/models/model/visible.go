package model

import (
	"slices"
	"sort"
	"time"
)

// Visible holds the updates that make a read stale if it misses them. A lost update does so only
// until it is seen for the last time. The zero value is empty.
type Visible[T any] struct{ entries []visible[T] }

type visible[T any] struct {
	update T
	rank   int64
	until  time.Duration
}

// Add adds an update that counts for the reads invoked up to a time. Newer updates have higher ranks.
func (v *Visible[T]) Add(update T, rank int64, until time.Duration) {
	i := sort.Search(len(v.entries), func(i int) bool { return v.entries[i].rank > rank })
	v.entries = slices.Insert(v.entries, i, visible[T]{update, rank, until})
}

// Newest returns the newest update that counts for a read, or the zero value. The times of
// successive calls must not decrease.
func (v *Visible[T]) Newest(invoked time.Duration) (update T) {
	for len(v.entries) > 0 {
		last := len(v.entries) - 1
		if v.entries[last].until >= invoked {
			return v.entries[last].update
		}
		v.entries = v.entries[:last]
	}
	return update
}
