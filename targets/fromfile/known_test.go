package fromfile

import (
	"strings"
	"testing"
	"time"
)

func TestInvalidKnownFindingHasAPosition(t *testing.T) {
	_, err := Target(write(t, minimal+`claims:
  known:
    lost commit after kill: bug 1
    "node crashed in main.load: EOF": ""
`))
	if err == nil || !strings.Contains(err.Error(), "store.yaml:7:5: ") || !strings.Contains(err.Error(), "needs a reason") {
		t.Errorf("got %v, want a missing reason in line 7", err)
	}
}

func TestDurationInDays(t *testing.T) {
	target, err := Target(write(t, minimal+"tombstone-lifetime: 10d"))
	if err != nil || target.TombstoneLifetime != 240*time.Hour {
		t.Errorf("got %v, %v; want 240h", target.TombstoneLifetime, err)
	}
}
