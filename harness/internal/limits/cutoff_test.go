package limits

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestACutoffShortensOnlyOptionalWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := Limits{Cutoff: time.Now().Add(time.Minute + ForFinalReads)}
		if !l.Affords(time.Minute) || l.Affords(time.Minute+time.Second) {
			t.Error("an optional wait must end in time for the final reads, and no sooner")
		}
		if !l.Fits(time.Hour, ForFinalReads) {
			t.Error("a wait that the verdict needs was shortened")
		}
	})
}
