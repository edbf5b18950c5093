package commits

import (
	"cmp"
	"fmt"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
)

// The words for decisions.
var did = map[int64]string{history.DecidedCommit: "committed", history.DecidedAbort: "aborted", history.NotDecided: "not decided"}

// said is "n4 told p9 at 5.010 s that it had aborted transaction 17"; what stands for the
// transaction.
func said(t sentence.Teller, a *answer, told, what string) string {
	of := "it had " + did[a.decision] + " " + what
	if !a.own {
		of = what + " was " + did[a.decision]
	}
	return saidThat(t, a, told, of)
}

// saidThat is like said, with any clause after "that".
func saidThat(t sentence.Teller, a *answer, told, clause string) string {
	return fmt.Sprintf("%s %s p%d%s that %s", cmp.Or(a.Node, "a node"), told, a.Process, t.At(a.Complete), clause)
}

func (t *transaction) String() string { return fmt.Sprint("transaction ", t.number) }

func conflict(of *transaction, later, earlier *answer) func(sentence.Teller) string {
	return func(t sentence.Teller) string {
		return said(t, later, "reported to", of.String()) + ", but " + said(t, earlier, "had reported to", "it")
	}
}

func forced(of *transaction, committed *answer) func(sentence.Teller) string {
	return func(t sentence.Teller) string {
		return fmt.Sprintf("%s, although %s was required to vote no", said(t, committed, "reported to", of.String()), of.refusing)
	}
}

func needless(of *transaction) func(sentence.Teller) string {
	return func(t sentence.Teller) string {
		a := of.first(history.DecidedAbort)
		return fmt.Sprintf("%s, although %s could all commit it: the call returned after %.3g ms, before any timeout could expire",
			said(t, a, "reported to", of.String()), plural.And(of.nodes), float64(of.asked.Complete-of.asked.Invoke)/float64(time.Millisecond))
	}
}

func unvoted(of *transaction, last, committed *answer) func(sentence.Teller) string {
	return func(t sentence.Teller) string {
		text := said(t, last, "reported to", of.String())
		if last.own && last.decision == history.NotDecided {
			text = saidThat(t, last, "reported to", "it had no record of "+of.String())
		}
		return text + ", so it cannot have voted yes, but " + said(t, committed, "had reported to", "it")
	}
}

func undecided(of *transaction, last *answer) func(sentence.Teller) string {
	return func(t sentence.Teller) string {
		return fmt.Sprintf("%s, %s after the client's call had ended", said(t, last, "reported to", of.String()), timespan.InSeconds(last.Invoke-of.asked.Complete))
	}
}
