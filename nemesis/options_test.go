package nemesis

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

func TestOptionsSurviveName(t *testing.T) {
	for _, text := range []string{
		"kill:for=10ms", "kill:n1,n3:for=10ms:every=1s,pause", "kill:leader:for=1s@redis-server", "rooms:n1/n2,n3:reset:every=2s",
		`partition:writer-mute:silent:after=5ms@log:"for=1s, every=2s"`, "latency:all:delay=5ms:for=always", "kill:role=router:for=1s",
	} {
		if name := parse(t, text, 0).Name(); name != text {
			t.Errorf("Parse(%q).Name() = %q", text, name)
		}
	}
}

func TestInvalidOptions(t *testing.T) {
	for text, want := range map[string]string{
		"kill:for=0":               "positive duration",
		"kill:every=always":        "positive duration",
		"kill:for=25h":             "at most 24h",
		"kill:for=1s:for=2s":       "given twice",
		"kill:after=1s":            "needs a log trigger",
		"kill:delay=1s":            "only to latency",
		"kill:for=always:every=1s": "cannot be combined",
		"kill:during=1s":           "unknown kill variant",
		"kill:writer-mute":         "unknown kill variant",
	} {
		if _, err := Parse(text, 0); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Parse(%q) = %v, want %q", text, err, want)
		}
	}
	if _, _, err := parse(t, "kill:every=1us", 0).plan(cluster.Names(3), nil, time.Minute, rand.New(rand.NewPCG(1, 0))); err == nil {
		t.Error("a plan of 60 million faults was accepted")
	}
}

func TestIndependentWords(t *testing.T) {
	const duration = 100 * time.Second
	alone, _ := mustPlan(t, parse(t, "partition", 0), 5, duration, 1)
	faults, _ := mustPlan(t, parse(t, "partition,kill:one:for=10ms:every=200ms,latency:all:delay=5ms:for=always", 0), 5, duration, 1)
	byFamily := map[string][]fault{}
	for i, f := range faults {
		if f.number != i+1 || i > 0 && f.begin < faults[i-1].begin {
			t.Fatalf("fault %d is out of order: %v", i+1, lines(faults[i:i+1]))
		}
		byFamily[f.family.Name] = append(byFamily[f.family.Name], f)
	}
	if !slices.EqualFunc(alone, byFamily["partition"], func(a, b fault) bool { return a.begin == b.begin && a.end == b.end }) {
		t.Error("the independent words have moved the partitions")
	}
	if n := len(byFamily["kill"]); n < 400 || n > 600 {
		t.Errorf("%d kills, want about 500", n)
	}
	for _, f := range byFamily["kill"] {
		if length := f.end - f.begin; length > 15*ms || length < 4*ms && f.end < duration {
			t.Errorf("a kill lasts %v, want about 10ms", length)
		}
	}
	if l := byFamily["latency"]; len(l) != 1 || l[0].begin != 0 || l[0].end != duration || l[0].Condition.Delay != 5*ms {
		t.Errorf("latency: %v", lines(l))
	}
}

func TestNamedShapesAreNotDefaults(t *testing.T) {
	faults, _ := mustPlan(t, parse(t, "all,members", 50*ms), 5, time.Minute, 1)
	if i := slices.IndexFunc(faults, func(f fault) bool { return f.shape.byName }); i >= 0 {
		t.Errorf("planned %v", lines(faults[i:i+1]))
	}
}

func TestWaitAfterALine(t *testing.T) {
	n := Script{{Fault: parse(t, `partition:writer-mute:after=1s@log:"elected"`, 0), For: time.Second}}
	says := []said{{2 * time.Second, "n4", "elected"}}
	waits := map[time.Duration]bool{}
	for seed := range uint64(20) {
		playOn(t, n, seed, says, says, func(first, replayed *fake) {
			for _, f := range []*fake{first, replayed} {
				inject := f.events[slices.IndexFunc(f.events, func(e history.Event) bool { return e.Type == history.Inject })]
				wait := inject.Moment.After
				if late := inject.Moment.Delay - wait; wait > time.Second || late < 0 || late > ms {
					t.Errorf("seed %d: injected %v after the line, planned %v", seed, inject.Moment.Delay, wait)
				}
				if len(inject.Links) != 4 || !strings.HasPrefix(inject.Links[0], "n4>") {
					t.Errorf("seed %d: cut %v, want the links from n4", seed, inject.Links)
				}
				waits[wait] = true
			}
		})
	}
	if !waits[0] || len(waits) < 5 || len(waits) > 20 {
		t.Errorf("the waits are %v, want zero and several others, and the same in replays", waits)
	}
}
