package checker

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/simulate"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

func TestEachLossCountsOnce(t *testing.T) {
	const writes = "p1 n1 write x 1 [0,1] ok; p1 n1 write x 2 [2,3] ok; final at 90;"
	for name, c := range map[string]struct {
		model   Model
		history string
		lost    int
		seconds []float64
	}{
		"two proofs of one loss": {Register, writes + "p1 n1 cas x 1 3 [4,5] ok; p1 n1 read x -> 1 [91,92] ok", 2, []float64{3, 5}},
		"a swap, and a client's last read": {Register, writes + "p1 n1 cas x 1 3 [4,5] ok; p1 n1 write y 1 [6,7] ok;" +
			"p1 n1 read y -> 1 [91,92] ok; p1 n1 read y [93,94] ok", 2, []float64{3, 7}},
		"a delete":                   {Register, writes + "p1 n1 delete x [4,5] ok; p1 n1 read x -> 2 [91,92] ok", 1, []float64{5}},
		"a write in the final phase": {Register, writes + "p1 n1 write x 3 [91,92] ok; p1 n1 read x -> 2 [93,94] ok", 1, []float64{92}},
		"an element that a client no longer reads": {Set, "p1 n1 add s 1 [0,1] ok; final at 90;" +
			"p1 n1 read-all s -> 1 [91,92] ok; p1 n1 read-all s [93,94] ok", 1, []float64{1}},
		"no final phase": {Queue, "p1 n1 enqueue q 1 [0,1] ok; p1 n1 dequeue q [2,3] ok", 1, []float64{1}},
		"a counter that also decreases": {Counter, "p1 n1 increment c 2 [0,1] ok; p1 n1 increment c -1 [2,3] ok; final at 90;" +
			"p1 n1 read c -> -1 [91,92] ok", 1, nil},
	} {
		r := checkScript(t, c.model, c.history, history.Claim{})
		if r.LostCommits.Certain != c.lost || r.StaleReads.Certain > 0 || !slices.Equal(xslices.Map(r.LostAt, time.Duration.Seconds), c.seconds) {
			t.Errorf("%s: %v lost at %v and %v stale, want %d at %v and none", name, r.LostCommits, r.LostAt, r.StaleReads, c.lost, c.seconds)
		}
	}
}

func TestLostAtHasNoLimit(t *testing.T) {
	var adds strings.Builder
	for i := range 2 * maxLosses {
		fmt.Fprintf(&adds, "p1 n1 add s %d [1,1] ok;", i)
	}
	r := checkScript(t, Set, adds.String()+"final at 90; p1 n1 read-all s [91,92] ok", history.Claim{})
	if len(r.Lost) != maxLosses || len(r.LostAt) != 2*maxLosses {
		t.Errorf("%d losses are named, and %d have a time", len(r.Lost), len(r.LostAt))
	}
}

// BenchmarkLostAtEnd checks 100 registers, of which some lose their last write.
func BenchmarkLostAtEnd(b *testing.B) {
	for _, lossy := range []int{0, 10, 100} {
		b.Run(fmt.Sprintf("lossy=%d", lossy), func(b *testing.B) {
			operations := simulate.Valid(200_000, 100, 20)
			end := slices.Max(xslices.Map(operations, func(o history.Operation) time.Duration { return o.Complete }))
			for i, key := range xslices.Distinct(xslices.Map(operations, func(o history.Operation) string { return o.Key })) {
				add := func(o history.Operation, at time.Duration) {
					o.Process, o.Key, o.Outcome = i, key, history.OK
					o.Invoke, o.Complete = end+at, end+at
					operations = append(operations, o)
				}
				add(history.Operation{Kind: history.Write, Input: history.Ints(-1)}, 1)
				if i < lossy {
					add(history.Operation{Kind: history.Write, Input: history.Ints(-2)}, 2)
				}
				add(history.Operation{Kind: history.Read, Output: history.Ints(-1)}, 4)
			}
			run := &history.Run{
				History: history.History{Operations: operations},
				Events:  []history.Event{{Type: history.PhaseBegins, Phase: history.Final, Time: end + 3}},
			}
			for b.Loop() {
				if r := Check(b.Context(), run, Register, Options{}); r.LostCommits.Certain != lossy {
					b.Fatalf("%v lost", r.LostCommits)
				}
			}
		})
	}
}
