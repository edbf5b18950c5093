package settle

import (
	"maps"
	"math/big"
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
)

// A Result describes one round of final reads.
type Result struct {
	// Missing means that a read lacked an acknowledged update, and Disagree that two workers got
	// different answers to the same read.
	Missing, Disagree bool
	// Changed means that a read had another answer than before Freeze, or none. Empty means that no answer
	// after Freeze had a value other than zero.
	Changed, Empty bool
	// Improved means that some answer came closer to the expected one than in any earlier round.
	Improved bool
	// Complete means that the round read every key that was amiss in the last complete round, and that
	// the nodes that lacked an update then have answered again.
	Complete bool
	// Repeatable means that the round only read, or drained queues.
	Repeatable bool
	// Drains means that it took elements from queues, or tried to.
	Drains bool
}

// A question is a read to which all nodes should give the same answer.
type question struct {
	kind       history.Kind
	key, input string
	custom     bool
}

// A reader is one worker's question.
type reader struct {
	question
	worker int
}

// An answer is what a reader got in one round. That of a log is the sum of several reads.
type answer struct {
	node    string
	digest  uint64
	shown   big.Int // a bit for each of the object's elements
	found   int     // the number of those bits
	partial bool    // the reads have not reached the end of the log
	behind  int64   // how far a register or a counter is from what it should show
}

// progress is what a reader got in earlier rounds.
type progress struct {
	least   int64 // lag
	digests map[uint64]bool
}

type round struct {
	answers map[reader]*answer
	drained map[string]bool // queues
	drains  bool            // it has dequeues, whatever their outcome
	shown   bool            // some read returned a value other than zero
	once    bool            // it must not be repeated
}

// Begin starts a round of final reads. No operation may be in progress.
func (t *Tracker) Begin() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.round = &round{answers: map[reader]*answer{}, drained: map[string]bool{}}
	for _, b := range t.objects {
		slices.Sort(b.elements)
		b.elements = slices.Compact(b.elements)
	}
}

// Freeze makes later rounds compare their answers with those of the last one, and reports whether that had any.
func (t *Tracker) Freeze() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.frozen = t.latest
	clear(t.progress)
	clear(t.answers)
	return len(t.frozen) > 0
}

// read adds a successful read to the current round, if there is one.
func (t *Tracker) read(worker int, o *history.Operation, values []int64, custom bool) {
	if t.round == nil {
		return
	}
	b := t.object(o.Key)
	who := reader{question{kind: o.Kind, key: o.Key, custom: custom || b.custom}, worker}
	paged := o.Kind == history.ReadLog && !custom
	if !paged && !o.Input.IsNone() {
		who.input = o.Input.String()
	}
	a := t.round.answers[who]
	if a == nil || !paged {
		a = &answer{node: o.Node}
		t.round.answers[who] = a
	}
	ordered := !who.custom && (o.Kind != history.ReadAll || len(b.elements) == 0) // balances are; a set is not
	for i, v := range values {
		t.round.shown = t.round.shown || v != 0
		if a.digest += scramble(uint64(v)); ordered {
			a.digest = scramble(a.digest)
		}
		if paged && i%2 == 0 { // an offset
			continue
		}
		if at, expected := slices.BinarySearch(b.elements, v); expected && a.shown.Bit(at) == 0 {
			a.shown.SetBit(&a.shown, at, 1)
			a.found++
		}
	}
	a.partial = paged && o.Input.Len() == 2 && int64(len(values)/2) >= o.Input.At(1)
	last := lastOf(values).number
	switch {
	case who.input != "": // it may be about a part of the object
	case b.counts && !who.custom:
		a.behind = max(b.least-last, last-b.most, 0)
	case !who.custom && len(values) > 1: // a version comes first
		values = values[len(values)-1:]
		fallthrough
	default:
		if !b.showsWrite(values) {
			a.behind = 1
		}
	}
}

// End finishes the round. No operation may be in progress.
func (t *Tracker) End() Result {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := t.round
	t.round = nil
	result := Result{Repeatable: !r.once, Complete: true, Drains: r.drains, Empty: t.frozen != nil && !r.shown}
	maps.DeleteFunc(r.answers, func(_ reader, a *answer) bool { return a.partial })
	different := map[question]map[uint64]bool{}
	for who, a := range r.answers {
		if different[who.question] == nil {
			different[who.question] = map[uint64]bool{}
		}
		different[who.question][a.digest] = true
	}
	for q, digests := range different {
		fewest, asked := t.answers[q]
		if !asked || len(digests) < fewest {
			t.answers[q], result.Improved = len(digests), result.Improved || asked
		}
		result.Disagree = result.Disagree || len(digests) > 1
	}
	for q, before := range t.frozen {
		result.Changed = result.Changed || !maps.Equal(before, different[q])
		result.Complete = result.Complete && len(different[q]) > 0
	}
	t.latest = different
	keys, nodes := map[string]bool{}, map[string]bool{} // whether each that answered is amiss
	for who, a := range r.answers {
		lag, disputed := t.lag(who, a), len(different[who.question]) > 1
		keys[who.key], nodes[a.node] = keys[who.key] || lag > 0 || disputed, nodes[a.node] || lag > 0
		t.compare(who, lag, a.digest, disputed, &result)
	}
	for key := range r.drained {
		keys[key] = t.objects[key].undelivered() > 0
		t.compare(reader{question: question{kind: history.Dequeue, key: key}}, t.objects[key].undelivered(), 0, false, &result)
	}
	for key, amiss := range t.covered {
		_, answered := keys[key]
		result.Complete = result.Complete && (answered || !amiss)
	}
	for node, lagged := range t.lagging {
		_, answered := nodes[node]
		result.Complete = result.Complete && (answered || !lagged || !t.pinned)
	}
	if result.Complete {
		t.covered, t.lagging = keys, nodes
	}
	return result
}

// lag returns how much an answer lacks.
func (t *Tracker) lag(who reader, a *answer) int64 {
	switch {
	case who.custom && !t.custom.areShown():
		return 0
	case who.custom || who.input != "":
		return a.behind
	}
	return a.behind + int64(len(t.objects[who.key].elements)-a.found)
}

// compare adds one answer to the result. A register that is catching up stays behind until it has the
// last write, so a new answer is progress too. That does not hold for the workload's own reads, which
// may include something that always changes.
func (t *Tracker) compare(who reader, lag int64, digest uint64, disputed bool, result *Result) {
	result.Missing = result.Missing || lag > 0
	p := t.progress[who]
	if p == nil {
		t.progress[who] = &progress{lag, map[uint64]bool{digest: true}}
		return
	}
	advanced := !who.custom && (lag > 0 || disputed) && lag == p.least && !p.digests[digest]
	result.Improved = result.Improved || lag < p.least || advanced
	p.least, p.digests[digest] = min(p.least, lag), true
}
