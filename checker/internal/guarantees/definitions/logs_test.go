package definitions

import (
	"cmp"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
)

// An entry is a value at an offset of a log.
type entry struct{ offset, value int64 }

// drawLog generates a history in which every read asks for the whole log.
func drawLog(s *simulation, size int) sample {
	states, next := [][]entry{nil}, int64(0)
	return s.generate(size, 2, func(o *operation) {
		if s.final || s.IntN(2) == 0 {
			o.Kind, o.Input = history.ReadLog, history.Ints(0, 1000)
			var output []int64
			for _, e := range past(s, states) {
				output = append(output, e.offset, e.value)
			}
			if acknowledged(*o) {
				o.Output = history.Ints(output...)
			}
			return
		}
		o.Kind, o.Input = history.Append, history.Ints(s.fresh())
		if !s.takesEffect(o) {
			return
		}
		entries, offset := slices.Clone(states[len(states)-1]), next
		next++
		switch {
		case s.strikes(anomaly.Gap):
			offset, next = next, next+1
		case s.strikes(anomaly.OffsetReused), s.strikes(anomaly.OffsetWentBack):
			offset = s.Int64N(next)
			entries = slices.DeleteFunc(entries, func(e entry) bool { return e.offset == offset })
		case s.strikes(anomaly.AppendedTwice):
			entries, next = append(entries, entry{next, s.last}), next+1
		case s.strikes(anomaly.PhantomRead):
			entries, next = append(entries, entry{next, 1000 + next}), next+1
		}
		if acknowledged(*o) {
			o.Output = history.Ints(offset)
		}
		if !s.strikes(anomaly.LostCommit) {
			entries = append(entries, entry{offset, s.last})
		}
		slices.SortFunc(entries, func(a, b entry) int { return cmp.Compare(a.offset, b.offset) })
		states = append(states, entries)
	})
}

// reported returns the entries that an operation returned.
func reported(o operation) (entries []entry) {
	if is(history.Append)(o) {
		return []entry{{o.Output.At(0), o.Input.At(0)}}
	}
	for pair := range slices.Chunk(o.Output.Ints(), 2) {
		entries = append(entries, entry{pair[0], pair[1]})
	}
	return entries
}

func logFindings(s sample) (f findings) {
	var all []entry
	for _, o := range s.operations {
		all = append(all, reported(o)...)
	}
	reads := s.where(is(history.ReadLog))
	for _, e := range all {
		shows := func(o operation) bool { return slices.Contains(reported(o), e) }
		knownBefore := func(later operation) bool {
			return s.some(func(o operation) bool { return shows(o) && before(o, later) })
		}
		f.is(anomaly.PhantomRead, reads.some(func(r operation) bool { return shows(r) && s.early(r, e.value) }))
		for _, other := range all {
			f.is(anomaly.OffsetReused, other.offset == e.offset && other.value != e.value)
			f.is(anomaly.AppendedTwice, other.offset != e.offset && other.value == e.value)
			appended, ok := s.update(other.value)
			f.is(anomaly.OffsetWentBack, ok && other.offset < e.offset && knownBefore(appended))
		}
		if _, appended := s.update(e.value); !appended {
			continue
		}
		gone := func(r operation) bool {
			return !shows(r) && knownBefore(r) && !reads.some(func(o operation) bool { return shows(o) && o.Complete >= min(r.Invoke, s.final) })
		}
		f.is(anomaly.LostCommit, reads.some(gone))
		f.is(anomaly.StaleRead, reads.some(func(r operation) bool {
			passes := slices.ContainsFunc(reported(r), func(x entry) bool { return x.offset > e.offset }) &&
				!slices.ContainsFunc(reported(r), func(x entry) bool { return x.offset == e.offset })
			return !shows(r) && !gone(r) && (knownBefore(r) || passes)
		}))
	}
	f.is(anomaly.Gap, reads.some(func(r operation) bool {
		entries := reported(r)
		for i := 1; i < len(entries); i++ {
			next := entries[i-1].offset + 1
			if entries[i].offset > next && !slices.ContainsFunc(all, func(e entry) bool { return e.offset == next }) {
				return true
			}
		}
		return false
	}))
	return f
}
