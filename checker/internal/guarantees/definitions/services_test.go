package definitions

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/guarantees"
	"github.com/rashomon-io/rashomon/internal/analysis/leadership"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// seconds is how long the histories of this file are.
const seconds = 24

func at(second int) time.Duration { return time.Duration(second) * time.Second }

func checkClaim(t *testing.T, run *history.Run, model checker.Model, guarantee string) checker.Result {
	slices.SortStableFunc(run.Events, func(a, b history.Event) int { return cmp.Compare(a.Time, b.Time) })
	run.Manifest.Claim = history.Claim{Guarantees: []string{guarantee}}
	return checkWithWitnesses(t, run, model)
}

// drawLeaders returns spans that cover whole seconds, and a pause of one node.
func drawLeaders(random *rand.Rand) (spans []leadership.Span, paused string, from, to int) {
	for _, node := range []string{"n1", "n2", "n3"} {
		for _, shard := range []string{"a", "b"} {
			for begin := random.IntN(2 * seconds); begin < seconds; {
				end := begin + 1 + random.IntN(7)
				spans = append(spans, leadership.Span{Node: node, Shard: shard, From: at(begin), To: at(end), Answers: 2})
				begin = end + 1 + random.IntN(2*seconds)
			}
		}
	}
	from = random.IntN(seconds)
	return spans, "n1", from, from + 1 + random.IntN(5)
}

// The definition: for each pair of spans of one shard, count the seconds in which both nodes lead and run.
func TestOneLeaderAgrees(t *testing.T) {
	forSeeds(t, func(seed uint64) string {
		spans, paused, from, to := drawLeaders(rand.New(rand.NewPCG(seed, 1)))
		pause := history.Event{Type: history.Inject, Fault: 1, Family: family.Pause.Name, Nodes: []string{paused}, Time: at(from)}
		run := &history.Run{Events: []history.Event{pause, {Type: history.Heal, Fault: 1, Family: pause.Family, Nodes: pause.Nodes, Time: at(to)}}}
		run.Manifest.Nodes = []string{"n1", "n2", "n3"}
		run.Events = append(run.Events, history.Event{Type: leadership.EndEvent, Time: at(2 * seconds)})
		leads := func(s leadership.Span, second int) bool {
			return s.From <= at(second) && at(second) < s.To && (s.Node != paused || second < from || second >= to)
		}
		longest := 0
		for _, a := range spans {
			run.Events = append(run.Events, a.Event())
			for _, b := range spans {
				both := 0
				for second := range 2 * seconds {
					if a.Node != b.Node && a.Shard == b.Shard && leads(a, second) && leads(b, second) {
						both++
					}
				}
				longest = max(longest, both)
			}
		}
		for bound, text := range []string{"one leader", "one leader within 1s", "one leader within 2s"} {
			got := checkClaim(t, run, checker.Register, text).Guarantees[0]
			if len(spans) > 0 && got.Verdict != verdictOf(longest <= bound) {
				return fmt.Sprintf("%s: got %+v, but the longest overlap is %d s in %v, with a pause from %d to %d", text, got, longest, spans, from, to)
			}
			if want := fmt.Sprintf("the smallest bound that the run kept is %d.000 s", longest); got.Verdict == guarantees.Holds && got.Detail != want {
				return fmt.Sprintf("got %q, want %q", got.Detail, want)
			}
		}
		return ""
	})
}

