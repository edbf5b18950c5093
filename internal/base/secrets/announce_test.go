package secrets

import (
	"strings"
	"testing"
)

func TestParentMasksWhatAWorkerHasAnnounced(t *testing.T) {
	var output strings.Builder
	output.WriteString("before Hunter\xff2")
	Announcing(&output).LearnSetting("DB_PASSWORD", "Hunter\xff2")
	output.WriteString(" and after Hunter\xff2\n")
	set, rest := Announced(output.String())
	if got, want := set.Mask(rest), "before ******** and after ********\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
