package measure

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/serving"
)

func TestAModelsReadsDoNotHideItsFailingWrites(t *testing.T) {
	var run history.Run
	for at := time.Duration(0); at < time.Second; at += 10 * time.Millisecond {
		run.History.Operations = append(run.History.Operations,
			history.Operation{Node: "n1", Kind: serving.ModelRead, Invoke: at, Complete: at + 1, Outcome: history.OK},
			history.Operation{Node: "n1", Kind: "op", Invoke: at, Complete: at + 1, Outcome: history.Fail, Error: "no quorum"})
	}
	for class, want := range map[serving.Class]time.Duration{serving.Reads: time.Second, serving.Updates: 0} {
		if got := newRequests(&run).service(class, []string{"n1"}, Span{0, time.Second}); !got.Measured() || got.Up() != want {
			t.Errorf("%s: got %+v, want service for %v", class, got, want)
		}
	}
}
