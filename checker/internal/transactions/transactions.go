// Package transactions decides which isolation a history of transactions had, from what the
// transactions wrote and read alone.
//
// Each value is written once, so a read tells whose write it saw. A list that is appended to
// tells all its versions in their order, too. That gives the direct serialization graph of
// Adya (1999; Adya, Liskov & O'Neil, "Generalized isolation level definitions", ICDE 2000):
// one transaction is before another if it wrote the version before the other's (ww), if the
// other read what it wrote (wr), or if it read what the other wrote over (rw). Levels are
// told apart by which cycles the graph has (Kingsbury & Alvaro, "Elle: inferring isolation
// anomalies from experimental observations", VLDB 14(3), 2020).
//
// # Lists
//
// The order of a list's versions is the longest list that was read. An acknowledged append
// that it lacks came after it, for lists only grow; of several such, nobody knows the order.
// With these edges, a graph without a cycle has a topological order, and in that each
// transaction reads what it did read: so each level is decided exactly. Only snapshot
// isolation depends on the order that nobody knows; see below.
//
// # Registers
//
// A register tells less: nothing is before all writes, and what a transaction wrote after it
// had read a version is later than that. A cycle still refutes a level. That there is none
// proves only read committed: any order of versions that agrees with a topological one will
// do. Read atomic and causal consistency ask for a part of the order, which is known; see
// visible. For more, an order of all transactions is looked for that explains every read: greedily,
// and then by Porcupine.
//
// # What nobody saw
//
// A level holds if there is an order of versions with which the graph has none of its cycles.
// So where reads leave the order open, the likely one is tried: that in which the writes were
// acknowledged. What it does not prove, and nothing refutes, stays open.
//
// # Order
//
// Sessions are processes. Real time is that of package history: what was acknowledged before
// another transaction was invoked came first. A node for each group of acknowledgements
// stands for all transactions before it, so that there are few edges.
//
// # Proof
//
// Each anomaly is told with a few transactions, restricted to what matters of them, for which
// Porcupine finds no order. What it does not confirm refutes no level.
package transactions

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/rashomon-io/rashomon/checker/counts"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/model"
	"github.com/rashomon-io/rashomon/harness/history"
)

const errOpen = court.Reason("the check could neither find nor rule out a valid ordering, because registers do not reveal the order of their writes; use the list-append workload")

// Decide judges a history of transactions. Valid means strictly serializable; the counts say
// which levels of isolation it had.
func Decide(ctx context.Context, run *history.Run, budget court.Budget) (*model.Answer, *counts.Transactions) {
	answer, figures, known := model.NewAnswer(), &counts.Transactions{}, &levels{}
	judged := 0
	answer.EachKey(ctx, run, budget, "transactions", func(ctx context.Context, memory *court.Memory, key string, operations []*history.Operation) (model.Confirmed, error) {
		judged++
		answer.Decided(model.Polynomial, "reads reveal the order of transactions", key)
		for _, o := range operations {
			figures.Add(o.Outcome)
		}
		part := &levels{}
		defer func() { known.add(*part) }()
		h, err := observe(operations)
		if err != nil {
			part.leave(history.ReadUncommitted)
			return model.Confirmed{First: history.Never}, err
		}
		h.lost(model.FinalBegins(run))
		searching, cancel := court.Share(ctx, 2) // what was found has still to be confirmed
		if err = h.judge(searching, part); errors.Is(err, errOpen) {
			err = h.search(searching, memory, part)
		}
		cancel()
		var candidates []model.Candidate
		for _, f := range h.findings {
			candidates = append(candidates, h.candidate(key, f))
		}
		confirmed, unconfirmed := model.Confirm(ctx, memory, candidates)
		if part.confirm(confirmed.Candidates); part.unknown(history.StrictSerializable) {
			err = cmp.Or(err, error(court.ErrUnconfirmed))
		}
		return confirmed, cmp.Or(unconfirmed, err)
	})
	if judged < answer.Keys { // the time was over
		known.leave(history.ReadUncommitted)
	}
	known.report(figures)
	return answer, figures
}

// judge finds which levels a history had. The error says why it is not known whether it was
// strictly serializable.
func (h *observation) judge(ctx context.Context, known *levels) error {
	g := h.dependencies()
	component, cyclic := g.components(before)
	var open []string
	if cyclic {
		open = h.cycles(ctx, g.core(component))
	}
	for _, level := range open {
		known.leave(level)
	}
	for name := range h.refuted {
		known.refute(name)
	}
	if err := ctx.Err(); err != nil {
		known.leave(history.ReadUncommitted)
		return err
	}
	registers := h.hasRegisters()
	if known.leave(history.SnapshotIsolation); registers {
		known.leave(history.ReadAtomic)
	}
	for s, level := range slices.Backward(serializable) { // what proves one proves those before it
		if known.unknown(level) && (!registers || h.ordered(ctx, g, scope(s))) {
			known.prove(level)
		}
	}
	if registers && (len(open) == 0 || !h.hasLists()) && known.open.has(history.Causal) {
		h.visible(ctx, g, known)
	}
	h.views(ctx, g, known)
	h.likely(known)
	if known.unknown(history.StrictSerializable) {
		return cmp.Or(ctx.Err(), error(errOpen))
	}
	return nil
}

func (h *observation) hasRegisters() bool {
	return slices.ContainsFunc(h.objects, func(x object) bool { return x.register })
}

func (h *observation) hasLists() bool {
	return slices.ContainsFunc(h.objects, func(x object) bool { return x.list })
}
