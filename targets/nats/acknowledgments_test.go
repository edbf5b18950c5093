package nats

import (
	"testing"
	"time"
)

func TestOnlyADeliveryAfterTheConfirmationCountsTwice(t *testing.T) {
	a, at := acknowledgments{confirmed: map[uint64]time.Time{}}, func(second int64) time.Time { return time.Unix(second, 0) }
	for _, step := range []struct {
		sequence   uint64
		began, now int64
		want       bool
	}{{7, 1, 3, true}, {7, 2, 4, false}, {8, 2, 4, true}, {7, 4, 5, true}} {
		if got := a.claim(step.sequence, at(step.began), at(step.now)); got != step.want {
			t.Errorf("%+v: got %t", step, got)
		}
	}
}
