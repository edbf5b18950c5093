package checker

import (
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/script"
)

// In these runs, a write also returns the old value, as a swap does.
func TestAFinalReadMayAlsoUpdate(t *testing.T) {
	const healed = "recovery at 100\n final at 300\n done at 400\n"
	for last, want := range map[string]string{
		"p1 n2 write x 13 [310,311] ok\n": "",
		"p1 n2 write x 13 [210,211] ok\n": "1 of 13 acknowledged updates were not read back",
		"p1 n2 write y 13 [310,311] ok\n": "12 of 12 acknowledged updates were not read back",
	} {
		run := script.Parse(t, served()+last+healed)
		run.Manifest.Version = history.Version
		swap := history.Kinds(nil).Of(history.Write)
		swap.Reads = true
		run.Manifest.Kinds = history.Kinds{history.Write: swap}
		result := Check(t.Context(), run, Register, Options{})
		if (result.AsClaimed == AsClaimed) != (want == "") || !strings.Contains(result.Reason, want) {
			t.Errorf("%sgot %s (%s), want %q", last, result.AsClaimed, result.Reason, want)
		}
	}
}
