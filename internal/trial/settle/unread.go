package settle

import (
	"slices"
	"sync"

	"github.com/rashomon-io/rashomon/harness/history"
)

const (
	// One of every unreadEvery registers is left unread, up to maxUnread.
	unreadEvery = 5
	maxUnread   = 50
)

// Unread chooses registers that the load writes but does not read. A read can make a system repair its replicas, which
// would hide that nothing else does. The zero value is ready to use, and its methods may be called concurrently.
type Unread struct {
	mu     sync.Mutex
	chosen map[string]bool
	keys   []string
}

// Skips reports whether the load should leave the operation out.
func (u *Unread) Skips(o history.Operation) bool {
	if o.Kind != history.Read && o.Kind != history.CompareAndSet && o.Kind != history.CreateIfAbsent {
		return false
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	if _, known := u.chosen[o.Key]; !known && len(u.keys) < maxUnread {
		if u.chosen == nil {
			u.chosen = map[string]bool{}
		}
		unread := len(u.chosen)%unreadEvery == unreadEvery-1
		u.chosen[o.Key] = unread
		if unread {
			u.keys = append(u.keys, o.Key)
		}
	}
	return u.chosen[o.Key]
}

// Keys returns the chosen keys, oldest first.
func (u *Unread) Keys() []string {
	u.mu.Lock()
	defer u.mu.Unlock()
	return slices.Clone(u.keys)
}

// Has reports whether the key is one of those chosen so far.
func (u *Unread) Has(key string) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.chosen[key]
}
