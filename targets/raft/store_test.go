package raft

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	hraft "github.com/hashicorp/raft"
	"pgregory.net/rapid"

	"github.com/rashomon-io/rashomon/targets/internal/line"
)

type sink struct{ bytes.Buffer }

func (*sink) ID() string    { return "" }
func (*sink) Cancel() error { return nil }
func (*sink) Close() error  { return nil }

// commands draws a log.
var commands = rapid.SliceOf(rapid.Custom(func(t *rapid.T) string {
	number := rapid.Int64Range(0, 3)
	key := rapid.SampledFrom([]string{"k", "l"})
	switch verb := rapid.SampledFrom([]string{"set", "cas", "add", "enqueue", "dequeue", "acquire", "release", "txn"}).Draw(t, "verb"); verb {
	case "enqueue", "acquire", "release":
		return fmt.Sprint(verb, " ", key.Draw(t, "key"), " ", number.Draw(t, "number"))
	case "dequeue":
		return fmt.Sprint("dequeue ", key.Draw(t, "key"))
	case "set":
		return fmt.Sprint("set ", key.Draw(t, "key"), " ", number.Draw(t, "value"))
	case "cas":
		return fmt.Sprint("cas ", key.Draw(t, "key"), " ", number.Draw(t, "old"), " ", number.Draw(t, "new"))
	case "txn":
		return fmt.Sprint("txn append ", key.Draw(t, "list"), " ", number.Draw(t, "appended"), " set ", key.Draw(t, "key"), " ", number.Draw(t, "value"))
	default:
		return fmt.Sprint("add ", number.Draw(t, "element"))
	}
}))

func (s *store) applyAll(commands ...string) {
	for i, command := range commands {
		s.Apply(&hraft.Log{Index: uint64(i), Data: []byte(command)})
	}
}

func throughSnapshot(t interface{ Fatal(...any) }, from *store) *store {
	snapshot, err := from.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	var file sink
	if err := snapshot.Persist(&file); err != nil {
		t.Fatal(err)
	}
	into := newStore("")
	into.applyAll("set forgotten 1")
	if err := into.Restore(io.NopCloser(&file.Buffer)); err != nil {
		t.Fatal(err)
	}
	return into
}

func TestSnapshotIsTheState(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := newStore("")
		s.applyAll(commands.Draw(t, "commands")...)
		restored := throughSnapshot(t, s)
		if diff := cmp.Diff(s.state, restored.state, cmp.AllowUnexported(state{})); diff != "" {
			t.Error(diff)
		}
	})
}

func TestShortSnapshotLosesTheLastCommand(t *testing.T) {
	s := newStore(shortSnapshot)
	s.applyAll("add 1", "add 2")
	if got := throughSnapshot(t, s).read([]string{"elements"}); got != "elements 1" {
		t.Errorf("restored %s, want only the first", got)
	}
}

func TestRestoreRefusesOtherFiles(t *testing.T) {
	for _, file := range []string{"garbage\n", "set k\n", "\n", "get k\n", strings.Repeat("x", 1<<20)} {
		if err := newStore("").Restore(io.NopCloser(strings.NewReader(file))); err == nil {
			t.Errorf("%.20q restored", file)
		}
	}
}

// Nothing is ever changed in place, so a snapshot stays what it was.
func TestQueuesAndLocks(t *testing.T) {
	s := newStore("")
	s.applyAll("enqueue q 7", "enqueue q 8", "acquire l 5")
	taken := s.state.clone()
	for i, step := range []struct{ command, reply string }{
		{"dequeue q", "value 7"},
		{"enqueue q 9", "ok"},
		{"acquire l 6", "held"},
		{"release l 6", "not held"},
		{"release l 5", "ok"},
		{"release l 5", "not held"},
		{"acquire l 6", "acquired 106"},
		{"dequeue q", "value 8"},
		{"dequeue q", "value 9"},
		{"dequeue q", "none"},
	} {
		if got := s.Apply(&hraft.Log{Index: uint64(100 + i), Data: []byte(step.command)}); got != step.reply {
			t.Errorf("%s: %s, want %s", step.command, got, step.reply)
		}
	}
	if diff := cmp.Diff([]int64{7, 8}, taken.queues["q"]); diff != "" {
		t.Error(diff)
	}
}

func TestBlindCAS(t *testing.T) {
	for bug, want := range map[Bug]string{"": "value 1", blindCAS: "value 2"} {
		s := newStore(bug)
		s.applyAll("set k 1", "cas k 7 2")
		if got := s.read([]string{"get", "k"}); got != want {
			t.Errorf("bug %q: %s, want %s", bug, got, want)
		}
	}
}

// A transaction is one command, which sees its own changes. One that is refused changes nothing.
func TestTransaction(t *testing.T) {
	held := newState()
	for _, test := range []struct{ request, want string }{
		{"txn append x 7 append x -8 list x 0 get x 0 set x 4 get x 0 list y 0", "seen - - 7,-8 - - 4 -"},
		{"txn list x 0 get x 0", "seen 7,-8 4"},
		{"dequeue x", "none"},
		{"txn append x 9 pop x 0", `refused invalid transaction step ["pop" "x" "0"]`},
		{"txn append x 9 list x", `refused invalid transaction step ["list" "x"]`},
		{"txn append x 9 set x y", `refused strconv.ParseInt: parsing "y": invalid syntax`},
		{"txn list x 0", "seen 7,-8"},
	} {
		if got := line.Answer(held, strings.Fields(test.request)); got != test.want {
			t.Errorf("%s: %s, want %s", test.request, got, test.want)
		}
	}
}
