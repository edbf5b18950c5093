package verdicts

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
)

// A fact says whether something happened, and whether clients can prove it.
type fact int

const (
	absent  fact = iota
	obscure      // it may have happened, but the history may have another explanation
	evident
)

func factOf(possible, proved bool) fact {
	switch {
	case proved:
		return evident
	case possible:
		return obscure
	default:
		return absent
	}
}

// A record is what the store did to its clients.
type record struct {
	faultStart, faultEnd time.Duration

	incomplete []reading                      // the reads that missed an effect
	refusals   []reading                      // those of compare-and-sets that failed for that reason
	violations map[anomaly.Name]time.Duration // when each first occurred

	staleAnswers int // other answers that were out of date: revisions and failed compare-and-sets

	missedOwn fact // a client missed its own update
	wentBack  fact // a client missed an update that it had read
	fractured fact // a client read a part of an update

	readTwice, staleSwap, hung, hungInRecovery, servedBeforeHang, refused, restartedAll bool
}

// A reading compares one replica's copy of a key with all acknowledged effects on it.
type reading struct {
	key     string
	time    time.Duration
	view    []*effect
	missed  []*effect // absent, and not overwritten
	evident []*effect // missed under every explanation of the value
}

func (s *store) reading(key string, r replica, now time.Duration) reading {
	return newReading(key, s.keys[key], r, now)
}

func newReading(key string, all []*effect, at replica, now time.Duration) reading {
	r := reading{key: key, time: now}
	for _, e := range all {
		if !e.visible(at, now) {
			r.missed = append(r.missed, e)
			continue
		}
		r.view = append(r.view, e)
		if e.overwrites() {
			r.missed = nil
		}
	}
	if len(r.missed) == 0 {
		return r
	}
	values := valuesOf(r.view)
	switch {
	case all[0].action == increment:
		r.evident = all[len(values):]
	case all[0].overwrites():
		r.evident = r.missed
		for i, e := range r.missed {
			if (e.action == erase || e.excused) && len(values) == 0 {
				r.evident = r.missed[i+1:]
			}
		}
	default:
		right := valuesOf(all)
		last := map[int64]*effect{}
		for _, e := range all {
			last[e.value] = e
		}
		r.evident = filter(r.missed, func(e *effect) bool {
			return last[e.value] == e && slices.Contains(right, e.value) != slices.Contains(values, e.value)
		})
	}
	return r
}

// lacks reports whether the reading misses one of some effects. It is evident only if that follows without
// clocks: any write could have overwritten another, and any increment can stand in for another.
func (r reading) lacks(some, all []*effect) fact {
	among := func(e *effect) bool { return slices.Contains(some, e) }
	switch {
	case !slices.ContainsFunc(r.missed, among):
		return absent
	case all[0].action == increment:
		return factOf(true, len(r.view) < len(some))
	case all[0].overwrites():
		return factOf(true, len(r.view) == 0 && !slices.ContainsFunc(all, (*effect).deletes))
	default:
		return factOf(true, slices.ContainsFunc(r.evident, among))
	}
}

func (r *record) observe(t *transaction) {
	if t.store.revisions && t.latest() < t.revision-1 {
		r.staleAnswers++
	}
	shown := map[*update]bool{}
	for _, read := range t.reads {
		for i, e := range read.view {
			if !e.overwrites() || e.action == assign && i == len(read.view)-1 {
				shown[e.update] = true
			}
			e.shownByN3 = e.shownByN3 || t.author.node == n3
			r.readTwice = r.readTwice || e.twice
		}
	}
	for _, read := range t.reads {
		if len(read.missed) > 0 {
			all := t.store.keys[read.key]
			own := filter(all, func(e *effect) bool { return e.author == t.author })
			siblings := filter(all, func(e *effect) bool { return shown[e.update] })
			r.incomplete = append(r.incomplete, read)
			r.missedOwn = max(r.missedOwn, read.lacks(own, all))
			r.wentBack = max(r.wentBack, read.lacks(t.author.seen[read.key], all))
			r.fractured = max(r.fractured, read.lacks(siblings, all))
		}
		t.author.seen[read.key] = read.view
	}
}

