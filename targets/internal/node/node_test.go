package node

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/node/env"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

func TestArgs(t *testing.T) {
	want := cluster.Place{
		Node: "n1", Listen: "127.0.0.1:1", Data: "/a place, with=signs",
		Peers: map[cluster.Node]string{"n1": "127.0.0.1:1", "n2": "[::1]:2"},
	}
	args := Args("mine", "reads=local,x=y", want)
	if args[0] != "node" || args[1] != "mine" {
		t.Errorf("%q is not the hidden subcommand", args[:2])
	}
	got, options, err := Parse("mine", args[2:])
	if err != nil || options != "reads=local,x=y" {
		t.Fatal(options, err)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	if diff := cmp.Diff([]cluster.Node{"n2"}, Others(got)); diff != "" {
		t.Error(diff)
	}
}

func TestParseRejects(t *testing.T) {
	for _, test := range []struct{ args, want string }{
		{"", "--id, --listen and --data are required"},
		{"--id=n1 --listen=a --data=b --peers=n2=c", "does not include this node (--id n1)"},
		{"--id=n1 --listen=a --data=b --peers=n1", "not NODE=ADDRESS"},
		{"--id=n1 --listen=a --data=b --peers=n1=a more", `unexpected argument "more"`},
		{"--nonsense", "not defined"},
	} {
		_, _, err := Parse("mine", strings.Fields(test.args))
		if err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: %v, want %q", test.args, err, test.want)
		}
	}
}

func diskOf(directory string) cluster.Disk { return env.OfProcess(cluster.Place{Data: directory}).Disk }

