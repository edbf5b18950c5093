package runenv

import (
	"slices"
	"testing"
)

func TestForChildren(t *testing.T) {
	t.Setenv("GOMAXPROCS", "1")
	t.Setenv("OTHER", "kept")
	for godebug, inherited := range map[string]bool{"http2client=0": true, SeedSetting + "7,tracebacklabels=1": false} {
		t.Setenv("GODEBUG", godebug)
		got := ForChildren()
		if slices.Contains(got, "GODEBUG="+godebug) != inherited || slices.Contains(got, "GOMAXPROCS=1") != inherited || !slices.Contains(got, "OTHER=kept") {
			t.Errorf("GODEBUG=%s: got %q", godebug, got)
		}
	}
}