func (r *record) violate(name anomaly.Name, now time.Duration) {
	if _, ok := r.violations[name]; !ok {
		r.violations[name] = now
	}
}

// missed reports whether the effects that some read missed satisfy a condition.
func (r *record) missed(condition func(now time.Duration, effects []*effect) bool) fact {
	found := absent
	for _, read := range r.incomplete {
		proved := len(read.evident) > 0 && condition(read.time, read.evident)
		found = max(found, factOf(condition(read.time, read.missed), proved))
	}
	return found
}

// A shortfall has the effects that are missing for good, and those of them that final reads expose.
type shortfall struct{ all, exposed []*effect }

func (s shortfall) fact() fact { return factOf(len(s.all) > 0, len(s.exposed) > 0) }

func (s shortfall) where(keep func(*effect) bool) shortfall {
	return shortfall{filter(s.all, keep), filter(s.exposed, keep)}
}

func countUpdates(effects []*effect) int {
	distinct := map[*update]bool{}
	for _, e := range effects {
		distinct[e.update] = true
	}
	return len(distinct)
}

func (s *store) shortfall(w workload, r replica) (missing shortfall) {
	const end = never - 1
	for key, effects := range s.keys {
		missing.all = append(missing.all, filter(effects, func(e *effect) bool { return !e.visible(r, end) })...)
		final := s.reading(key, r, end)
		if w.showsSums() {
			final.evident = final.missed
		}
		missing.exposed = append(missing.exposed, final.evident...)
	}
	return missing
}

// The truth is everything from which a cell's expectations follow.
type truth struct {
	*record
	store    *store
	workload workload
	lost     shortfall // on every node
	diverged shortfall // on n3 only
}

func (s *store) truth(w workload) truth {
	t := truth{record: &s.record, store: s, workload: w, lost: s.shortfall(w, primary)}
	t.diverged = s.shortfall(w, n3).where(func(e *effect) bool { return !e.lost() })
	if !w.has(accounted) {
		t.lost.exposed = nil
		t.diverged.exposed = nil
	}
	if w.has(deletes) {
		// Without clocks, any delete explains a read that found nothing.
		t.missedOwn = min(t.missedOwn, obscure)
		t.wentBack = min(t.wentBack, obscure)
	}
	if t.readTwice && w.duplicate != "" {
		t.violate(w.duplicate, 0)
	}
	return t
}

// stale reports whether a read, or a compare-and-set that failed, missed an update that was not lost.
func (t truth) stale() fact {
	kept := func(e *effect) bool { return !e.lost() }
	missesKept := func(r reading) bool { return slices.ContainsFunc(r.missed, kept) }
	if !slices.ContainsFunc(t.incomplete, missesKept) {
		return factOf(slices.ContainsFunc(t.refusals, missesKept), false)
	}
	return t.missed(func(_ time.Duration, effects []*effect) bool { return slices.ContainsFunc(effects, kept) })
}

// garbled reports whether balances cannot show if a transfer was lost, duplicated or cut in half.
func (t truth) garbled() bool {
	return t.workload.showsSums() && t.workload.has(severalKeys) && t.store.defect.needs&(repeatable|severalKeys) != 0
}

func (t truth) violated() fact { return factOf(t.readTwice, len(t.violations) > 0) }

// disturbed is obscure if updates ran on damaged data, which can cause nearly any anomaly.
func (t truth) disturbed() fact { return min(max(t.lost.fact(), t.violated()), obscure) }

func (t truth) notLinearizable() fact {
	missed := t.missed(func(time.Duration, []*effect) bool { return true })
	return max(missed, t.lost.fact(), t.diverged.fact(), t.violated())
}

func (t truth) resurrected() fact {
	if !t.workload.has(readBack) {
		return t.disturbed()
	}
	return t.lost.where((*effect).deletes).fact()
}
