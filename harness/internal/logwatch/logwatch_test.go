package logwatch

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/internal/logs"
)

const startMarker = "--- n1 start 1, 2024-01-02T03:04:05Z ---\n"

var forbidden = []*regexp.Regexp{regexp.MustCompile(`\bpanic: `), regexp.MustCompile(`corrupt`)}

// write appends text to the file at the slash-separated path name.
func write(t *testing.T, d Dir, name, text string) string {
	t.Helper()
	path := filepath.Join(string(d), name)
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		t.Fatal(err)
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o666)
	if err != nil {
		t.Fatal(err)
	}
	_, err = file.WriteString(text)
	if err := errors.Join(err, file.Close()); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestSearch(t *testing.T) {
	d := Dir(t.TempDir())
	write(t, d, "n1/stderr.log", startMarker+"nopanic: fine\npanic: ignored\npanic: first\npanic: second\nno space left on device\n")
	write(t, d, "n1/data/sub/server.log", "corrupt "+strings.Repeat("x", 2*maxLine)+"\n")
	write(t, d, "n1/agent.log", "panic: not from the node\n")
	write(t, d, "n2/stdout.log", "inotify: no space left on device\n")
	search := Search{Dir: d, Patterns: forbidden, Ignore: func(_ cluster.Node, line string) bool { return line == "panic: ignored" }}
	want := Findings{FullDisk: "no space left on device", Matches: []Match{
		{File: "n1/data/sub/server.log", Line: "corrupt " + strings.Repeat("x", reportedBytes-len("corrupt "))},
		{File: "n1/stderr.log", Line: "panic: first", Started: time.Date(2024, 1, 2, 3, 4, 5, 0, time.UTC)},
	}}
	for node, want := range map[cluster.Node]Findings{"n1": want, "n2": {}, "n3": {}} {
		if diff := cmp.Diff(want, search.Node(t.Context(), node)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", node, diff)
		}
	}
	if got := d.Unmatched([]string{"sub/*.log", "*.txt"}); !slices.Equal(got, []string{"*.txt"}) {
		t.Errorf("Unmatched = %q", got)
	}
}

