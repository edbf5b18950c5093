package trial

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/identity"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/base/stacks"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
)

// crashes are the nodes that ended by themselves, one violation for each node and signature; those that did not
// come back after a power loss are told apart.
func crashes(run *history.Run, ended exits) []anomaly.Violation {
	var others, unstarted []history.Event
	for _, e := range ended.crashes {
		if neverBack(run, e) {
			unstarted = append(unstarted, e)
		} else {
			others = append(others, e)
		}
	}
	return slices.Concat(ended.violations(run, anomaly.NodeCrashed, others), ended.violations(run, anomaly.NoRestart, unstarted), ended.loops(run))
}

// neverBack: the node has lost power before, and has answered nothing since.
func neverBack(run *history.Run, crash history.Event) bool {
	node, lost := crash.Nodes[0], history.Never
	for _, e := range run.Events {
		if e.Type == history.Inject && marks.RowOf(e.Of()).LosesUnsyncedData && e.Time <= crash.Time && slices.Contains(e.Nodes, node) {
			lost = e.Time
		}
	}
	if lost == history.Never {
		return false
	}
	answer, _ := service.AnswersOf(run).First(lost, node)
	return answer.To > crash.Time
}

func (x exits) violations(run *history.Run, name anomaly.Name, crashes []history.Event) []anomaly.Violation {
	var all []anomaly.Violation
	for _, own := range alike(run, crashes) {
		node := own[0].Nodes[0]
		e, often := own[0], ""
		if len(own) > 1 {
			often = fmt.Sprintf(" %d times, first", len(own))
		}
		text := fmt.Sprintf("%s crashed%s at %s", node, often, timespan.InSeconds(e.Time))
		if e.Detail != "" {
			text += " with " + e.Detail
		}
		text += sinceRestart(run, e) + incident.StaysDown(own...)
		before := e.Time - 1
		faults := sentence.Faults(run, sentence.Span{From: before, To: before}, node)
		text += faults
		if e.Reason != "" {
			text += "; " + quoteLog(e.Reason)
		}
		text = strings.TrimRight(text, ".") + "." + x.advice(run, e) + narrowAdvice(run, e, name)
		all = append(all, anomaly.Violation{Anomaly: name, Time: e.Time, Sentence: text, Circumstances: faults, Node: node, Identity: crashID(run, e).String()})
	}
	return all
}

// sinceRestart returns a clause about the restart before a crash, if the node has answered nothing in between.
func sinceRestart(run *history.Run, crash history.Event) string {
	node := crash.Nodes[0]
	for _, f := range sentence.FaultsUntil(run.Events, crash.Time) { // the last to end comes first
		restarted := f.Heal != nil && marks.RowOf(f.Of()).Restarts() && slices.Contains(f.Nodes, node)
		if !restarted {
			continue
		}
		if answer, _ := service.AnswersOf(run).First(f.End, node); answer.To <= crash.Time {
			return ""
		}
		return fmt.Sprintf(", %s after the restart that followed its %s", timespan.InSeconds(crash.Time-f.End), f.Noun())
	}
	return ""
}

// quoteLog quotes the last lines of a log. Reports cut a long sentence short, so a long quotation begins with its last line,
// which usually has the cause. In a stack trace, the cause comes first anyway.
func quoteLog(lines string) string {
	const long = 200 // bytes
	lines = strings.TrimSpace(lines)
	last := strings.LastIndexByte(lines, '\n')
	if len(lines) <= long || last < 0 || stacks.HasTrace(lines) {
		return "its log ends with: " + sentence.OneLine(stacks.Brief(lines))
	}
	return "its log ends with: " + sentence.OneLine(lines[last:]) + "; before that: " + sentence.OneLine(lines[:last])
}

// stays: what the fault did to its nodes' files is not undone.
func stays(f incident.Incident) bool { return marks.RowOf(f.Of()).Damages() }

// forbiddenLines are the lines in logs that match the target's patterns.
func forbiddenLines(run *history.Run) []anomaly.Violation {
	var all []anomaly.Violation
	for _, e := range run.Events {
		if e.Type == history.Logged && len(e.Nodes) > 0 && !excused(run, e) {
			advice := narrowAdvice(run, e, anomaly.LogPattern)
			if advice != "" {
				advice = "." + advice
			}
			all = append(all, anomaly.Violation{
				Anomaly: anomaly.LogPattern, Time: e.Time, Node: e.Nodes[0], Identity: identity.OfLine(e.Reason).String(),
				Sentence: fmt.Sprintf("%s logged a line that matches a forbidden pattern, in %s: %s", e.Nodes[0], e.Detail, sentence.OneLine(e.Reason)) + advice,
			})
		}
	}
	return all
}
