package logwatch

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
	"github.com/rashomon-io/rashomon/internal/node/logs"
)

// One read must return even if the log never ends.
func TestFollowEndlessLog(t *testing.T) {
	endless, err := os.Open("/dev/zero")
	if err != nil {
		t.Skip(err)
	}
	defer endless.Close()
	f := &tail{file: endless}
	f.read(make([]byte, 10), nil)
	if f.offset != 10 {
		t.Errorf("read %d bytes, want one chunk of 10", f.offset)
	}
}

// Trimming moves the unread lines; they must still be reported.
func TestFollowTrimmedLog(t *testing.T) {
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
	var seen []string
	f := &tail{node: "n1", file: file, offset: logs.Limit + 1}
	if _, err := file.Seek(f.offset, io.SeekStart); err != nil {
		t.Fatal(err)
	}
	fmt.Fprintln(log, "unread")
	if trimmed, err := logs.Trim(log.Name(), "n1"); !trimmed || err != nil {
		t.Fatal(trimmed, err)
	}
	fmt.Fprintln(log, "next")
	for range 2 { // the first read only notices the trimming
		f.read(make([]byte, 100), func(_ cluster.Node, line string) { seen = append(seen, line) })
	}
	if !slices.Equal(seen, []string{"unread", "next"}) {
		t.Errorf("seen %q", seen)
	}
}

// New lines are reported whole, once and in order. Marker lines are not reported.
func TestFollow(t *testing.T) {
	root := t.TempDir()
	dir := filepath.Join(root, "n2")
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
		Dir(root).Follow(ctx, func() []cluster.Node { return cluster.Names(2) }, nil, func(node cluster.Node, line string) { lines <- node + " " + line })
	}()
	next := func(want string) {
		t.Helper()
		select {
		case got := <-lines:
			if got != want {
				t.Errorf("seen %.40q, want %.40q", got, want)
			}
		case <-time.After(time.Minute):
			t.Fatalf("%.40q was not seen", want)
		}
	}
	for seen := false; !seen; { // wait until Follow has opened the log
		fmt.Fprintln(log, "begin")
		select {
		case <-lines:
			seen = true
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
	long := strings.Repeat("x", 3*maxLine)
	fmt.Fprint(log, long+"\nlast\n")
	next("n2 " + long[:maxLine])
	next("n2 last")
	cancel()
	<-ended
}
