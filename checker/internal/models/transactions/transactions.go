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
// visible. For more, an order of all transactions is looked for that explains every read; see
// solver. The same search decides snapshot isolation where the order of appends is not known.
//
// # Repeated values
//
// If a value is written twice to a key, or a key is deleted, a search also has to find the write that each
// read saw; see repeating.
//
// # Claims
//
// The search for a claimed level may take the whole time budget. Other levels get a fixed amount
// of work, or none in a long imported history, and may stay open; see demand.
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
//
// # The order of register writes
//
// It is not recorded. For any two writes, one must precede the other, together with all its readers. Like Cobra (OSDI
// 2020) and PolySI (VLDB 2023), the checker prunes and searches:
//
//  1. Start from the order of acknowledgement, and try the real-time levels first, since they imply the others. If
//     the times contradict the reads, as in logs that were joined client by client, estimate when each transaction
//     ran instead.
//  2. Where a read contradicts the order, choose an order for the two writes. Learn from choices that close a cycle.
//  3. Where progress stalls, add every edge that reachability forces within a window of nearby transactions.
//  4. Replay the final order against the recorded reads.
package transactions

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
)

const errOpen = court.Reason("the search could neither find nor rule out a valid order of the writes in time; raise --check-time, or use the list-append workload, whose reads reveal that order")

// Decide judges a history of transactions. Valid means that no anomaly was found and that the
// claimed levels hold, by default strict serializability; the counts say which levels it had.
func Decide(ctx context.Context, run *history.Run, budget court.Budget) (*model.Answer, *counts.Transactions) {
	answer, figures, known := model.NewAnswer(), &counts.Transactions{}, &levels{}
	claim := policy.Of(run.Manifest.Claim)
	claimed, needed := demand(run, claim)
	judged := 0
	answer.EachKey(ctx, run, budget, "transactions", func(ctx context.Context, memory *court.Memory, key string, operations []*history.Operation) (model.Confirmed, error) {
		judged++
		for _, o := range operations {
			figures.Add(o.Outcome)
		}
		part := &levels{}
		defer func() { known.add(*part) }()
		h, err := observeBy(operations, !claim.IgnoresRealTime())
		if err == errRepeats {
			answer.Decided(model.Search, err.Error(), key)
			r := &repeating{parsed: parse(operations), key: key, claimed: claimed, memory: budget.MemoryBytes, known: part}
			return r.confirmed(ctx, memory, claim)
		}
		answer.Decided(model.Polynomial, "reads reveal the order of transactions", key)
		if err != nil {
			part.leave(history.ReadUncommitted)
			return model.Confirmed{First: history.Never}, err
		}
		h.claimed, h.needed, h.memory = claimed, needed, memory
		h.exceptions = claim.AllowsSomeByName()
		searching, cancel := beforeConfirming(ctx)
		err = h.judge(searching, part)
		cancel()
		confirmed, unconfirmed := model.Confirm(ctx, memory, h.candidates(key))
		part.confirm(confirmed.Candidates)
		switch {
		case part.undecided()&claimed != 0:
			err = cmp.Or(err, error(court.ErrUnconfirmed))
		case (part.open|part.refuted)&claimed == 0 && !errors.Is(unconfirmed, court.ErrDisagree):
			unconfirmed = nil // the claim holds, and allows whatever was not confirmed
		}
		return confirmed, cmp.Or(unconfirmed, err)
	})
	if judged < answer.Keys { // the time was over
		known.leave(history.ReadUncommitted)
	}
	known.report(figures)
	return answer, figures
}

// beforeConfirming keeps a tenth of the remaining time for confirming what was found.
func beforeConfirming(ctx context.Context) (context.Context, context.CancelFunc) {
	deadline, bounded := ctx.Deadline()
	if !bounded {
		return context.WithCancel(ctx)
	}
	return context.WithDeadline(ctx, deadline.Add(-time.Until(deadline)/10))
}

// judge finds which levels a history had. The error says why a claimed level is undecided.
func (h *observation) judge(ctx context.Context, known *levels) error {
	g := h.dependencies()
	component, cyclic := g.components(before)
	registers := h.hasRegisters()
	if cyclic || registers {
		known.open |= everyLevel &^ h.needed
	}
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
	if known.leave(history.SnapshotIsolation); registers {
		known.leave(history.ReadAtomic)
	}
	for _, level := range slices.Backward(serializable) { // what proves one proves those before it
		if !registers && known.unknown(level) && (!cyclic || h.needed.has(level)) {
			known.prove(level)
		}
	}
	s := h.search(g, known)
	defer s.release()
	if h.needsOrder() { // an order proves the weaker levels at once, but they explain a violation better
		s.round(ctx, false)
	}
	if registers && (len(open) == 0 || !h.hasLists()) && known.open&h.needed&implied[slices.Index(history.Isolation, history.Causal)] != 0 {
		shares := 1
		if h.claimed&implying(history.SnapshotIsolation) != 0 {
			shares = 2
		}
		share, cancel := court.Share(ctx, shares)
		h.visible(share, g, known)
		cancel()
	}
	h.views(ctx, g, known)
	if h.needsOrder() {
		s.finish(ctx)
	}
	switch {
	case known.undecided()&h.claimed == 0:
		return nil
	case errors.Is(ctx.Err(), context.Canceled):
		return ctx.Err()
	}
	return cmp.Or(s.err, error(errOpen))
}

func (h *observation) hasRegisters() bool {
	return slices.ContainsFunc(h.objects, func(x object) bool { return x.register })
}

func (h *observation) hasLists() bool {
	return slices.ContainsFunc(h.objects, func(x object) bool { return x.list })
}
