package harness

import (
	"context"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/logs"
)

type two struct{ cluster.Cluster }

func (two) Nodes() []cluster.Node { return cluster.Names(2) }

// A node that never stops writing does not keep others from being read, nor the end from
// being seen.
func TestFollowWhatHasNoEnd(t *testing.T) {
	endless, err := os.Open("/dev/zero")
	if err != nil {
		t.Skip(err)
	}
	defer endless.Close()
	(&followed{file: endless}).read(make([]byte, 10), nil)
}

// Of a log that is trimmed, what was not read yet is read then, and what comes next.
func TestFollowWhatIsTrimmed(t *testing.T) {
	log, err := logs.Open(t.TempDir(), "stderr.log", "n1", "start 1")
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	if err := log.Truncate(logs.Limit + 1); err != nil { // a hole
		t.Fatal(err)
	}
	file, err := os.Open(log.Name())
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	var told []string
	f := &followed{node: "n1", file: file, at: logs.Limit + 1}
	if _, err := file.Seek(f.at, io.SeekStart); err != nil {
		t.Fatal(err)
	}
	fmt.Fprintln(log, "unread")
	if trimmed, err := logs.Trim(log.Name(), "n1"); !trimmed || err != nil {
		t.Fatal(trimmed, err)
	}
	fmt.Fprintln(log, "next")
	for range 2 { // to find that it is shorter, and to go on
		f.read(make([]byte, 100), func(_ cluster.Node, line string) { told = append(told, line) })
	}
	if !slices.Equal(told, []string{"unread", "next"}) {
		t.Errorf("told %q", told)
	}
}

// Lines are told in their order, whole, once, and without the world's own marks and what was
// there before.
func TestFollow(t *testing.T) {
	r := &run{files: t.TempDir(), cluster: two{}}
	dir := filepath.Join(r.files, history.LogsDir, "n2")
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	log, err := os.Create(filepath.Join(dir, "stderr.log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	fmt.Fprintln(log, "before")
	ctx, cancel := context.WithCancel(t.Context())
	lines, ended := make(chan string, 10), make(chan struct{})
	go func() {
		defer close(ended)
		r.follow(ctx, func(node cluster.Node, line string) { lines <- node + " " + line })
	}()
	next := func(want string) {
		t.Helper()
		select {
		case got := <-lines:
			if got != want {
				t.Errorf("told %.40q, want %.40q", got, want)
			}
		case <-time.After(time.Minute):
			t.Fatalf("%.40q was not told", want)
		}
	}
	for told := false; !told; { // it has begun once a line is told
		fmt.Fprintln(log, "begin")
		select {
		case <-lines:
			told = true
		case <-time.After(10 * time.Millisecond):
		}
	}
	fmt.Fprintln(log, "end")
	for line := ""; line != "n2 end"; line = <-lines {
	}
	fmt.Fprint(log, "half ")
	fmt.Fprint(log, "a line\r\n--- n2 start 2, now ---\n\nanother\n")
	next("n2 half a line")
	next("n2 ")
	next("n2 another")
	long := strings.Repeat("x", 3*searchedLine)
	fmt.Fprint(log, long+"\nlast\n")
	next("n2 " + long[:searchedLine])
	next("n2 last")
	cancel()
	<-ended
}

// A log that cannot be read is not one in which nothing was found.
func TestSearchWhatCannotBeRead(t *testing.T) {
	s := newSearch(DefaultLogPatterns, newWatch(&Trial{}, ""))
	if err := s.file(t.TempDir(), "n4/stderr.log", "n4"); err == nil || !strings.Contains(err.Error(), "cannot search all of") {
		t.Errorf("error %v", err)
	}
}

// Who joined has its log searched from there on. If that is not there any more, it is said, also if that is so only
// since the search has begun.
func TestSearchWhatIsTrimmed(t *testing.T) {
	log := filepath.Join(t.TempDir(), "stderr.log")
	if err := os.WriteFile(log, []byte("panic: boom\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	s := newSearch(DefaultLogPatterns, newWatch(&Trial{}, ""))
	s.stretches, s.now = map[string]stretch{log: {from: logs.Kept}}, func() time.Duration { return 0 }
	search := func() {
		t.Helper()
		if err := s.file(log, "n4/stderr.log", "n4"); err == nil || !strings.Contains(err.Error(), "was not searched") {
			t.Errorf("error %v", err)
		}
	}
	search()

	file, err := os.OpenFile(log, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if _, err := file.WriteAt([]byte("\npanic: boom\n"), logs.Kept+1000); err != nil {
		t.Fatal(err)
	}
	if err := file.Truncate(logs.Limit + 1); err != nil { // a hole
		t.Fatal(err)
	}
	s.stretches = map[string]stretch{log: {from: logs.Kept + 1000}}
	s.now = func() time.Duration { // is asked when the panic is found
		if trimmed, err := logs.Trim(log, "n4"); !trimmed || err != nil {
			t.Error(trimmed, err)
		}
		return 0
	}
	search()
}
