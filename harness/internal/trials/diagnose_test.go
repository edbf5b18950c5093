package trials

import (
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/internal/feature/worker"
)

func TestDiagnoseSaysWhyItCannotExplain(t *testing.T) {
	var progress strings.Builder
	explanation, _ := new(Workers).Diagnose(t.Context(), t.TempDir(), Diagnosis{Explain: time.Minute, Progress: &progress})
	if explanation != nil || !strings.Contains(progress.String(), worker.NotDeterministic) {
		t.Errorf("got explanation %v and message %q", explanation, progress.String())
	}
}
