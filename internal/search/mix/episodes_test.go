package mix

import (
	"context"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/episode"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/workloads"
)

func episodesOf(trials ...spec.Trial) (all []episode.Episode) {
	for _, trial := range trials {
		for _, word := range faulttext.Split(trial.Nemesis) {
			if e, err := faulttext.ParseEpisode(word); faulttext.IsEpisode(word) && err == nil {
				all = append(all, e.Episode)
			}
		}
	}
	return all
}

// withPatterns returns the trials that have no episodes.
func withPatterns(trials []spec.Trial) []spec.Trial {
	return xslices.Filter(trials, func(trial spec.Trial) bool { return len(episodesOf(trial)) == 0 })
}

func pairsOf(episodes []episode.Episode) []episode.Pair {
	return xslices.Distinct(xslices.FlatMap(episodes, episode.Episode.Pairs))
}

func TestEpisodesCoverAllPairsSoon(t *testing.T) {
	c := packageConfig()
	c.Trial.Target.Elected = regexp.MustCompile("elected")
	possible, _ := New(t.Context(), c).Episodes()
	trials := drawAll(t, c, 40, 1, nil)
	wantPossible(t, c, trials)
	if others := len(withPatterns(trials[:20])); others < 5 || others > 9 {
		t.Errorf("%d of the first 20 seeds have patterns, want about a third", others)
	}
	if got, want := len(pairsOf(episodesOf(trials...))), len(pairsOf(possible)); got != want || want < 150 {
		t.Errorf("40 seeds have %d of %d pairs", got, want)
	}
	if others := len(withPatterns(drawAll(t, c, 140, 1, nil)[40:])); others < 65 {
		t.Errorf("only %d of the next 100 seeds have patterns", others)
	}
}

func TestEpisodesKeepToTheAllowedFaults(t *testing.T) {
	for faults, absent := range map[string][]string{
		"kill,pause":   {"partition", "moment=election", "return=", "with=", "powerloss"},
		"no-clock":     {"clock"},
		"no-partition": {"partition", "moment=election", "return=lead"},
	} {
		c := packageConfig()
		c.Fixed.Nemesis = faults
		wantDrawn(t, drawAll(t, c, 30, 1, nil), []string{"episode:leader:kill"}, absent)
	}
}

func TestUsersTimingHasNoEpisodes(t *testing.T) {
	for name, fixed := range map[string]spec.Trial{
		"a duration":    {Duration: 5 * time.Second},
		"an interval":   {Interval: time.Second},
		"operations":    {Operations: 100},
		"a variant":     {Nemesis: "kill:minority"},
		"overlap":       {Nemesis: "kill,partition,overlap"},
		"a lone node":   {Nodes: 1},
		"no rate limit": {Rate: -1},
	} {
		c := packageConfig()
		c.Fixed = fixed
		if drawn := episodesOf(drawAll(t, c, 10, 1, nil)...); len(drawn) > 0 {
			t.Errorf("with %s, a seed has %+v", name, drawn[0])
		}
	}
}

func TestLostRepliesComeAlone(t *testing.T) {
	lost := xslices.Filter(drawAll(t, packageConfig(), 3, 1, nil), func(trial spec.Trial) bool { return strings.Contains(trial.Nemesis, "lostreply") })
	if len(lost) != 1 {
		t.Fatalf("%d of the first three seeds lose replies, want one", len(lost))
	}
	trial := lost[0]
	others := len(faulttext.Split(trial.Nemesis)) - strings.Count(trial.Nemesis, "with=lostreply")
	showsDuplicates := slices.ContainsFunc(repeatableUpdates(), func(w option[string]) bool { return w.value == trial.Workload })
	if others > 0 || trial.Timeout < veryPatient || !showsDuplicates {
		t.Errorf("got %v; want no other fault, patient clients, and an update that is not idempotent", trial.Flags())
	}
}

func TestEpisodesWithoutALeader(t *testing.T) {
	c := packageConfig()
	target := &c.Trial.Target
	target.Leader, target.Leaderships, target.Elected = nil, nil, nil
	target.Claim = history.Claim{Guarantees: []string{"last writer wins", "converges"}}
	trials := drawAll(t, c, 30, 1, nil)
	wantDrawn(t, trials, []string{"episode:one:"}, []string{"episode:leader", "episode:follower", "moment=election", "return=lead", "with=clock"})
	if _, ruledOut := New(t.Context(), c).Episodes(); len(ruledOut) != 1 || !strings.Contains(ruledOut[0], "clock") {
		t.Errorf("got %q, want the reason for leaving out clocks", ruledOut)
	}
}

