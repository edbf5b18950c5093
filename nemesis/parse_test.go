package nemesis

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/harness/history"
)

func TestParse(t *testing.T) {
	for text, name := range map[string]string{
		"none":                        "none",
		"all":                         "partition,kill,pause,latency,loss,flaky,slow,clock,powerloss,slowdisk",
		"partition, kill ,pause":      "partition,kill,pause",
		"kill,all":                    "kill,partition,pause,latency,loss,flaky,slow,clock,powerloss,slowdisk",
		"latency,latency:leader":      "latency,latency:leader",
		"clock:leader:strobe":         "clock:leader:strobe",
		"clock:jump:if-supported":     "clock:jump:if-supported",
		"kill:if-supported@java":      "kill:if-supported@java",
		"clock:jump,overlap":          "clock:jump,overlap",
		"pause:leader@redis-server":   "pause:leader@redis-server",
		"kill@java":                   "kill@java",
		"kill,overlap,pause:all":      "kill,pause:all,overlap",
		"partition:leader":            "partition:leader",
		"partition:leader:reset":      "partition:leader:reset",
		"partition:follower":          "partition:follower",
		"partition:silent":            "partition:silent",
		"rooms:n1,n2,n3/n4,n5":        "rooms:n1,n2,n3/n4,n5",
		"rooms:n1,n2/n3:reset,kill":   "rooms:n1,n2/n3:reset,kill",
		"partition:clients":           "partition:clients",
		"latency:clients-leader":      "latency:clients-leader",
		"partition:role=router:reset": "partition:role=router:reset",
		"kill:role=a-b@java":          "kill:role=a-b@java",
		"kill:n1 , n3,pause:n2":       "kill:n1,n3,pause:n2",
		"partition:n1,n2:reset":       "partition:n1,n2:reset",
		`kill:writer@log:a b,pause`:   `kill:writer@log:"a b",pause`,
		`rooms:n1,n2/n3:silent@n2:log:"a , \d+, n4" , kill:leader@java@log:"x@log:y"`: `rooms:n1,n2/n3:silent@n2:log:"a , \d+, n4",kill:leader@java@log:"x@log:y"`,
		"kill:one,rooms:n1/n2,n3/n4": "kill:one,rooms:n1/n2,n3/n4",
	} {
		if got := parse(t, text, time.Second); got.Name() != name || got.Interval != time.Second {
			t.Errorf("%q is %q every %v, want %q", text, got.Name(), got.Interval, name)
		}
	}
}

func TestParseErrors(t *testing.T) {
	for text, want := range map[string]string{
		"":                      `unknown fault ""; use a comma-separated list of: none, default, all, overlap, liveness, partition, partition:SHAPE, kill,`,
		"parttion":              `unknown fault "parttion"; use a comma-separated list of: none, default, all`,
		"kill,":                 `unknown fault ""`,
		"kill:boss":             `"kill:boss": unknown kill variant; choose from: one, leader, follower, minority`,
		"partition:":            `"partition:": unknown partition variant; choose from: leader, `,
		"kill:leader:reset":     `"kill:leader:reset": unknown kill variant; choose from: one, leader, `,
		"clock:leader:later":    `"clock:leader:later": unknown clock variant; choose from: one, leader, follower, minority, leader-minority, majority, all, jump, drift, strobe, mixed`,
		"partition::silent":     `unknown partition variant`,
		"latency:silent":        `unknown latency variant; choose from: all, leader, leader-out, leader-in, one, minority`,
		"kill@":                 `only kill and pause accept @PROCESS, and the process name`,
		"pause:one@a/b":         `only kill and pause accept @PROCESS`,
		"clock:one@java":        `only kill and pause accept @PROCESS`,
		"kill@longer-than-15-c": `must have 1 to 15 characters`,
		"loss:clients":          `loss:clients is not supported: client links are TCP proxies, which cannot drop packets`,
		"flaky:clients-leader":  `flaky:clients-leader is not supported: client links are TCP proxies`,
		"kill:n1,n1":            `kill:n1,n1: "n1" is not a node name or is listed twice`,
		"kill:n1,n2x":           `kill:n1,n2x: "n2x" is not a node`,
		"kill@log:":             `"kill@log:": log: must be followed by a regular expression in double quotes`,
		`kill@log:"a`:           `log: must be followed by`,
		`kill@log:"a" b`:        `log: must be followed by`,
		`kill@x:log:"a"`:        `"x" is not a node name; write a log trigger as @n1:log:"…"`,
		`kill@log:"("`:          `missing closing )`,
		`kil@log:"a"`:           `unknown fault "kil"`,
		"kill:clients":          `unknown kill variant`,
		"kill:role=":            `role= needs a lower-case name`,
		"kill:role=a b":         `role= needs a lower-case name`,
		"none,kill":             `"none" cannot be combined with other faults`,
		"overlap":               `"overlap" must be combined with faults`,
		"rooms:":                `"" is not a node name; write the groups as rooms:n1,n2,n3/n4,n5`,
		"rooms:n1,n2":           `at least two groups are required`,
		"rooms:n1,n2/n2":        `n2 is listed more than once`,
		"rooms:n1/x2":           `"x2" is not a node`,
		"rooms:n1/n2,n3:x":      `"n3:x" is not a node`,
		"partition:rooms:n1":    `unknown partition variant`,
	} {
		_, err := Parse(text, 0)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%q: %v, want %s", text, err, want)
		}
	}
	if _, err := Parse("all", -time.Second); err == nil {
		t.Error("a negative interval was accepted")
	}
}

