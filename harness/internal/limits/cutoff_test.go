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
	})
}

func TestSpareTimeEndsBeforeWhatMustFollow(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		end := time.Now().Add(time.Minute + ForFinalReads)
		for _, c := range []struct {
			limits Limits
			want   time.Duration
		}{
			{Limits{}, time.Hour},
			{Limits{Cutoff: end}, 50 * time.Second},
			{Limits{Cutoff: end, Virtual: true}, time.Hour},
		} {
			if got := c.limits.Spare(time.Hour, 10*time.Second); got != c.want {
				t.Errorf("%+v: got %v, want %v", c.limits, got, c.want)
			}
		}
	})
}
