package reports

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The page draws a violation of each group, of the smaller run if there is one, and tells of one that has no result.
func TestFindings(t *testing.T) {
	path := filepath.Join(t.TempDir(), HuntFile)
	small := staleRaft()
	small.Result.Violations[0].Sentence = "the same, made small"
	err := Findings{Title: "hunt of raft", Lines: []string{"30 seeds"}, Groups: []Group{
		{Title: "stale read after partition: 4 of 30 seeds", Dir: writeRun(t, staleRaft()), Smaller: writeRun(t, small), Commands: []string{"rashomon run <raft>"}},
		{Title: "node crashed: 1 of 30 seeds", Sentence: "panic: \x1b<b>"},
	}}.Write(path)
	if err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"<h1>hunt of raft</h1>", "<p>30 seeds</p>", `<h2 id="0">stale read after partition: 4 of 30 seeds</h2>`, `<a href="#1">node crashed: 1 of 30 seeds</a>`, `class="timeline"`, "/report.html\">shrunk run</a>", "/report.html\">original run</a>", "the same, made small", "rashomon run &lt;raft&gt;", `panic: \x1b&lt;b&gt;`} {
		if !strings.Contains(string(page), want) {
			t.Errorf("%q is missing", want)
		}
	}
}
