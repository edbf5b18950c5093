package trial

import (
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
)

// unreadReplicas names the victims of an ordinary schedule whose data no client has read. The cues of episodes have no reason,
// because a later episode may still read the node.
func unreadReplicas(run *history.Run) (untested counts.NotTested) {
	for _, e := range run.Events {
		if cue.Of(e) != cue.Unread || e.Reason == "" {
			continue
		}
		text := "some replicas were not read, because " + oneline.Clip(sentence.OneLine(e.Reason), maxLimitBytes)
		for _, node := range e.Nodes {
			untested = append(untested, counts.Untested{Text: text, Feature: node})
		}
	}
	return untested
}