// The definition: some choice of the jobs with unknown outcomes, together with the acknowledged ones, is what the last read has.
func TestWorkAgrees(t *testing.T) {
	const jobs = 4
	forSeeds(t, func(seed uint64) string {
		random := rand.New(rand.NewPCG(seed, 2))
		run := &history.Run{Events: []history.Event{{Type: history.PhaseBegins, Phase: history.Final, Time: at(seconds)}}}
		var effects []int64
		var outcomes [jobs]history.Outcome
		for job := range jobs {
			outcomes[job] = []history.Outcome{history.OK, history.OK, history.Info, history.Fail}[random.IntN(1+3*min(job, 1))]
			add := history.Operation{Process: job, Kind: history.Add, Input: history.Ints(int64(job)), Invoke: at(job), Complete: at(job + 1), Outcome: outcomes[job]}
			copies := []int{1, 1, 1, 1, 1, 1, 0, 2}[random.IntN(8)]
			if add.Outcome != history.OK && random.IntN(4) > 0 {
				copies = 0
			}
			run.History.Operations, effects = append(run.History.Operations, add), append(effects, slices.Repeat([]int64{int64(job)}, copies)...)
		}
		random.Shuffle(len(effects), func(i, j int) { effects[i], effects[j] = effects[j], effects[i] })
		for i, read := range [][]int64{effects[:random.IntN(len(effects)+1)], effects} {
			run.History.Operations = append(run.History.Operations, history.Operation{
				Process: jobs, Kind: history.ReadAll, Output: history.Ints(read...), Invoke: at(seconds/2*(i+1) + 1), Complete: at(seconds/2*(i+1) + 2), Outcome: history.OK,
			})
		}
		sorted := slices.Sorted(slices.Values(effects))
		for text, shown := range map[string][]int64{"exactly once": sorted, "at least once": slices.Compact(slices.Clone(sorted))} {
			explained := false
			for choice := range 1 << jobs {
				var done []int64
				for job, outcome := range outcomes {
					if outcome == history.OK || outcome == history.Info && choice>>job&1 == 1 {
						done = append(done, int64(job))
					}
				}
				explained = explained || slices.Equal(done, shown)
			}
			if got := checkClaim(t, run, checker.Set, text); (got.AsClaimed == checker.AsClaimed) != explained || got.AsClaimed == checker.Undecided {
				return fmt.Sprintf("%s: got %s (%s) for the outcomes %v and the effects %v", text, got.AsClaimed, got.Why(), outcomes, effects)
			}
		}
		return ""
	})
}

// The definition: no moment has two clients that were granted the lock, have not released it, and have some lease left.
func TestLeaseAgrees(t *testing.T) {
	const lease, clients = 4, 3
	forSeeds(t, func(seed uint64) string {
		random := rand.New(rand.NewPCG(seed, 3))
		run, skew := &history.Run{}, random.IntN(2)
		run.Events = []history.Event{{Type: history.Inject, Fault: 1, Family: family.Clock.Name, Nodes: []string{"n1"}, Clock: new(history.Clock)}}
		var holders [4 * seconds * clients]int // by step; no two clients act in the same one
		step := func(n int) time.Duration { return time.Duration(n) * time.Millisecond * 100 }
		for client := range clients {
			call := clients*random.IntN(seconds) + client
			granted := call + clients*(1+random.IntN(lease+1))
			released := granted + clients*(1+random.IntN(2*lease))
			run.History.Operations = append(run.History.Operations,
				history.Operation{Process: client, Kind: history.Acquire, Invoke: step(call), Complete: step(granted), Outcome: history.OK},
				history.Operation{Process: client, Kind: history.Release, Invoke: step(released), Complete: step(released + clients), Outcome: history.OK})
			for moment := granted; moment <= min(released, call+clients*(lease-skew)); moment++ {
				holders[moment]++
			}
		}
		run.Events[0].Clock.Offset = step(clients * skew)
		result := checkClaim(t, run, checker.Lock, fmt.Sprint("lock lease of ", step(clients*lease)))
		twice := slices.ContainsFunc(result.Violations, func(v anomaly.Violation) bool { return v.Anomaly == anomaly.HeldTwice })
		if twice != (slices.Max(holders[:]) > 1) || result.Verdict == checker.Unknown {
			return fmt.Sprintf("got %s %v for %+v with a skew of %d", result.Verdict, result.Violations, run.History.Operations, skew)
		}
		return ""
	})
}
