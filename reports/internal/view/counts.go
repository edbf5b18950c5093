package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/modeltable"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// countRows are what the result counts beside the figures, if there is anything to count.
func countRows(r checker.Result) (rows [][]string) {
	add := func(name, value string) { rows = append(rows, []string{name, value}) }
	if changes := r.Statistics.MemberChanges; len(changes) > 0 {
		add("membership changes", membersChanged(changes))
	}
	if s := r.Set; s != nil {
		add("set: ok / lost / stale", slashed(s.OK, s.Lost, s.Stale))
		add("set: recovered / never read", slashed(s.Recovered, s.NeverRead))
		add("set: unexpected", slashed(s.Unexpected))
	}
	if q := r.Queue; q != nil {
		add("queue: acknowledged / dequeued", slashed(q.Acknowledged, q.Dequeued))
		add("queue: duplicated / unexpected", slashed(q.Duplicated, q.Unexpected))
		if !modeltable.Of(r.Model).Unordered {
			add("queue: out of order / not empty", slashed(q.OutOfOrder, q.NotEmpty))
		}
	}
	if l := r.Lock; l != nil && lacksFencing(modeltable.Of(r.Model)) {
		add("lock: acquired", slashed(l.Holds))
	} else if l != nil {
		add("lock: acquired / held twice", slashed(l.Holds, l.HeldTwice))
		add("lock: uses accepted / refused", slashed(l.Uses, l.Refused))
		add("lock: unprotected uses", slashed(l.Corrupted))
	}
	if c := r.Counter; c != nil {
		add("counter: acknowledged / unknown", fmt.Sprintf("%d / %d", c.Acknowledged, c.Unknown))
		add("counter: allowed final value, amount lost", fmt.Sprintf("%d to %d, %d to %d", c.FinalLeast, c.FinalMost, c.LostLeast, c.LostMost))
	}
	if b := r.Bank; b != nil {
		ordered := "no"
		if b.Ordered {
			ordered = "yes"
		}
		add("bank: transfers ok / refused / unknown", slashed(b.Transferred, b.Refused, b.Unknown))
		add("bank: wrong totals / negative balances", slashed(b.WrongTotal, b.Negative))
		add("bank: valid order found", ordered)
	}
	if i := r.IDs; i != nil {
		add("ids: issued / duplicated", slashed(i.Acknowledged, i.Duplicated))
	}
	if l := r.Log; l != nil && modeltable.Of(r.Model).Has(history.Poll) {
		add("messages: acknowledged / recovered", slashed(l.Acknowledged, l.Recovered))
		add("messages: lost / duplicated / unexpected", slashed(l.Lost, l.Twice, l.Unexpected))
		add("offsets: reused / out of order / skipped", slashed(l.Reused, l.WentBack, l.Gaps))
	} else if l != nil {
		add("log: acknowledged / recovered", slashed(l.Acknowledged, l.Recovered))
		add("log: lost / stale / unexpected", slashed(l.Lost, l.Stale, l.Unexpected))
		add("log: offsets reused / out of order / gaps", slashed(l.Reused, l.WentBack, l.Gaps))
		add("log: appended twice", slashed(l.Twice))
	}
	if c := r.AtomicCommit; c != nil {
		add("transactions: committed / aborted / unknown", slashed(c.Committed, c.Aborted, c.Unknown))
		add("transactions in doubt: at any time / at the end", slashed(c.InDoubt, c.Undecided))
		add("account lock time: median, max", Duration(c.HeldMedian)+", "+Duration(c.HeldMax))
	}
	if t := r.Transactions; t != nil {
		add("transactions: committed / aborted / unknown", slashed(t.Committed, t.Aborted, t.Unknown))
		add("strongest isolation level not refuted", cmp.Or(strings.Join(t.Strongest, ", "), "none"))
		if len(t.Open) > 0 {
			add("isolation levels neither proven nor refuted", strings.Join(t.Open, ", "))
		}
	}
	return rows
}

// membersChanged says how long it took nodes to join or leave, and what clients got meanwhile.
func membersChanged(changes []statistics.MemberChange) string {
	took := xslices.Map(changes, func(c statistics.MemberChange) time.Duration { return c.Took })
	operations := xslices.Sum(changes, func(c statistics.MemberChange) int { return c.Operations })
	unanswered := xslices.Sum(changes, func(c statistics.MemberChange) int { return c.Unanswered })
	slices.Sort(took)
	return fmt.Sprintf("%s: median %s, max %s; %s of %s unanswered during changes", Counted(len(changes), "change"),
		Duration(took[len(took)/2]), Duration(took[len(took)-1]), Count(unanswered), Counted(operations, "operation"))
}

// slashed is counts side by side: "12 / 3".
func slashed(counts ...int) string {
	texts := xslices.Map(counts, Count)
	return strings.Join(texts, " / ")
}

// lacksFencing reports whether a model has locks, but no operation that uses what they protect.
func lacksFencing(model *modeltable.Model) bool {
	return model.Has(history.Acquire) && !model.Has(history.Use)
}