func TestSearchSpans(t *testing.T) {
	search := Search{Dir: Dir(t.TempDir()), Patterns: forbidden}
	write(t, search.Dir, "n1/stderr.log", "panic: before joining\n")
	search.Spans.Begin(search.Dir, "n1")
	write(t, search.Dir, "n1/stderr.log", "panic: as a member\n")
	search.Spans.End(search.Dir, "n1")
	write(t, search.Dir, "n1/stderr.log", "corrupt after leaving\n")
	want := Findings{Matches: []Match{{File: "n1/stderr.log", Line: "panic: as a member"}}}
	if diff := cmp.Diff(want, search.Node(t.Context(), "n1")); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestSearchReportsUnreadableLog(t *testing.T) {
	n := nodeSearch{Search: Search{Patterns: forbidden}, node: "n1"}
	if err := n.file(t.TempDir(), "n1/stderr.log"); err == nil || !strings.Contains(err.Error(), "cannot search all of") {
		t.Errorf("got error %v", err)
	}
}

// A search must report that trimming removed a part of its span, even during the search.
func TestSearchReportsTrimmedSpan(t *testing.T) {
	search := Search{Dir: Dir(t.TempDir()), Patterns: forbidden}
	path := write(t, search.Dir, "n1/stderr.log", "panic: boom\n")
	wantError := func(from int64) {
		t.Helper()
		search.Spans.byPath = map[string]span{path: {from: from}}
		if err := errors.Join(search.Node(t.Context(), "n1").Errors...); err == nil || !strings.Contains(err.Error(), "was not searched") {
			t.Errorf("got error %v", err)
		}
	}
	wantError(logs.Kept)

	if err := os.Truncate(path, logs.Kept+1000); err != nil { // sparse
		t.Fatal(err)
	}
	write(t, search.Dir, "n1/stderr.log", "\npanic: boom\n")
	if err := os.Truncate(path, logs.Limit+1); err != nil {
		t.Fatal(err)
	}
	search.Ignore = func(cluster.Node, string) bool { // called when the panic is found
		if trimmed, err := logs.Trim(path, "n1"); !trimmed || err != nil {
			t.Errorf("Trim = %v, %v", trimmed, err)
		}
		return false
	}
	wantError(logs.Kept + 1000)
}

func TestTrimWarnsOnce(t *testing.T) {
	d := Dir(t.TempDir())
	write(t, d, "n2/stderr.log", "short\n")
	path := write(t, d, "n1/stderr.log", "")
	var warnings []string
	warned := map[string]bool{}
	for range 2 {
		if err := os.Truncate(path, logs.Limit+1); err != nil { // sparse
			t.Fatal(err)
		}
		d.trim(warned, func(message string) { warnings = append(warnings, message) })
		if info, err := os.Stat(path); err != nil || info.Size() > logs.Limit {
			t.Fatalf("the log was not trimmed (error %v)", err)
		}
	}
	if len(warnings) != 1 || !strings.HasPrefix(warnings[0], "n1/stderr.log exceeds") {
		t.Errorf("got warnings %q", warnings)
	}
}

func TestExcerpt(t *testing.T) {
	var numbered strings.Builder
	for i := range 20 {
		fmt.Fprintln(&numbered, i)
	}
	for name, c := range map[string]struct{ stderr, stdout, want string }{
		"empty":      {startMarker, "", "its log is empty"},
		"stdout":     {startMarker, "a\n\nb\r\n", "a | b"},
		"restarted":  {"old\nunfinished" + startMarker + "new\n", "ignored\n", "new"},
		"long":       {numbered.String(), "", "0 | 1 | 2 | 3 | 4 | … | 16 | 17 | 18 | 19"},
		"panic":      {"a\npanic: boom\n" + numbered.String(), "", "panic: boom | 0 | 1 | 2 | 3 | 4 | 5 | 6 | 7 | 8"},
		"wide":       {"x" + strings.Repeat("é", quotedBytes), "", "x" + strings.Repeat("é", quotedBytes/2-1)},
		"not UTF-8":  {"a\xffb\n", "", "a�b"},
		"end marker": {"unfinished--- n1 killed, now ---\n", "", "unfinished"},
	} {
		d := Dir(t.TempDir())
		write(t, d, "n1/stderr.log", c.stderr)
		write(t, d, "n1/stdout.log", c.stdout)
		if got := d.Excerpt("n1"); got != c.want {
			t.Errorf("%s: Excerpt = %q, want %q", name, got, c.want)
		}
		if got := d.Empty(); got != (name == "empty") {
			t.Errorf("%s: Empty = %v", name, got)
		}
	}
}

func TestSaveLost(t *testing.T) {
	d := Dir(filepath.Join(t.TempDir(), "logs"))
	content := "kept\npanic: lost\nlast"
	collect := func(dir string) error {
		write(t, Dir(dir), "server.log", content)
		write(t, Dir(dir), "intact.log", "fine\n")
		return nil
	}
	refused := errors.New("refused")
	if _, err := d.SaveLost("n1", collect, func() error { return refused }); !errors.Is(err, refused) {
		t.Errorf("got error %v, want the fault's", err)
	}
	if incomplete, err := d.SaveLost("n1", collect, func() error { content = "kept\npan"; return nil }); incomplete != nil || err != nil {
		t.Fatal(incomplete, err)
	}
	if got, err := os.ReadFile(filepath.Join(d.Copies("n1"), "server.log.lost")); string(got) != "panic: lost\nlast\n" {
		t.Errorf("saved %q (error %v)", got, err)
	}
	if len(d.Unmatched([]string{"intact*"})) == 0 {
		t.Error("lines were saved from an intact file")
	}
	if incomplete, err := d.SaveLost("n1", func(string) error { return refused }, func() error { return nil }); !errors.Is(incomplete, refused) || err != nil {
		t.Errorf("after a failed copy: incomplete %v, error %v", incomplete, err)
	}
}
