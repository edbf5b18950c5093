package nemesis

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// servingStage returns a stage on which every running node serves and accepts updates, as long as works returns true.
func servingStage(f *fake, duration time.Duration, works func() bool) harness.Stage {
	stage := f.stage(duration, 1)
	stage.Serves = func(node cluster.Node, _ time.Duration) bool { return works() && f.State(node) == cluster.Running }
	stage.Updated = func(within time.Duration) []cluster.Node {
		return xslices.Filter(f.Nodes(), func(node cluster.Node) bool { return stage.Serves(node, within) })
	}
	return stage
}

func always() bool { return true }

// stepsOf returns the injected and healed faults, and the ends of the episodes.
func stepsOf(f *fake) []string {
	return xslices.FilterMap(f.events, func(e history.Event) (string, bool) {
		if cue.Of(e) == cue.End {
			return strings.TrimSpace("end " + e.Reason), true
		}
		return string(e.Type) + " " + e.Family + " " + strings.Join(e.Nodes, " "), e.Type == history.Inject || e.Type == history.Heal
	})
}

func TestBothFaultsOfAnEpisodeHitTheSameNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake(5)
		f.leader = func() (cluster.Node, error) { return "n4", nil }
		schedule := parse(t, "episode:leader:pause:with=clock-back,episode:leader:kill:with=clock-forward,max-skew=1h", 0)
		wantHealed(t, f, schedule.Play(t.Context(), servingStage(f, time.Minute, always)))
		want := []string{
			"inject clock n4", "inject pause n4", "heal pause n4", "heal clock n4", "end",
			"inject clock n4", "inject kill n4", "heal kill n4", "heal clock n4", "end",
		}
		if got := stepsOf(f); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
		offsets := xslices.FilterMap(f.events, func(e history.Event) (time.Duration, bool) {
			if e.Type != history.Inject || e.Clock == nil {
				return 0, false
			}
			return e.Clock.Offset, true
		})
		if back, forward := -offsets[0], offsets[1]; min(back, forward) < time.Minute || max(back, forward) > time.Hour {
			t.Errorf("the clocks jumped by %v; want back and then forward, by a minute to an hour", offsets)
		}
	})
}

// A further fault could cure the system, and so hide that it had not recovered.
func TestEpisodesEndIfTheSystemDoesNotRecover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake(3)
		works := func() bool { return f.count(history.Heal) == 0 }
		schedule := parse(t, "episode:one:kill,episode:one:pause,episode:one:pause:moment=early", 0)
		wantHealed(t, f, schedule.Play(t.Context(), servingStage(f, 5*time.Minute, works)))
		unrecovered := "end " + errUnrecovered.Error()
		if got := stepsOf(f); len(got) != 5 || got[3] != unrecovered || got[4] != unrecovered {
			t.Errorf("got %q, want only the kill", got)
		}
	})
}

func TestANodeThatNeverLeadsIsNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake(3)
		f.leader = func() (cluster.Node, error) { return "n1", nil }
		wantHealed(t, f, parse(t, "episode:follower:pause:return=lead", 0).Play(t.Context(), servingStage(f, 5*time.Minute, always)))
		victims := xslices.Find(f.events, func(e history.Event) bool { return cue.Of(e) == cue.Away }).Nodes
		unread := xslices.Find(f.events, func(e history.Event) bool { return cue.Of(e) == cue.Unread }).Nodes
		if len(victims) != 1 || victims[0] == "n1" || !slices.Equal(unread, victims) {
			t.Errorf("the victims are %v and the unread nodes %v, want the same follower", victims, unread)
		}
		if got := xslices.Count(stepsOf(f), func(step string) bool { return step == "inject partition n1" }); got != promotionTries {
			t.Errorf("the leader was cut off %d times, want %d", got, promotionTries)
		}
	})
}

func TestAFixedPrimaryIsRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake(3)
		stage := servingStage(f, 5*time.Minute, func() bool { return f.State("n1") == cluster.Running })
		wantHealed(t, f, parse(t, "episode:leader:kill:return=lead", 0).Play(t.Context(), stage))
		if read := xslices.Find(f.events, func(e history.Event) bool { return cue.Of(e) == cue.Read }).Nodes; !slices.Equal(read, []string{"n1"}) {
			t.Errorf("read %v, want the primary", read)
		}
	})
}

func TestAVictimIsCrashedWhileItCatchesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake(3)
		wantHealed(t, f, parse(t, "episode:leader:pause:return=kill", 0).Play(t.Context(), servingStage(f, 5*time.Minute, always)))
		restart := []string{"inject partition n1", "heal kill n1", "heal partition n1", "inject kill n1"}
		want := slices.Concat(
			[]string{"inject pause n1", "heal pause n1", "inject kill n1"},
			slices.Repeat(restart, len(crashPoints)-1),
			[]string{"heal kill n1", "end"},
		)
		if got := stepsOf(f); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestAnEpisodeProvokesItsTrigger(t *testing.T) {
	for name, test := range map[string]struct {
		lineAt time.Duration
		want   []string
	}{
		"at once": {time.Millisecond, []string{"inject kill n2", "heal kill n2", "end"}},
		"later":   {time.Second, []string{"inject partition n1", "inject kill n2", "heal partition n1", "heal kill n2", "end"}},
		"never":   {time.Hour, []string{"inject partition n1", "heal partition n1", "end its trigger did not come in time"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := newFake(3)
			f.says = []said{{test.lineAt, "n2", "elected"}}
			wantHealed(t, f, parse(t, `episode:writer:kill@log:"elected"`, 0).Play(t.Context(), servingStage(f, 5*time.Minute, always)))
			if got := stepsOf(f); !slices.Equal(got, test.want) {
				t.Errorf("%s: got %q, want %q", name, got, test.want)
			}
		})
	}
}

