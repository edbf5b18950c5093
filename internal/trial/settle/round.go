package settle

import (
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
)

// A Result describes one round of final reads.
type Result struct {
	// Missing means that a read lacked an acknowledged update, and Disagree that two workers got
	// different answers to the same read.
	Missing, Disagree bool
	// Lacking is a lower bound on the updates that were missing from the reads of one worker.
	Lacking int64
	// Shortfall describes the missing updates.
	Shortfall Shortfall
	// Changed means that a read had another answer than before Freeze, or none.
	Changed bool
	// Improved means that some answer came closer to the expected one than in any earlier round.
	Improved bool
	// Complete means that the round read every key that was amiss in the last complete round, and that
	// the nodes that lacked an update then have answered again.
	Complete bool
	// Repeatable means that the round only read, or drained queues.
	Repeatable bool
	// Drains means that it took elements from queues or events from watches, or tried to.
	Drains bool
	// Behind has a read for each node that lacked an update which another node had.
	Behind []Straggler
}

// A question is a read to which all nodes should give the same answer.
type question struct {
	kind   history.Kind
	key    account.Name
	input  string
	custom bool
}

// A reader is one worker's question.
type reader struct {
	question
	worker int
}

// An answer is what a reader got in one round.
type answer struct {
	node   string
	digest uint64
	lag    int64 // the number of updates that it lacks
	// straggler is nil unless it lacks some, and can be repeated by itself.
	straggler *Straggler
}

// progress is what a reader got in earlier rounds.
type progress struct {
	least   int64 // lag
	digests map[uint64]bool
}

type round struct {
	answers map[reader]*answer
	drained map[account.Name]*account.Read // the last dequeue of each queue
	drains  bool                           // it has dequeues, whatever their outcome
	once    bool                           // it must not be repeated
	missing Shortfall
}

// Begin starts a round of final reads. No operation may be in progress.
func (t *Tracker) Begin() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.round = &round{answers: map[reader]*answer{}, drained: map[account.Name]*account.Read{}}
}

// Agreed reports whether all workers got the same answers in the last round.
func (t *Tracker) Agreed() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, digests := range t.latest {
		if len(digests) > 1 {
			return false
		}
	}
	return true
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

// read adds a read to the current round, if there is one.
func (t *Tracker) read(worker int, r *account.Read) {
	q := question{kind: r.Op.Kind, key: r.Object.Name}
	switch {
	case t.round == nil:
	case r.Op.Kind == history.Dequeue:
		dequeue := *r.Op // the worker reuses the operation
		r.Op = &dequeue
		t.round.drained[q.key] = r
	case !r.Partial:
		gap := r.Lacks(history.Never)
		t.round.missing.add(r, gap, t.newest.first())
		t.round.add(reader{q, worker}, r.Op.Node, r.Contents(), gap.Count)
		t.round.answers[reader{q, worker}].straggler = stragglerOf(worker, r, gap)
	case r.Op.Kind != history.ReadLog:
		q.input = r.Op.Input.String()
		t.round.add(reader{q, worker}, r.Op.Node, r.Contents(), 0)
	}
}

// readCustom is like read for a workload's own kinds of operations.
func (t *Tracker) readCustom(worker int, o *history.Operation, values []int64) {
	if t.round == nil {
		return
	}
	q, lag := question{kind: o.Kind, key: account.Name{Key: o.Key}, custom: true}, 0
	if !o.Input.IsNone() { // it may be about a part of the object
		q.input = o.Input.String()
	} else if b := t.objects[o.Key]; b != nil && t.custom.areShown() && !b.showsWrite(values) {
		lag = 1
		t.round.missing.Recent = true
	}
	t.round.add(reader{q, worker}, o.Node, slices.Sorted(slices.Values(values)), lag)
}

func (r *round) add(who reader, node string, values []int64, lag int) {
	a := &answer{node: node, lag: int64(lag)}
	for _, v := range values {
		a.digest = scramble(a.digest + uint64(v))
	}
	r.answers[who] = a
}

// scramble is the finalizer of SplitMix64.
func scramble(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// End finishes the round. No operation may be in progress.
func (t *Tracker) End() Result {
	t.mu.Lock()
	defer t.mu.Unlock()
	r := t.round
	t.round = nil
	result := Result{Repeatable: !r.once, Complete: true, Drains: r.drains, Shortfall: r.missing}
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
	result.Behind = r.stragglers(different)
	keys, nodes := map[account.Name]bool{}, map[string]bool{} // whether each that answered is amiss
	lacking := map[int]int64{}
	for who, a := range r.answers {
		lacking[who.worker] += a.lag
		result.Lacking = max(result.Lacking, lacking[who.worker])
		lag, disputed := a.lag, len(different[who.question]) > 1
		keys[who.key], nodes[a.node] = keys[who.key] || lag > 0 || disputed, nodes[a.node] || lag > 0
		t.compare(who, lag, a.digest, disputed, &result)
	}
	for key, last := range r.drained {
		lag := int64(last.Lacks(history.Never).Count)
		keys[key] = lag > 0
		t.compare(reader{question: question{kind: history.Dequeue, key: key}}, lag, 0, false, &result)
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

// Amiss describes what the round found amiss. It is empty if the system has settled.
func (r Result) Amiss() string {
	switch {
	case r.Missing:
		return "some reads lacked acknowledged updates"
	case r.Disagree:
		return "nodes disagreed"
	case r.Changed:
		return "some reads differed from those before the restart"
	}
	return ""
}
