package failedrun

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/node/codecoverage"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/runfiles"
)

// A run has the seconds at which each function ran.
type run map[string][]float64

func TestRank(t *testing.T) {
	const slot, jump = 100 * time.Millisecond, 5 * time.Second
	timeline := func(functions run) (all []codecoverage.Execution) {
		for _, function := range slices.Sorted(maps.Keys(functions)) {
			e := codecoverage.Execution{Node: "n1", Place: codecoverage.Place{Package: "example.com/kv", File: "kv.go", Function: function}}
			for _, at := range functions[function] {
				e.Slots.Add(inspect.SlotAt(time.Duration(at*float64(time.Second)), slot))
			}
			all = append(all, e)
		}
		return all
	}
	var always []float64
	for at := 0.0; at < 10; at += 0.05 {
		always = append(always, at)
	}
	for _, c := range []struct {
		name                                               string
		failing, passing, abridgedFailing, abridgedPassing run
		want                                               string
	}{
		{
			name:    "only failing continuations run it",
			failing: run{"always": always, "elsewhen": {1, 5.1}, "recovery": {9}, "*T.cause": {5.1}, "consequence": {16}},
			passing: run{"always": always, "elsewhen": {1}},
			want:    "kv.(*T).cause 5.1s, kv.recovery 9s, kv.elsewhen 5.1s",
		},
		{
			name:    "passing continuations had ended",
			failing: run{"always": always, "cause": {6}, "idleTimer": {12}}, passing: run{"always": always},
			want: "kv.cause 6s",
		},
		{
			name:    "it is rare and ran before the jump",
			failing: run{"always": always, "often": {1, 2, 3, 4, 4.8}, "rare": {4.8}, "early": {0.1}},
			passing: run{"always": always, "often": {1, 2, 3, 4, 4.8}, "rare": {4.8}, "early": {0.1}},
			want:    "kv.rare 4.8s, kv.often 4.8s",
		},
		{
			name:    "only failing abridged runs run it",
			failing: run{"always": always, "cause": {6}}, passing: run{"always": always, "cause": {6}},
			abridgedFailing: run{"always": always, "cause": {2}}, abridgedPassing: run{"always": always},
			want: "kv.cause 6s",
		},
		{
			name:    "abridged runs clear it",
			failing: run{"always": always, "harmless": {6}, "incidental": {7}, "needed": {8}}, passing: run{"always": always},
			abridgedFailing: run{"harmless": {1}, "needed": {2}}, abridgedPassing: run{"harmless": {1}},
			want: "kv.needed 8s, kv.harmless 6s, kv.incidental 7s",
		},
	} {
		r := newRanking(timeline(c.failing), slot, violatedAt)
		samples := func(functions run) []sample {
			if functions == nil {
				return nil
			}
			return []sample{{ran: r.compact(timeline(functions), history.Never)}}
		}
		all := evidence{jump: jump, window: runfiles.Interval{From: jump - slot, To: jump + slot}}
		all.near.failing, all.near.passing = samples(c.failing), samples(c.passing)
		all.abridged.failing, all.abridged.passing = samples(c.abridgedFailing), samples(c.abridgedPassing)
		var got []string
		for _, line := range r.rank(all) {
			got = append(got, line.Function+" "+line.Time.String())
		}
		if got := strings.Join(got, ", "); got != c.want {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}
