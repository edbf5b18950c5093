package trial

import (
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
)

func TestTheFinalRestartNamesWhatItSpared(t *testing.T) {
	for want, dependencies := range map[string][]string{
		"nodes": nil, "nodes except the dependency n2": {"db"}, "nodes except the dependencies n2 and n3": {"db", "cache"},
	} {
		run := &history.Run{
			Manifest: history.Manifest{
				Nodes: []string{"n1", "n2", "n3"}, Roles: map[string]string{"n1": "api", "n2": "db", "n3": "cache"}, DependencyRoles: dependencies,
			},
			Events: []history.Event{
				{Time: time.Second, Type: history.PhaseBegins, Phase: history.Final},
				{Time: 3 * time.Second, Type: history.Restart, Took: time.Second, Detail: "n1 did not answer"},
			},
		}
		lost := anomaly.Violation{Anomaly: anomaly.LostCommit, Time: 4 * time.Second}
		if note := restartNote(run, lost); !strings.HasPrefix(note, " All "+want+" had been killed") {
			t.Errorf("got %q, want all %s", note, want)
		}
		if sentence := readBack(run)[0].Sentence; !strings.Contains(sentence, "when all "+want+" were killed") {
			t.Errorf("got %q, want all %s", sentence, want)
		}
	}
}
