package transactions

import (
	"math"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// replay reports whether an order of events proves a level. It executes the recorded text of each
// transaction and uses neither the graph nor the constraints, so an error in those cannot make
// a history pass.
func (h *observation) replay(t target, order []int32) bool {
	n := int32(len(h.operations))
	began, ended := make([]int32, n), make([]int32, n) // positions, from 1
	d := &store{keys: &h.keys, cells: make([]cell, len(h.objects))}
	running := map[int32][]update{}
	invoked := time.Duration(math.MinInt64) // the latest invocation among those that have begun
	for i, event := range order {
		node, now := t.node(event), int32(i+1)
		if node >= n {
			continue
		}
		o := h.operations[node]
		var updates []update
		if event == t.start(node) {
			var explained bool
			updates, explained = d.execute(o, now)
			if !explained || began[node] != 0 || o.Outcome == history.Fail {
				return false
			}
			began[node], invoked = now, max(invoked, o.Invoke)
		} else {
			updates = running[node]
			delete(running, node)
		}
		if event != t.commit(node) {
			running[node], d.updates = updates, nil
			continue
		}
		late := t.scope == realTimes && o.Outcome == history.OK && o.Complete < invoked
		if late || began[node] == 0 || !d.commit(updates, began[node], now) {
			return false
		}
		ended[node] = now
	}
	last := map[int]int32{} // the latest acknowledged transaction of each process
	for node, o := range h.operations {
		previous, some := last[o.Process]
		if some && t.scope >= sessions && began[node] != 0 && h.operations[previous].Complete <= o.Invoke && ended[previous] > began[node] {
			return false
		}
		if o.Outcome == history.OK {
			last[o.Process] = int32(node)
			if ended[node] == 0 {
				return false
			}
		}
	}
	return true
}

// A store is the database of a replay.
type store struct {
	keys    *keyTable
	cells   []cell
	updates []update // reused between transactions
}

// A cell holds a register's value, or a list's elements separated by commas.
type cell struct {
	committed []byte
	changed   int32 // when it was last committed
	writer    int32 // when the transaction that wrote it last began
	replaced  bool  // that transaction wrote a register
	own       []byte
}

// An update is a write that waits for its transaction to commit.
type update struct {
	key     int32
	appends bool
	value   string
}

// execute runs a transaction on the committed state. It returns the writes, and whether all reads
// returned what was recorded.
func (d *store) execute(o *history.Operation, now int32) (updates []update, explained bool) {
	steps, hasReads := o.Output, o.Outcome == history.OK && !o.Output.IsNone()
	if !hasReads {
		steps = o.Input
	}
	d.updates = d.updates[:0]
	c := newCursor(steps)
	for s, more := c.next(); more; s, more = c.next() {
		key := d.keys.number(s.key)
		x := &d.cells[key]
		if x.writer != now {
			x.writer, x.replaced, x.own = now, false, x.own[:0]
		}
		switch s.does {
		case appends:
			x.own = extend(x.own, s.value)
		case writes:
			x.replaced, x.own = true, append(x.own[:0], s.value...)
		default:
			if hasReads && !x.holds(strings.Trim(strings.TrimPrefix(s.value, nothing), "[]")) {
				return nil, false
			}
			continue
		}
		d.updates = append(d.updates, update{key, s.does == appends, s.value})
	}
	return d.updates, true
}

// holds reports whether the running transaction reads this text.
func (x *cell) holds(text string) bool {
	switch {
	case x.replaced || len(x.committed) == 0:
		return text == string(x.own)
	case len(x.own) == 0:
		return text == string(x.committed)
	}
	n := len(x.committed)
	return len(text) > n && text[:n] == string(x.committed) && text[n] == ',' && text[n+1:] == string(x.own)
}

// commit applies the updates, unless another transaction has changed one of their keys since
// this one began.
func (d *store) commit(updates []update, began, now int32) bool {
	for _, u := range updates {
		x := &d.cells[u.key]
		if x.changed > began && x.changed != now {
			return false
		}
		x.changed = now
		if !u.appends {
			x.committed = x.committed[:0]
		}
		x.committed = extend(x.committed, u.value)
	}
	return true
}
