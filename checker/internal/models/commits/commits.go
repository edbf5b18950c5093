// Package commits decides histories of atomic commitment: whether each transaction was
// carried out by all of its participants or by none.
//
// These are the conditions of Bernstein, Hadzilacos and Goodman ("Concurrency control and
// recovery in database systems", 1987, section 7.3), in the order in which anomaly.All has
// their breaches: no two participants decide differently (AC1), a decision is not reversed
// (AC2), it is to commit only if all voted yes (AC3), it is to commit if all could and
// nothing failed (AC4), and once failures are over, all decide (AC5).
package commits

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
)

const (
	// LeastTimeout is the shortest time-out that a system may have.
	LeastTimeout = 100 * time.Millisecond
	// Bound is how long participants may need to decide once all faults are over.
	Bound = 5 * time.Second
	// eve is how long before the time that is recorded a fault may have been felt, on a busy
	// machine.
	eve = time.Second
)

// A transaction is what was told of one, by whom.
type transaction struct {
	number   int64
	asked    *history.Operation // by its client; nil if that is not in the history
	answers  []answer           // a participant's are those that differ
	last     []answer           // of each participant, when it told its decisions last, if it knew the transaction
	nodes    []string           // its participants
	refusing string             // one that had to vote no; empty if none had to
}

// An answer says what was decided. It is a participant's own, or else what the
// transaction's client was told.
type answer struct {
	*history.Operation // whose output is of this transaction alone
	decision           int64
	own                bool
	recorded           *history.Operation // if Operation is an abridged copy
}

// Decide judges a history of transactions.
func Decide(ctx context.Context, run *history.Run, budget court.Budget) (*model.Answer, *counts.AtomicCommit) {
	found, figures := model.NewAnswer(), newFigures(run)
	found.EachKey(ctx, run, budget, "transactions", func(ctx context.Context, memory *court.Memory, key string, operations []*history.Operation) (model.Confirmed, error) {
		found.Decided(model.Polynomial, "each transaction has one decision", key)
		b, err := read(run, operations)
		if err != nil {
			return model.Confirmed{}, err
		}
		var candidates []model.Candidate
		for _, t := range b.transactions {
			figures.add(t)
			candidates = append(candidates, b.judge(t)...)
		}
		for i := range candidates {
			candidates[i].Key = key
		}
		model.ByTold(candidates)
		return model.Confirm(ctx, memory, candidates)
	})
	return found, figures.sum()
}

// A batch is the transactions of one key.
type batch struct {
	run          *history.Run
	calm         *calmTimes
	transactions []*transaction
	byNumber     map[int64]*transaction
	last         map[string]*history.Operation // by node: the last time that it told its decisions
}

// read orders what was told by transaction. Of equal answers of one participant, the first
// counts; but the last that it had not decided.
func read(run *history.Run, operations []*history.Operation) (*batch, error) {
	b := &batch{run: run, calm: newCalmTimes(run), byNumber: map[int64]*transaction{}, last: map[string]*history.Operation{}}
	for _, o := range operations {
		if o.Kind == history.Commit {
			if err := b.ask(o); err != nil {
				return nil, err
			}
		}
	}
	for _, o := range operations {
		if o.Kind != history.Decisions || o.Outcome != history.OK {
			continue
		}
		if o.Output.Len()%3 != 0 {
			return nil, court.Reason("the output of a decisions operation must consist of triples: transaction, decision, microseconds")
		}
		b.last[o.Node] = o
		for told := range slices.Chunk(o.Output.Ints(), 3) {
			t := b.of(told[0])
			same := slices.IndexFunc(t.answers, func(a answer) bool { return a.own && a.Node == o.Node && a.decision == told[1] })
			switch {
			case same < 0:
				t.answers = append(t.answers, about(o, told))
			case told[1] == history.NotDecided:
				t.answers[same] = about(o, told)
			}
		}
	}
	for _, o := range b.last {
		for told := range slices.Chunk(o.Output.Ints(), 3) {
			t := b.of(told[0])
			t.last = append(t.last, about(o, told))
		}
	}
	return b, nil
}

// ask takes a client's transaction in.
func (b *batch) ask(o *history.Operation) error {
	nodes := b.run.Nodes()
	if o.Input.Len() < 2 {
		return court.Reason("the input of a commit must be the transaction number followed by its participants")
	}
	t := b.of(o.Input.At(0))
	if t.asked != nil {
		return court.Reason("two transactions have the same number")
	}
	t.asked = o
	for _, participant := range o.Input.Ints()[1:] {
		i := max(participant, -participant) - 1
		if i < 0 || i >= int64(len(nodes)) {
			return court.Reason("a participant is not a node of the cluster")
		}
		t.nodes = append(t.nodes, nodes[i])
		if participant < 0 {
			t.refusing = cmp.Or(t.refusing, nodes[i])
		}
	}
	switch o.Outcome {
	case history.OK:
		t.answers = append(t.answers, answer{o, history.DecidedCommit, false, nil})
	case history.Fail:
		t.answers = append(t.answers, answer{o, history.DecidedAbort, false, nil})
	}
	return nil
}

func (b *batch) of(number int64) *transaction {
	t := b.byNumber[number]
	if t == nil {
		t = &transaction{number: number}
		b.transactions, b.byNumber[number] = append(b.transactions, t), t
	}
	return t
}

// about is what a participant told of one transaction.
func about(o *history.Operation, told []int64) answer {
	one := *o
	one.Output = history.Ints(told...)
	return answer{&one, told[1], true, o}
}