// read opens the directory's log and returns its lines.
func read(t *testing.T, directory string) (*Log, []string) {
	t.Helper()
	var lines []string
	log, err := OpenLog(diskOf(directory), "log", func(text string) error {
		lines = append(lines, text)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return log, lines
}

// sealed is a file of these lines.
func sealed(lines ...string) (file string) {
	for _, line := range lines {
		file += string(seal(line))
	}
	return file
}

func TestLog(t *testing.T) {
	directory := t.TempDir()
	path := filepath.Join(directory, "log")
	log, lines := read(t, directory)
	if err := errors.Join(log.Append("one"), log.Append("two")); err != nil || len(lines) > 0 {
		t.Fatal(lines, err)
	}
	// What is appended is there for whoever comes after a kill, without Close.
	text, err := os.ReadFile(path)
	if diff := cmp.Diff(sealed("one", "two"), string(text)); diff != "" || err != nil {
		t.Error(diff, err)
	}
	if err := errors.Join(log.Replace(slices.Values([]string{"both"})), log.Append("three"), log.Close()); err != nil {
		t.Fatal(err)
	}
	// A crash in the middle of a write leaves a torn line.
	file, err := os.OpenFile(path, os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	_, err = file.WriteString("fou")
	if err := errors.Join(err, file.Close()); err != nil {
		t.Fatal(err)
	}

	log, lines = read(t, directory)
	if diff := cmp.Diff([]string{"both", "three"}, lines); diff != "" {
		t.Error(diff)
	}
	if err := errors.Join(log.Append("four"), log.Close()); err != nil {
		t.Fatal(err)
	}
	log, lines = read(t, directory)
	defer log.Close()
	if diff := cmp.Diff([]string{"both", "three", "four"}, lines); diff != "" {
		t.Error(diff)
	}
}

func TestLogAsksToBeReplaced(t *testing.T) {
	log, _ := read(t, t.TempDir())
	defer log.Close()
	for range maxLines {
		if err := log.Append("x"); err != nil || log.Full() {
			t.Fatal("full too early", err)
		}
	}
	if err := log.Append("x"); err != nil || !log.Full() {
		t.Fatal("not full", err)
	}
	if err := log.Replace(slices.Values([]string{"x"})); err != nil || log.Full() {
		t.Fatal("still full", err)
	}
}

func TestLogSaysWhichLineIsBad(t *testing.T) {
	directory := t.TempDir()
	if err := os.WriteFile(filepath.Join(directory, "log"), []byte(sealed("good", "bad")), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err := OpenLog(diskOf(directory), "log", func(text string) error {
		if text == "bad" {
			return errors.New("no good")
		}
		return nil
	})
	if err == nil || !strings.HasSuffix(err.Error(), "log: line 2: no good") {
		t.Error(err)
	}
}

// After a failed write nobody knows what the file holds.
func TestLogFailsForGood(t *testing.T) {
	log, _ := read(t, t.TempDir())
	log.file.Close()
	first := log.Append("x")
	if first == nil {
		t.Fatal("no error")
	}
	if err := log.Replace(slices.Values([]string{"x"})); !errors.Is(err, first) {
		t.Error(err)
	}
	log.Close()
}

// A slowDisk counts the fsyncs of its files, each of which waits for its turn.
type slowDisk struct {
	cluster.Disk
	syncs atomic.Int32
	turns chan struct{}
}

func (d *slowDisk) Open(name string, flags int) (cluster.File, error) {
	file, err := d.Disk.Open(name, flags)
	return slowFile{file, d}, err
}

type slowFile struct {
	cluster.File
	disk *slowDisk
}

func (f slowFile) Sync() error {
	<-f.disk.turns
	f.disk.syncs.Add(1)
	return f.File.Sync()
}

// Appends that wait for one fsync share the next, and none returns before its line is
// durable.
func TestSyncIsShared(t *testing.T) {
	disk := &slowDisk{Disk: diskOf(t.TempDir()), turns: make(chan struct{}, 1)}
	disk.turns <- struct{}{}
	log, err := OpenLog(disk, "log", func(string) error { return nil })
	if err != nil {
		t.Fatal(err)
	}
	if disk.syncs.Swap(0) != 1 {
		t.Error("what a killed node had appended may be read, and lost later")
	}
	const writers = 50
	var synced sync.WaitGroup
	for range writers {
		if err := log.Append("x"); err != nil {
			t.Fatal(err)
		}
		synced.Go(func() {
			if err := log.Sync(); err != nil {
				t.Error(err)
			}
			if disk.syncs.Load() == 0 {
				t.Error("Sync returned before any fsync")
			}
		})
	}
	close(disk.turns)
	synced.Wait()
	if syncs := disk.syncs.Load(); syncs > writers/2 {
		t.Errorf("%d fsyncs for %d lines", syncs, writers)
	}
	if err := log.Close(); err != nil {
		t.Error(err)
	}
}

// What never got to the disk is zeros, and no line; a line of which a bit has flipped is an
// error.
func TestBrokenLines(t *testing.T) {
	good := sealed("one", "two")
	for name, test := range map[string]struct{ file, want, err string }{
		"whole":      {good, "one two ", ""},
		"lost":       {good + strings.Repeat("\x00", worlds.Sector-len(good)) + sealed("three"), "one two ", ""},
		"lost end":   {good + sealed("three")[:11] + "\x00\x00", "one two ", ""},
		"flipped":    {strings.Replace(good, "two", "twn", 1), "one ", "checksum"},
		"to zero":    {strings.Replace(good, " two", "\x00two", 1), "one ", "checksum"},
		"no newline": {strings.Replace(good, "one\n", "one\v", 1), "", "checksum"},
	} {
		got := ""
		_, err := ReadLines(strings.NewReader(test.file), func(text string) error { got += text + " "; return nil })
		if got != test.want || (err != nil) != (test.err != "") || err != nil && !strings.Contains(err.Error(), test.err) {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}

// A brokenDisk cannot sync the names of its files.
type brokenDisk struct{ cluster.Disk }

func (brokenDisk) Sync() error { return syscall.EIO }

// A node whose disk fails ends, and says why; one that is asked to end does not.
func TestFailedDiskEndsNode(t *testing.T) {
	for _, fails := range []bool{false, true} {
		ctx, cancel := context.WithCancel(t.Context())
		e := env.OfProcess(cluster.Place{Listen: "127.0.0.1:0", Data: t.TempDir()})
		e.Disk = brokenDisk{e.Disk}
		err := Node(func(ctx context.Context, _ net.Listener, e cluster.Env, _ string) error {
			if _, err := ReadFile(e.Disk, "missing"); !errors.Is(err, os.ErrNotExist) {
				t.Error(err)
			}
			if fails {
				WriteFile(e.Disk, "file", "text")
			} else {
				cancel()
			}
			<-ctx.Done()
			return errors.New("something that follows from it")
		}).listen(ctx, e, "")
		if told := strings.Contains(err.Error(), "disk failure: input/output error"); told != fails {
			t.Errorf("fails: %t, and the node says %v", fails, err)
		}
		cancel()
	}
}