// Every word that is listed can be said, and means what it says again.
func TestListRoundTrip(t *testing.T) {
	for _, entry := range List() {
		if entry.Meaning == "" {
			t.Errorf("%q is not described", entry.Word)
		}
		switch entry.Word {
		case "all", "overlap", "liveness":
			continue
		case "no-clock", "max-skew=2s":
			entry.Word = "default," + entry.Word
		}
		if got := parse(t, entry.Word, 0).Name(); got != entry.Word {
			t.Errorf("%q became %q", entry.Word, got)
		}
	}
}

func TestListEntriesStandAlone(t *testing.T) {
	flush := Family{Family: history.Family{Name: "flush"}, Doc: "flush the cache", Inject: func(context.Context, Hit) (string, error) { return "", nil }}
	meanings, words := map[string]string{}, map[string]string{}
	for _, entry := range List(flush) {
		if other, repeated := words[entry.Meaning]; repeated {
			t.Errorf("%s and %s are both described as %q", other, entry.Word, entry.Meaning)
		}
		meanings[entry.Word], words[entry.Meaning] = entry.Meaning, entry.Word
	}
	for word, want := range map[string]string{
		"kill:leader":       "kill and later restart the leader",
		"loss:all":          "drop packets on all links between nodes",
		"partition:leader":  "isolate the leader from all other nodes",
		"partition:clients": "cut clients off from nodes (random variant)",
		"flush":             "flush the cache",
		"flush:leader":      "inject flush on the leader",
	} {
		if got := meanings[word]; got != want {
			t.Errorf("%s: got %q, want %q", word, got, want)
		}
	}
}

func TestConstructors(t *testing.T) {
	overlapping := Kills("leader", "all")
	overlapping.Overlap = true
	overlapping.Interval = time.Second
	shared := Partitions("bridge:reset", "rooms:n1/n2")
	for want, s := range map[string]Schedule{
		"none":              None(),
		"partition":         Partitions(),
		"kill":              Kills(),
		"pause:leader":      Pauses("leader"),
		"pause@java":        Pauses("@java"),
		"pause:leader@java": Pauses("leader@java"),
		"latency,loss:one,flaky,slow:leader-out,clock:jump,clock:leader:drift": Combine(
			Latency(), Loss("one"), Flaky(), Slow("leader-out"), Clocks("jump", "leader:drift")),
		"kill:leader,kill:all,overlap":                                          overlapping,
		"partition:bridge:reset,rooms:n1/n2,pause,kill:leader,kill:all,overlap": Combine(shared, Pauses(), overlapping, Pauses()),
		"partition:bridge:reset,rooms:n1/n2,kill":                               Combine(shared, Kills()),
	} {
		if s.Name() != want {
			t.Errorf("got %q, want %q", s.Name(), want)
		}
	}
	if got := Combine(Kills(), overlapping).Interval; got != time.Second {
		t.Errorf("interval %v", got)
	}
	defer func() {
		if r, _ := recover().(string); !strings.Contains(r, "choose from: one, leader") {
			t.Errorf("Kills with an unknown role panics with %q", r)
		}
	}()
	Kills("boss")
}

func FuzzParse(f *testing.F) {
	for _, entry := range List() {
		f.Add(entry.Word + ",kill")
	}
	f.Fuzz(func(t *testing.T, text string) {
		n, err := Parse(text, time.Second)
		if err != nil {
			return
		}
		again, err := Parse(n.Name(), time.Second)
		if err != nil {
			t.Fatalf("%q became %q: %v", text, n.Name(), err)
		}
		if diff := cmp.Diff(n.Name(), again.Name()); diff != "" {
			t.Fatalf("%q (-once +twice):\n%s", text, diff)
		}
	})
}

func TestKillsAll(t *testing.T) {
	for text, want := range map[string]bool{"partition,kill,pause": true, "powerloss:all": true, "kill:minority": false, "stop": false, "pause:all": false} {
		schedule, err := Parse(text, 0)
		if err != nil || schedule.(Schedule).KillsAll(3) != want {
			t.Errorf("%s: want %t (error: %v)", text, want, err)
		}
	}
}
