package triggers

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
	"github.com/rashomon-io/rashomon/nemesis"
)

func TestTemplate(t *testing.T) {
	for line, want := range map[string]string{
		"2000-01-01T00:00:00.281Z [INFO]  n1: election won: term=2 tally=2":                        "INFO.*election won: term.*tally",
		"1:M 26 Dec 2026 05:04:00.123 * Background saving started by pid 7":                        "M.*Background saving started by pid",
		`{"level":"info","ts":1.5,"caller":"raft/raft.go:7","msg":"8e9e became leader at term 2"}`: "became leader at term",
		`time=12:00 level=WARN msg="lost quorum" peers=2`:                                          "lost quorum.*peers",
		"a b c d e f g h i":   "a b c d e f g",
		"$(rm x) `y` \\ 'z'":  "rm x.*y.*z",
		"12:00:01 0x7f 3 4 5": "",
	} {
		if got := Template(line); got != want {
			t.Errorf("Template(%q) = %q, want %q", line, got, want)
		}
	}
}

// Whatever a node logs, its template matches it and makes a valid word.
func TestTemplateOfAnyLine(t *testing.T) {
	pieces := rapid.SampledFrom([]string{"a", "é", "7", " ", ",", `"`, `\`, "@log:", "n1", "\xff", "\x00", "(", "[", "*", "msg=", "Dec", ":for=1s"})
	rapid.Check(t, func(t *rapid.T) {
		line := strings.Join(rapid.SliceOfN(pieces, 0, 30).Draw(t, "line"), "")
		template := Template(line)
		if template == "" {
			return
		}
		if matched, err := regexp.MatchString(template, line); !matched {
			t.Fatalf("%q does not match: %v", template, err)
		}
		text := faulttext.OnLine(template).After("kill:writer") + ",pause"
		if faults, err := nemesis.Parse(text, 0); err != nil || faults.Name() != text {
			t.Fatalf("Parse(%q) = %v, %v", text, faults, err)
		}
	})
}

func TestRead(t *testing.T) {
	dir := t.TempDir()
	node := filepath.Join(dir, "logs", "n1")
	log := "--- n1 start 1, 2000-01-01T00:00:00Z ---\nvoted for n2\nvoted for n3\r\nlong" + strings.Repeat(" 1", maxLineBytes) + " tail\nsaved"
	if err := os.MkdirAll(node, 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(node, "stderr.log"), []byte(log), 0o644); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(Counts{"voted for": 2, "long": 1, "saved": 1}, Count(Read(dir))); diff != "" {
		t.Error(diff)
	}
}

func TestTablePrefersRareLinesAndIsBounded(t *testing.T) {
	var table Table
	for trial := range 100 {
		counts := Counts{"heartbeat": 400, "elected": 4}
		for i := range 200 {
			counts[fmt.Sprint("unique ", trial, i)] = 1
		}
		table.Add(counts)
	}
	set, chosen, random := table.Triggers(), map[string]int{}, rand.New(rand.NewPCG(1, 0))
	for range 1000 {
		chosen[set.Choose(random)]++
	}
	if len(chosen) != 2 || chosen["elected"] < 5*chosen["heartbeat"] || len(table.templates) > maxTemplates {
		t.Errorf("chose %v from %d templates", chosen, len(table.templates))
	}
}
