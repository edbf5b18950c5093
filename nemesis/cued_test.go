package nemesis

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

func TestWhichSchedulesReadTheirVictims(t *testing.T) {
	for text, want := range map[string]bool{
		"partition":                           true,
		"partition,kill,pause,clock":          true,
		"all":                                 true,
		"kill,pause":                          false,
		"all,no-partition":                    false,
		"partition:leader":                    false,
		"partition:clients":                   false,
		"partition:silent":                    false,
		"partition:port=main":                 false,
		"partition,wipe":                      false,
		"partition,kill:every=1s":             false,
		"partition,overlap":                   false,
		"partition,liveness":                  false,
		"partition,kill,cases:for=4s:rest=2s": false,
		"episode:leader:partition":            false,
	} {
		schedule := parse(t, text, 0)
		cued, isCued := schedule.WithCues(schedule, cue.Wanted{Replicas: true}).(*cuedSchedule)
		if got := isCued && cued.wanted.Replicas; got != want {
			t.Errorf("%s: got %t, want %t", text, got, want)
		}
	}
}

func TestUnreadVictimsAreNamed(t *testing.T) {
	never := func() bool { return false }
	for name, test := range map[string]struct {
		limit      time.Duration
		recovered  func() bool
		unread     []string
		reason     string
		isolations int
	}{
		"a fixed leader":       {time.Minute, always, []string{"n2", "n3"}, cue.NotLeader, 2 * promotionTries},
		"less than a failover": {time.Second / 2, always, []string{"n2", "n3"}, cue.NoTime, 0},
		"no recovery":          {time.Minute, never, []string{"n1", "n2", "n3"}, cue.NoTime, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := newFake(3)
			f.leader = func() (cluster.Node, error) { return "n1", nil }
			reading := cue.Reading{Failover: time.Second, Patience: time.Minute, Recovered: test.recovered}
			began := time.Now()
			_, err := readInTurn(t.Context(), servingStage(f, test.limit, always), reading, f.Nodes(), 0)
			wantHealed(t, f, err)
			if took := time.Since(began); took > test.limit+leaderGlance { // which the harness leaves for healing
				t.Errorf("%s: it took %v", name, took)
			}
			unread := xslices.Find(f.events, func(e history.Event) bool { return cue.Of(e) == cue.Unread })
			if !slices.Equal(unread.Nodes, test.unread) || unread.Reason != test.reason {
				t.Errorf("%s: %v are unread because %s", name, unread.Nodes, unread.Reason)
			}
			if got := xslices.Count(stepsOf(f), func(step string) bool { return step == "inject partition n1" }); got != test.isolations {
				t.Errorf("%s: the leader was cut off %d times, want %d", name, got, test.isolations)
			}
		})
	}
}
