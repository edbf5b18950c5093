package loss

import (
	"math/rand/v2"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// The search skips edges, which may overlap and have any length, so it is compared with a look at each.
func TestDistanceIsThatOfTheNearestEdge(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	milliseconds := func(below int) time.Duration { return time.Duration(random.IntN(below)) * time.Millisecond }
	for range 2_000 {
		run := new(history.Run)
		for range random.IntN(8) {
			took := milliseconds(300)
			run.Events = append(run.Events, history.Event{Type: history.Crash, Time: took + milliseconds(1_000), Took: took})
		}
		o := history.Operation{Invoke: milliseconds(1_300)}
		o.Complete = o.Invoke + milliseconds(100)

		want := history.Never
		for _, e := range run.Events {
			want = min(want, max(e.Time-e.Took-o.Complete, o.Invoke-e.Time, 0))
		}
		if got := EdgesOf(run).Distance(&o); got != want {
			t.Fatalf("the distance of %v to %v from %+v is %v, want %v", o.Invoke, o.Complete, run.Events, got, want)
		}
	}
}