// judge returns what is wrong with one transaction.
func (b *batch) judge(t *transaction) []model.Candidate {
	var all []model.Candidate
	committed, aborted := t.first(history.DecidedCommit), t.first(history.DecidedAbort)
	if committed != nil && t.refusing != "" {
		all = append(all, t.candidate(anomaly.ForcedCommit, forced(t, committed), false, committed))
	}
	if committed != nil && aborted != nil {
		all = append(all, t.conflict())
	}
	if t.asked != nil && b.needless(t) {
		all = append(all, t.candidate(anomaly.NeedlessAbort, needless(t), false, aborted))
	}
	for _, node := range t.nodes {
		if i := slices.IndexFunc(t.last, func(a answer) bool { return a.Node == node }); i >= 0 {
			if last := &t.last[i]; last.decision == history.NotDecided && b.overdue(t, last) {
				all = append(all, t.candidate(anomaly.Undecided, undecided(t, last), false, last))
			}
		} else if o := b.last[node]; o != nil && committed != nil && committed.Complete <= o.Invoke {
			nothing := *o
			nothing.Output = history.Value{}
			last := &answer{&nothing, history.NotDecided, true, o}
			all = append(all, t.candidate(anomaly.ForcedCommit, unvoted(t, last, committed), false, last, committed))
		}
	}
	return all
}

// first returns the earliest answer with a decision; nil if there is none.
func (t *transaction) first(decision int64) *answer {
	var first *answer
	for i := range t.answers {
		if a := &t.answers[i]; a.decision == decision && (first == nil || a.Complete < first.Complete) {
			first = a
		}
	}
	return first
}

// conflict tells of a participant that has reversed its decision, if there is one, or
// else of two that decided differently.
func (t *transaction) conflict() model.Candidate {
	committed, aborted := t.first(history.DecidedCommit), t.first(history.DecidedAbort)
	name := anomaly.SplitDecision
	for i := range t.answers {
		for j := range t.answers {
			a, b := &t.answers[i], &t.answers[j]
			if a.own && b.own && a.Node == b.Node && a.decision == history.DecidedCommit && b.decision == history.DecidedAbort {
				committed, aborted, name = a, b, anomaly.DecisionReversed
			}
		}
	}
	later, earlier := committed, aborted
	if later.Complete < earlier.Complete {
		later, earlier = earlier, later
	}
	return t.candidate(name, conflict(t, later, earlier), true, later, earlier)
}

// needless reports whether a transaction was aborted although all could commit it, no
// fault was in force, nor lately, and the answer came before any time-out was over.
func (b *batch) needless(t *transaction) bool {
	o := t.asked
	aborted := o.Outcome == history.Fail && o.Error == ""
	prompt := !b.run.History.Untimed && o.Complete-o.Invoke < LeastTimeout
	if !aborted || !prompt || t.refusing != "" {
		return false
	}
	since, calm := b.calm.at(o.Complete + eve)
	return calm && since+Bound <= o.Invoke
}

// overdue reports whether a participant should have decided when it said that it had not.
func (b *batch) overdue(t *transaction, a *answer) bool {
	if b.run.History.Untimed || a.Invoke < t.asked.Complete+Bound {
		return false
	}
	since, calm := b.calm.at(a.Invoke)
	return calm && since+Bound <= a.Invoke
}

// calm returns since when, at a moment, no fault is in force; false if one is. A fault that
// could not be injected or healed is in force until it is healed after all. What had begun
// then counts, though it took effect on all of its victims only later.
func calm(run *history.Run, at time.Duration) (since time.Duration, calm bool) {
	for _, f := range sentence.FaultsUntil(run.Events, at) {
		if !f.Over() {
			return 0, false
		}
	}
	since = -Bound
	troubled := map[int]bool{}
	for _, e := range run.Events {
		if e.Time-e.Took > at {
			continue
		}
		switch e.Type {
		case history.Trouble:
			troubled[e.Fault] = e.Fault > 0
		case history.Heal:
			delete(troubled, e.Fault)
		case history.Inject, history.Crash, history.Unrecognized:
		default:
			continue
		}
		since = e.Time
	}
	for _, lasts := range troubled {
		if lasts {
			return 0, false
		}
	}
	return since, true
}

// candidate is of answers, the first of which is at fault. They contradict each other, or
// one alone is impossible.
func (t *transaction) candidate(name anomaly.Name, text func(sentence.Teller) string, together bool, answers ...*answer) model.Candidate {
	var told []*history.Operation
	var steps []*step
	recorded := map[*history.Operation]*history.Operation{}
	for _, a := range answers {
		if a != nil {
			told, recorded[a.Operation] = append(told, a.Operation), a.recorded
			steps = append(steps, &step{a, together || len(steps) > 0})
		}
	}
	concerned := append(slices.Clone(told), t.asked) // of whom faults are told
	c := model.Candidate{
		Anomaly: name, Told: told, During: sentence.SpanOf(concerned...), Nodes: sentence.Nodes(concerned...),
		Text: text, First: told[0].Complete,
		Explained: func(ctx context.Context, memory *court.Memory) (bool, error) {
			return court.Linearizable[int64](ctx, memory, steps)
		},
	}
	if name == anomaly.Undecided { // The deadline runs from the end of the call.
		c.Told = concerned
	}
	c.Complete = func(c *model.Candidate) { c.WitnessTold(recorded) }
	return c
}

// A step tells a decision; the state is what is decided.
type step struct {
	*answer
	possible bool // by itself
}

func (s *step) Interval() (call, ret time.Duration) { return s.Invoke, s.Complete }

func (s *step) Apply(decided int64) (int64, bool) {
	return s.decision, s.possible && (decided == history.NotDecided || decided == s.decision)
}
