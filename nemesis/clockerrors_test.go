package nemesis

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

func TestClockErrorsBeginSmallIfTheLastWriterWins(t *testing.T) {
	const duration, small = 40 * time.Second, 200 * time.Millisecond
	for text, wantSmall := range map[string]bool{"clock": true, "clock:jump": false} {
		adapted, _ := parse(t, text, 0).ForClaim(history.Claim{Guarantees: []string{history.LastWriterWins}})
		s := adapted.(Schedule)
		faults, _, err := s.plan(cluster.Names(3), nil, duration, rand.New(rand.NewPCG(1, 0)))
		if err != nil || !s.smallClockErrors {
			t.Fatalf("%s: %+v, %v", text, s, err)
		}
		s.limitClockErrors(faults, duration/2)
		var largest [2]time.Duration // in each half
		for _, f := range faults {
			half := min(2*f.begin/duration, 1)
			largest[half] = max(largest[half], f.Clock.Offset.Abs())
		}
		if (largest[0] <= small) != wantSmall || largest[1] <= small {
			t.Errorf("%s: the largest errors of the halves are %v", text, largest)
		}
	}
}