func TestCustomFaultsKeepToTheirShapes(t *testing.T) {
	c := packageConfig()
	inject := func(context.Context, nemesis.Hit) (string, error) { return "", nil }
	c.Families = []nemesis.Family{{Family: history.Family{Name: "evict", On: history.OnNodes, Away: true}, Shapes: nemesis.Roles("follower"), Inject: inject}}
	possible, _ := New(t.Context(), c).Episodes()
	own := xslices.Filter(possible, func(e episode.Episode) bool { return e.Outage == "evict" })
	if len(own) == 0 || slices.ContainsFunc(own, func(e episode.Episode) bool { return e.Victims != episode.Follower }) {
		t.Errorf("got %v, want episodes that evict only followers", own)
	}
	wantPossible(t, c, drawAll(t, c, 20, 1, nil))
}

func TestRolesHaveEpisodesIfOneLeads(t *testing.T) {
	c := packageConfig()
	target := &c.Trial.Target
	target.Roles = []harness.Role{{Name: "db", Count: func(int) int { return 1 }, Dependency: true}, {Name: "api"}}
	trials := drawAll(t, c, 30, 1, nil)
	if others := len(withPatterns(trials)); others < 18 || others > 22 {
		t.Errorf("%d of 30 seeds have patterns, want two thirds", others)
	}
	target.Leader, target.Leaderships, target.Elected = nil, nil, nil
	if possible, _ := New(t.Context(), c).Episodes(); len(possible) > 0 {
		t.Errorf("servers over a store have %d possible episodes", len(possible))
	}
}

func TestEpisodesInRealTime(t *testing.T) {
	c := raftConfig()
	c.Trial.World, c.Repeats = killingWorld{}, false
	trials := drawAll(t, c, 20, 1, nil)
	wantPossible(t, c, trials)
	wantDrawn(t, trials, []string{"episode:leader:kill"}, []string{"return=kill", "--sync-time", "--timeout 250ms"})
	if got := len(episodesOf(trials[0])); got != episodesInRealTime {
		t.Errorf("the first seed has %d episodes, want %d", got, episodesInRealTime)
	}
}

func TestEachWorkloadSoonHasEpisodes(t *testing.T) {
	c := packageConfig()
	c.Workloads = []harness.Workload{workloads.Register{}, workloads.Counter{}}
	counters := xslices.Filter(drawAll(t, c, 6, 1, nil), func(trial spec.Trial) bool { return trial.Workload == "counter" })
	wantDrawn(t, counters, []string{"meanwhile=many", "return=lead", "trailing_logs=1"}, nil)
}

func TestASingleNodeSoonHasEpisodes(t *testing.T) {
	c := packageConfig()
	c.Fixed.Workload = "register"
	alone := xslices.Filter(drawAll(t, c, 12, 1, nil), func(trial spec.Trial) bool { return trial.Nodes == 1 && len(episodesOf(trial)) > 0 })
	wantPossible(t, c, alone)
	wantDrawn(t, alone, []string{"episode:leader:powerloss"}, []string{"partition", "latency", "follower", "moment=election", "return=lead"})
}

func TestSomeEpisodesHaveLargeValues(t *testing.T) {
	c := packageConfig()
	c.Fixed.Workload = "register"
	c.Run = func(spec.Trial) (checker.Result, error) { return checker.Result{AsClaimed: checker.AsClaimed}, nil }
	trials := xslices.Filter(drawAll(t, c, 12, 1, nil), func(trial spec.Trial) bool { return len(episodesOf(trial)) > 0 })
	wantDrawn(t, trials[:1], nil, []string{"--value-size"})
	wantDrawn(t, trials, []string{"--value-size 8192", "--value-size 32768"}, nil)
}

func TestEpisodesHaveTheMostExtremeSettings(t *testing.T) {
	c := packageConfig()
	c.Trial.Target.Settings = []harness.Setting{
		{Name: "threshold", Values: []string{"10000", "256", "16"}},
		{Name: "size", Values: []string{"4", "64", "2"}},
		{Name: "mode", Values: []string{"a", "b", "c"}},
	}
	want := map[string]string{"threshold": "16", "size": "64", "mode": "b"}
	if got := drawAll(t, c, 1, 1, nil)[0].Settings; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