func TestEpisodesKeepToOneGroup(t *testing.T) {
	roles := map[cluster.Node]string{"n1": "meta", "n2": "data", "n3": "data", "n4": "data", "n5": "router", "n6": "router"}
	for leader, want := range map[cluster.Node][]string{
		"n3": {"data 1/10", "data 3/0", "data 1/0"},
		"n1": {"router 1/10", "router 2/0", "router 1/0"}, // A dependency is not under test.
	} {
		synctest.Test(t, func(t *testing.T) {
			f := newFake(len(roles))
			f.role = func(node cluster.Node) string { return roles[node] }
			f.leader = func() (cluster.Node, error) { return leader, nil }
			stage := servingStage(f, 5*time.Minute, always)
			stage.Roles = []harness.Role{{Name: "meta", Dependency: true}, {Name: "data"}, {Name: "router", Serves: true}}
			wantHealed(t, f, parse(t, "episode:leader:partition,episode:all:kill,episode:follower:pause", 0).Play(t.Context(), stage))
			injected := xslices.Filter(f.events, func(e history.Event) bool { return e.Type == history.Inject })
			if got := xslices.Map(injected, outline); !slices.Equal(got, want) {
				t.Errorf("%s leads: got %q, want %q", leader, got, want)
			}
		})
	}
}

func TestAnInterruptedEpisodeIsHealed(t *testing.T) {
	for _, after := range []time.Duration{0, burst / 2, 2 * burst, time.Second, 4 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			f := newFake(5)
			ctx, cancel := context.WithTimeout(t.Context(), after)
			defer cancel()
			schedule := parse(t, "episode:follower:kill:with=clock-back:meanwhile=many:return=lead,latency:all:for=always", 0)
			wantHealed(t, f, schedule.Play(ctx, servingStage(f, time.Minute, always)))
		})
	}
}

func TestEpisodesNeedClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFake(3)
		wantHealed(t, f, parse(t, "episode:one:kill", 0).Play(t.Context(), f.stage(time.Second, 1)))
		if got := stepsOf(f); len(got) != 1 || !strings.Contains(got[0], "clients") {
			t.Errorf("got %q, want only the reason", got)
		}
	})
}

func TestWordsOfEpisodes(t *testing.T) {
	const twice = "episode:leader:kill,episode:leader:kill,kill:every=1s"
	if s := parse(t, twice, 0); s.Name() != twice || Combine(s, None()).Name() != twice {
		t.Errorf("got the names %s and %s, want %s", s.Name(), Combine(s, None()).Name(), twice)
	}
	if !parse(t, "episode:all:powerloss", 0).KillsAll(3) || parse(t, "episode:leader:kill", 0).KillsAll(3) {
		t.Error("only an episode that ends all nodes should call for the final restart")
	}
	for text, want := range map[string]string{
		"episode:leader:kil":                                                  `unknown fault "kil"`,
		"episode:leader:kill:all":                                             `no mode "all"`,
		"episode:leader:latency":                                              "write it as with=latency",
		"episode:leader:with=pause":                                           "is an outage",
		"episode:leader:with=members":                                         "chooses its own nodes",
		"episode:all:with=lostreply":                                          "a single victim",
		"episode:leader:kill:return=pause":                                    "choose from serve, lead, kill and powerloss",
		"episode:all:kill:return=kill":                                        "a single victim",
		"episode:leader:kill,partition":                                       "would take turns",
		"episode:leader:kill,overlap":                                         "cannot be combined",
		"episode:leader:kill,no-kill":                                         "cannot be combined",
		"episode:one:kill:return=lead,no-partition":                           "cannot be combined",
		strings.Repeat("episode:one:kill,", maxEpisodes) + "episode:one:kill": "at most 100",
	} {
		if _, err := Parse(text, 0); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.40s: got %v, want an error with %q", text, err, want)
		}
	}
}

func TestTheDefaultScheduleHidesALeadersAbsence(t *testing.T) {
	hidden := func(text string, interval time.Duration, seed uint64) (families []string) {
		faults, _ := mustPlan(t, parse(t, text, interval), 5, 20*time.Second, seed)
		for i, f := range faults[1:] {
			if outage := faults[i]; isClock(f) && f.begin == outage.begin+time.Microsecond && f.shape.Leader && f.Clock.Offset < -time.Minute {
				families = append(families, outage.family.Name)
			}
		}
		return slices.Sorted(slices.Values(families))
	}
	for seed := range uint64(20) {
		if got := hidden("partition:leader,pause,kill,clock", 0, seed); !slices.Equal(got, []string{"partition", "pause"}) {
			t.Errorf("seed %d: the leader's clock goes back under %q", seed, got)
		}
		own := slices.Concat(hidden("pause,clock", time.Second, seed), hidden("pause,clock:drift", 0, seed), hidden("pause,clock:follower", 0, seed))
		if len(own) > 0 {
			t.Errorf("seed %d: the user's own timing or clock faults were changed", seed)
		}
	}
}
