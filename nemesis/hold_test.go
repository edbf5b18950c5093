package nemesis

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/node/sites"
)

func TestHoldSyntax(t *testing.T) {
	for text, problem := range map[string]string{
		"latency:stall,loss:cut": "",
		"latency:leader-in:stall:writes=8:quiet=1s:for=3s:failover=1s": "",
		"loss:writer-out:cut:every=1s:if-supported@before:a.go:1":      "",
		"latency:cut":                     "unknown latency variant",
		"latency:writes=2":                "apply only to",
		"kill:quiet=1s":                   "apply only to",
		"loss:cut:failover=1s":            "only to latency:stall",
		"loss:cut:for=1s":                 "over at once",
		"latency:stall:delay=1s":          "use for=",
		"latency:stall:writes=0":          "positive number",
		"latency:stall:writes=1:writes=2": "twice",
	} {
		faults, err := Parse(text, 0)
		if problem == "" && (err != nil || faults.Name() != text) || problem != "" && (err == nil || !strings.Contains(err.Error(), problem)) {
			t.Errorf("%s: got %v, want the problem %q", text, err, problem)
		}
	}
	if slices.Contains(parse(t, "all", 0).Needs(), sites.HoldFault) {
		t.Error("a mode that must be named is drawn")
	}
}

// A holder is a fake on which each hold begins after the same time, on the last of its links.
type holder struct {
	*fake
	after time.Duration
	holds []sites.Hold
	held  int // how many have not been released
}

func (h *holder) Hold(hold sites.Hold) (release func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.holds, h.held = append(h.holds, hold), h.held+1
	timer := time.AfterFunc(h.after, func() {
		hold.Began <- sites.HeldWrite{Link: hold.Links[len(hold.Links)-1], At: time.Now(), Bytes: 7, Skipped: 2}
	})
	return func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		timer.Stop()
		h.held--
	}
}

// playHolds plays for 10 s. The leader changes after 4 s.
func playHolds(t *testing.T, faults harness.Nemesis, after time.Duration) (h *holder) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		h = &holder{fake: newFake(3), after: after}
		h.leader = func() (cluster.Node, error) {
			if time.Since(h.began) < 4*time.Second {
				return "n1", nil
			}
			return "n2", nil
		}
		stage := h.stage(10*time.Second, 1)
		stage.Cluster = h
		if err := faults.Play(t.Context(), stage); err != nil || h.held != 0 || time.Since(h.began).Round(leaderPoll) != stage.Duration {
			t.Errorf("%v; %d holds are left after %v", err, h.held, time.Since(h.began))
		}
	})
	return h
}

func TestHoldBeginsAtItsWrite(t *testing.T) {
	const s = time.Second
	for _, test := range []struct {
		word              string
		at, length, after time.Duration
		begin, end        time.Duration // zero if it is skipped
	}{
		{"latency:leader-out:stall:quiet=1s", s, s / 2, s, 2 * s, 2*s + s/2},
		{"loss:leader-out:cut:quiet=1s", s, 0, s, 2 * s, 2 * s},
		{"latency:leader-out:stall:quiet=1s:failover=1ms", s, 8 * s, s, 2 * s, 4 * s},
		{"latency:leader-out:stall:quiet=1s:failover=1ms", s, s, s, 2 * s, 3 * s},
		{"latency:leader-out:stall:quiet=1s", s, 9 * s, s, 2 * s, 10 * s},
		{"latency:stall", s, s, 3 * s, 0, 0},
		{"latency:stall", 9 * s, s, 3 * s / 2, 0, 0},
	} {
		h := playHolds(t, Script{{Fault: parse(t, test.word, 0), At: test.at, For: test.length}}, test.after)
		if test.begin == 0 {
			if h.count(history.Skip) != 1 || len(h.events) != 2 {
				t.Errorf("%+v: got %q, want a skip", test, h.told())
			}
			continue
		}
		replay, err := Replay(h.events)
		if err != nil {
			t.Fatal(err)
		}
		again := playHolds(t, replay, test.after)
		for _, events := range [][]history.Event{h.events, again.events} {
			want := history.HeldWrite{Bytes: 7, Waited: test.after, Skipped: 2, Quiet: s}
			if len(events) != 3 || events[1].Time != test.begin || events[2].Time.Round(leaderPoll) != test.end || *events[1].Write != want || len(events[1].Links) != 1 {
				t.Errorf("%+v: got %+v", test, events)
			}
		}
		if hold := again.holds[0]; len(hold.Links) != 1 || hold.Skip != 2 || hold.Quiet != s || hold.Cut != strings.Contains(test.word, "cut") {
			t.Errorf("%+v: the replay sets %+v", test, hold)
		}
	}
}

func TestSeedPicksTheWrite(t *testing.T) {
	var skips []int
	for _, hold := range playHolds(t, parse(t, "loss:cut:writes=3:every=100ms", 0), time.Hour).holds {
		skips = append(skips, hold.Skip)
	}
	slices.Sort(skips)
	skips = slices.Compact(skips)
	if !slices.Equal(skips, []int{0, 1, 2}) {
		t.Errorf("the holds skip %v writes", skips)
	}
}

func TestOnlyTheSimulationHolds(t *testing.T) {
	f := newFake(3)
	f.lacks = map[cluster.Fault]error{sites.HoldFault: errors.ErrUnsupported}
	if err := parse(t, "latency:stall", 0).Possible(t.Context(), fakeWorld{f}, f.nodes, nil); !errors.Is(err, sites.ErrNoHolds) {
		t.Errorf("got %v", err)
	}
}

func TestHoldsTakeAPort(t *testing.T) {
	for _, word := range []string{"lostreply:port=peer", "latency:stall:port=peer", "loss:cut:port=peer"} {
		h := playHolds(t, Script{{Fault: parse(t, word, 0), At: time.Second}}, time.Millisecond)
		replay, err := Replay(h.events)
		if err != nil {
			t.Fatal(err)
		}
		again := playHolds(t, replay, time.Millisecond)
		if h.holds[0].Port != "peer" || again.holds[0].Port != "peer" {
			t.Errorf("%s sets %+v, and its replay %+v", word, h.holds, again.holds)
		}
	}
}

func TestLostReplyToAFollower(t *testing.T) {
	h := playHolds(t, Script{{Fault: parse(t, "lostreply:follower", 0), At: time.Second}}, time.Millisecond)
	links := h.holds[0].Links
	if len(links) != 2 || links[0].To != links[1].To || links[0].To == "n1" {
		t.Errorf("the hold is on %v, want the links to one follower", links)
	}
}
