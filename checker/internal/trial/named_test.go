package trial

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
)

func TestAFailedFaultExplainsTheSkippedOnes(t *testing.T) {
	events := []history.Event{
		{Type: history.Skip, Family: "members", Reason: "another membership change is in progress"},
		{Type: history.Trouble, Family: "members", Reason: "n4 never joined"},
	}
	if got := neverInjected(history.Manifest{}, "members", events); !strings.Contains(got, "n4 never joined") {
		t.Errorf("got %q, want the error as the reason", got)
	}
}
