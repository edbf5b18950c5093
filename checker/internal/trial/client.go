package trial

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/runfiles"
)

const (
	// leastImpossibleAnswers is the number of answers from nodes that were down which shows a wrong client.
	leastImpossibleAnswers = 3
	// signalDelay is how long a real process may keep running after it was killed or paused.
	signalDelay = 25 * time.Millisecond
)

// A ClientMistake describes answers that cannot have come from the nodes that the history names.
type ClientMistake struct {
	// Text says what happened and what the client probably does wrong. It is empty if there are no such answers.
	Text string
	// Certain means that updates were acknowledged while every node was down, so the history is not the system's.
	// Otherwise the client may route requests or cache reads on purpose.
	Certain bool
}

// CheckClient looks for operations that were invoked and answered while their node was killed or paused.
func CheckClient(run *history.Run) ClientMistake {
	down := downtimesOf(run)
	if !run.IsTrial() || len(down) == 0 {
		return ClientMistake{}
	}
	nodes := run.Nodes()
	var reads, updates, others, withoutAnyNode int
	for o := range run.History.Each() {
		if !o.Answered() || !down.covers(o.Server(), o) {
			continue
		}
		request, sent := opclass.RequestOf(o, run.Manifest.Kinds, run.Manifest.Timeout)
		// A client may hand out IDs from a block that it has reserved, and may know by itself who holds a lock.
		needsNode := o.Kind != history.Generate && o.Kind != history.Acquire
		switch {
		case !sent:
		case request.Class == opclass.Reads:
			reads++
		case request.Class == opclass.Updates && request.Acknowledged() && needsNode:
			updates++
			if !slices.ContainsFunc(nodes, func(node string) bool { return !down.covers(node, o) }) {
				withoutAnyNode++
			}
		default:
			others++
		}
	}
	describe := func(count int, noun, advice string) ClientMistake {
		return ClientMistake{Text: fmt.Sprintf("nodes that were killed or paused answered %s. %s", plural.Count(count, noun), advice)}
	}
	switch all := reads + updates + others; {
	case withoutAnyNode >= leastImpossibleAnswers:
		mistake := "ignores the errors of updates"
		if reads > 0 {
			mistake = "ignores errors, or does not talk to these nodes"
		}
		return ClientMistake{Certain: true, Text: fmt.Sprintf(
			"The client reported %s as successful while every node was killed or paused. It probably %s. Fix the client; until then, the history says nothing about the system.",
			plural.Count(withoutAnyNode, "update"), mistake)}
	case all < leastImpossibleAnswers:
		return ClientMistake{}
	case all == reads:
		return describe(reads, "read", `The client probably caches reads, sends them to another node, or reports errors as "not found".`)
	case all == updates:
		return describe(updates, "update", "The client probably ignores their errors, or sends them to another node."+onPurpose)
	default:
		return describe(all, "operation", "The client probably uses another address than it was given, or ignores errors."+onPurpose)
	}
}

const onPurpose = " If it routes on purpose, report the node with harness.ServedBy or served_by."

// downtimes has the periods in which each node was certainly unable to answer, in order.
type downtimes map[string][]runfiles.Interval

func downtimesOf(run *history.Run) downtimes {
	down, since := downtimes{}, map[string]time.Duration{}
	for _, e := range run.Events {
		acts := e.Type == history.Inject || e.Type == history.Heal || e.Type == history.Trouble
		if on := e.Of().On; !acts || on == history.OnLinks || on == history.OnClocks {
			continue
		}
		whole := e.Processes == "" && e.Shape != marks.StalledGoroutine
		stops := whole && marks.RowOf(e.Of()).Halts
		for _, node := range e.Nodes {
			from, wasDown := since[node]
			delete(since, node) // Any other action may have started the node at an unknown time.
			switch {
			case stops && e.Type == history.Inject:
				since[node] = e.Time
			case stops && e.Type == history.Heal && wasDown:
				down.add(node, runfiles.Interval{From: from, To: e.Time - e.Took}, run.Manifest.Virtual)
			}
		}
	}
	return down
}

// add records a period. In real time it leaves out both ends, because events are recorded with some delay.
func (d downtimes) add(node string, period runfiles.Interval, virtual bool) {
	if !virtual {
		period.To -= signalDelay + (period.To-period.From)/10
		period.From += signalDelay
	}
	if period.From < period.To {
		d[node] = append(d[node], period)
	}
}

// covers reports whether the node was down during the whole operation.
func (d downtimes) covers(node string, o *history.Operation) bool {
	periods := d[node]
	begun, _ := slices.BinarySearchFunc(periods, o.Invoke, func(p runfiles.Interval, at time.Duration) int { return cmp.Compare(p.From, at) })
	return begun > 0 && o.Complete < periods[begun-1].To
}
