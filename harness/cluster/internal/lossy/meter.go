package lossy

import (
	"sync"
	"sync/atomic"

	"github.com/rashomon-io/rashomon/internal/worlds"
)

// A Meter accumulates the activity of one disk. It is safe for concurrent use.
type Meter struct {
	// Caller, if not nil, returns the code that makes the current change, or "".
	Caller func() string
	// Spares, if not nil, reports whether a power loss must keep the unsynced changes of a caller.
	Spares func(caller string) bool

	mu    sync.Mutex
	total worlds.DiskActivity
	lost  []string
	names atomic.Int64
}

// Add adds to the totals.
func (m *Meter) Add(activity worlds.DiskActivity) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.total = m.total.Add(activity)
}

// Wrote counts one change that carried n bytes of file data.
func (m *Meter) Wrote(n int) { m.Add(worlds.DiskActivity{Writes: 1, BytesWritten: int64(n)}) }

// ChangedName counts one change to a directory.
func (m *Meter) ChangedName() {
	m.names.Add(1)
	m.Wrote(0)
}

// NameChanges returns the number of calls of ChangedName. It orders other changes relative to them.
func (m *Meter) NameChanges() int64 { return m.names.Load() }

// Activity returns the totals.
func (m *Meter) Activity() worlds.DiskActivity {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.total
}
