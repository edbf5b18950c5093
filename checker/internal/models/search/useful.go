package search

import "github.com/rashomon-io/rashomon/checker/internal/models/register"

// usefulValues is the set of values that are worth writing in the middle of a sequence of effects: those that
// an open operation must see, and those from which swaps of unknown outcome lead to one.
//
// After any other value, only such swaps to useless values can happen until the next write. Nobody observes
// them and they need not happen, so the sequence does as well without them.
type usefulValues struct {
	// all is set while an operation is open that observes anything but some value.
	all    bool
	has    []bool
	values []register.Value
}

// find computes the set for the operations that are open.
func (u *usefulValues) find(w *window) {
	if u.has == nil {
		u.has = make([]bool, len(w.writesTo))
	}
	for _, v := range u.values {
		u.has[v] = false
	}
	u.all, u.values = false, u.values[:0]
	for _, o := range w.at {
		if o != nil && o.must() {
			u.add(o.from)
		} else if o != nil && o.kind == exclude {
			u.all = true
		}
	}
	for i := 0; i < len(u.values) && !u.all; i++ {
		for _, k := range w.arrivingAt[u.values[i]] {
			if from := w.classes[k].from; from != register.None && w.unknown[k] > 0 {
				u.add(from)
			}
		}
	}
}

func (u *usefulValues) add(v register.Value) {
	if !u.has[v] {
		u.has[v], u.values = true, append(u.values, v)
	}
}

func (u *usefulValues) contains(v register.Value) bool { return u.all || u.has[v] }
