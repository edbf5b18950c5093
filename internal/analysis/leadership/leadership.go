// Package leadership describes the events in which a trial records when each node said that it leads.
package leadership

import (
	"errors"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// The types of events.
const (
	// SpanEvent is a [Span].
	SpanEvent history.EventType = "led"
	// EndEvent follows the wait for leaders after the faults, and Took is the length of that. Its Detail names what had no
	// leader, and its Nodes still led the same shard. Its Reason says why the wait was cut short, if it was.
	EndEvent history.EventType = "leaders-end"
	// RivalsEvent names nodes that led the same shard in two queries, in a trial that does not record spans.
	RivalsEvent history.EventType = "rival-leaders"
	// SharedTermEvent names nodes of one group that have all logged their election for the term and shard in its Detail.
	// It names a node once for each line, and is recorded at the end of the trial. Its Reason says why those may be
	// different elections. Its Mode is marks.Restarted if a line follows a restart of its node, or else [Answered] or empty.
	SharedTermEvent history.EventType = "shared-term"
)

// Answered is the Mode of a SharedTermEvent whose nodes have instead claimed the term in the same answers to the leader query.
const Answered = "answered"

// MatchesOthers is the Reason of a SharedTermEvent if many nodes log each term.
const MatchesOthers = "more than two lines name one term, so the pattern for elections may also match followers, or several shards"

// MaxSpans limits the spans that a run records.
const MaxSpans = 100_000

// ErrNoLeader is wrapped by the error of a query that every node has answered with no.
var ErrNoLeader = errors.New("no node reports being the leader")

// The counters of a SpanEvent.
const (
	from    history.Counter = "from_ns"
	to      history.Counter = "to_ns"
	answers history.Counter = "answers"
	resumes history.Counter = "resumes"
	unseen  history.Counter = "unseen_until_ns"
)

// A Span is a series of consecutive answers in which a node said that it leads a shard, without a restart or a new term.
type Span struct {
	Node, Shard string
	// From is when the first answer arrived, and To when the last query was sent. The node certainly led in between. After a
	// single answer To is the earlier one, and the node led at some moment in between.
	From, To time.Duration
	Answers  int64
	// Resumes means that only failed queries separate it from the node's previous span, so the node may have led in between.
	Resumes bool
	// UnseenUntil is when the last query was sent of those that failed after the span, or zero if none did.
	UnseenUntil time.Duration
}

// Event returns the span's event.
func (s Span) Event() history.Event {
	counts := map[history.Counter]int64{from: int64(s.From), to: int64(s.To), answers: s.Answers}
	if s.Resumes {
		counts[resumes] = 1
	}
	if s.UnseenUntil > 0 {
		counts[unseen] = int64(s.UnseenUntil)
	}
	return history.Event{
		Type: SpanEvent, Time: max(s.From, s.To), Took: max(s.To-s.From, 0), Nodes: []string{s.Node}, Detail: s.Shard,
		Activity: &history.Activity{Counts: counts},
	}
}

// SpansOf returns the spans among the events.
func SpansOf(events []history.Event) []Span {
	return xslices.FilterMap(events, func(e history.Event) (Span, bool) {
		if e.Type != SpanEvent || e.Activity == nil || len(e.Nodes) != 1 {
			return Span{}, false
		}
		counts := e.Activity.Counts
		return Span{
			Node: e.Nodes[0], Shard: e.Detail, From: time.Duration(counts[from]), To: time.Duration(counts[to]),
			Answers: counts[answers], Resumes: counts[resumes] > 0, UnseenUntil: time.Duration(counts[unseen]),
		}, true
	})
}

// EndOf returns the EndEvent among the events, or the zero value.
func EndOf(events []history.Event) history.Event {
	return xslices.Find(events, func(e history.Event) bool { return e.Type == EndEvent })
}
