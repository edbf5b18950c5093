package sessions

import "github.com/rashomon-io/rashomon/checker/internal/models/register"

// Explained decides by the definitions alone, operation by operation, whether there is an
// admissible order for which the guarantees hold. It is for small histories: it takes time
// that is quadratic in the operations, and in the values. Whatever Decide finds is put
// before it.
func Explained(h History, guarantees Guarantee) bool {
	writers, unique := h.writers()
	if !unique {
		return true
	}
	older := make([]map[register.Value]bool, h.Values) // of each value, those that must be
	for v := range older {
		older[v] = map[register.Value]bool{}
		if v > 0 {
			older[v][register.Nothing] = true
		}
	}
	for i := range h.Operations {
		for j := range h.Operations {
			a, b := &h.Operations[i], &h.Operations[j]
			if a.Value != b.Value && (h.precedes(i, j, guarantees, writers) || h.admissible(i, j, writers)) {
				older[b.Value][a.Value] = true
			}
		}
	}
	placed := map[register.Value]bool{}
	for before := -1; before < len(placed); {
		before = len(placed)
		for v := range older {
			ready := true
			for o := range older[v] {
				ready = ready && placed[o]
			}
			if ready {
				placed[register.Value(v)] = true
			}
		}
	}
	return len(placed) == h.Values
}

// precedes: a guarantee asks that the value of operation i be older than that of j.
func (h *History) precedes(i, j int, guarantees Guarantee, writers []int32) bool {
	a, b := &h.Operations[i], &h.Operations[j]
	if a.Session != b.Session || i >= j || h.phantom(i, writers) || h.phantom(j, writers) {
		return false
	}
	switch {
	case a.Ret == register.Never:
		return false
	case b.Write && h.Causal:
		return true
	case b.Write && a.Write:
		return guarantees&MonotonicWrites != 0
	case b.Write:
		return guarantees&WritesFollowReads != 0
	case a.Write:
		return guarantees&ReadYourWrites != 0 || b.Compares && guarantees&MonotonicWrites != 0
	}
	return !a.Compares && guarantees&MonotonicReads != 0 || b.Compares && guarantees&WritesFollowReads != 0
}

// admissible: every admissible order has the value of operation i before that of j.
func (h *History) admissible(i, j int, writers []int32) bool {
	a, b := &h.Operations[i], &h.Operations[j]
	switch h.Order {
	case Versions:
		told := a.Version != NoVersion && b.Version != NoVersion && a.Value != register.Nothing && b.Value != register.Nothing
		return told && a.Version <= b.Version
	case RealTime:
		shown := a.Write || a.Value != register.Nothing && !h.phantom(i, writers)
		return shown && b.Write && a.Ret < b.Call
	}
	return false
}
