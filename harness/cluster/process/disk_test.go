//go:build linux || darwin

package process

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// open are the files that a node has open, by name.
var open = map[string]*os.File{}

// onDisk is what a node does with files in its working directory, and what it is told.
func onDisk(words []string) string {
	name := words[1]
	file := open[name]
	if file == nil && words[0] != "read" && words[0] != "list" {
		var err error
		if file, err = os.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o600); err != nil {
			return err.Error()
		}
		open[name] = file
	}
	var err error
	switch words[0] {
	case "read":
		text, err := os.ReadFile(name)
		if err != nil {
			return err.Error()
		}
		return strings.TrimRight(string(text), "\x00")
	case "list":
		names, _ := filepath.Glob("*")
		return strings.Join(names, " ")
	case "write": // at the beginning
		_, err = file.WriteAt([]byte(words[2]), 0)
	case "log": // appends so often, and syncs each time
		times, _ := strconv.Atoi(words[2])
		for range times {
			_, wrong := file.Write(make([]byte, 512))
			err = errors.Join(err, wrong, file.Sync())
		}
	case "sync":
		err = file.Sync()
	case "truncate":
		err = file.Truncate(0)
	case "rename":
		err = os.Rename(name, words[2])
	case "remove":
		err = os.Remove(name)
	case "mkdir":
		err = os.Mkdir(words[2], 0o700)
	case "map": // writes through memory
		if err = file.Truncate(4096); err == nil {
			var memory []byte
			if memory, err = unix.Mmap(int(file.Fd()), 0, 4096, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED); err == nil {
				copy(memory, words[2])
			}
		}
	}
	if err != nil {
		return err.Error()
	}
	return "done"
}

// withDisks is a cluster whose disks can be harmed. The returned function has its node do
// things, and fails the test if it is not told what is wanted.
func withDisks(t *testing.T) (c *loopback, does func(want string, words ...string)) {
	t.Helper()
	if err := World().Supports(t.Context(), cluster.DiskFault); err != nil {
		t.Skip(err)
	}
	c, _ = build(t, 1, testProgram, cluster.DiskFault)
	start(t, c)
	return c, func(want string, words ...string) {
		t.Helper()
		got, err := request(c.Address("n1"), "disk "+strings.Join(words, " "), time.Minute)
		if err != nil || !strings.Contains(got, want) || want == "" && got != "" {
			t.Fatalf("%v: the node is told %q, %v; want %q", words, got, err, want)
		}
	}
}

// restart has the node end, its disk suffer, and the node start again.
func restart(t *testing.T, c *loopback, harm cluster.Harm) {
	t.Helper()
	must(t, c.Kill(t.Context(), "n1"))
	must(t, c.HarmDisk(t.Context(), "n1", harm))
	start(t, c)
}

// A killed node finds everything again, also what it wrote to mapped memory; one that has
// lost power, what it had synced.
func TestPowerLoss(t *testing.T) {
	c, does := withDisks(t)
	does("done", "write", "synced", "old")
	does("done", "sync", "synced")
	does("done", "write", "synced", "new")
	does("done", "map", "mapped", "text")
	does("text", "read", "mapped")
	if err := c.HarmDisk(t.Context(), "n1", cluster.Unsynced); err == nil {
		t.Error("a node that runs has lost power")
	}
	restart(t, c, cluster.Unharmed)
	does("new", "read", "synced")
	does("text", "read", "mapped")
	restart(t, c, cluster.Unsynced)
	does("old", "read", "synced")
	does("no such file", "read", "mapped")
}

// Changes of names are lost as well, until something is synced.
func TestPowerLossOfNames(t *testing.T) {
	c, does := withDisks(t)
	for _, name := range []string{"renamed", "replaced", "removed", "truncated"} {
		does("done", "write", name, name)
		does("done", "sync", name)
	}
	before, _ := os.ReadDir(c.nodes["n1"].place.Data)
	change := func() {
		does("done", "rename", "renamed", "replaced")
		does("done", "remove", "removed")
		does("done", "truncate", "truncated")
		does("done", "mkdir", "created", "directory")
		does("done", "rename", "created", "directory/moved")
	}
	change()
	does("directory replaced truncated", "list", ".")
	restart(t, c, cluster.Unsynced)
	for _, name := range []string{"renamed", "replaced", "removed", "truncated"} {
		does(name, "read", name)
	}
	if after, _ := os.ReadDir(c.nodes["n1"].place.Data); len(after) != len(before) {
		t.Errorf("%v, want %v", after, before)
	}
	change()
	does("done", "write", "other", "text")
	does("done", "sync", "other")
	restart(t, c, cluster.Unsynced)
	does("directory other replaced truncated", "list", ".")
	does("renamed", "read", "replaced")
	does("", "read", "truncated") // the same commit of the journal holds its truncation
}

// Each harm has the kernel's own errors, until it is over.
func TestFailingDisk(t *testing.T) {
	testtier.RealTime(t, "injects faults into processes")
	c, does := withDisks(t)
	does("done", "write", "f", "old")
	does("done", "sync", "f")
	for _, test := range []struct {
		harm  cluster.Harm
		errno syscall.Errno
		words []string
	}{
		{cluster.ReadErrors, syscall.EIO, []string{"read", "f"}},
		{cluster.WriteErrors, syscall.EIO, []string{"write", "f", "new"}},
		{cluster.Full, syscall.ENOSPC, []string{"write", "g", "new"}},
		{cluster.SyncErrors, syscall.EIO, []string{"sync", "f"}},
	} {
		must(t, c.HarmDisk(t.Context(), "n1", test.harm))
		if test.words[0] == "sync" {
			does("done", "write", "f", "new")
		}
		does(test.errno.Error(), test.words...)
		must(t, c.HarmDisk(t.Context(), "n1", cluster.Unharmed))
	}
	must(t, c.HarmDisk(t.Context(), "n1", cluster.SlowSyncs))
	begin := time.Now()
	does("done", "sync", "g")
	if took := time.Since(begin); took < 10*time.Millisecond {
		t.Errorf("a slow sync took %v", took)
	}
	must(t, c.HarmDisk(t.Context(), "n1", cluster.Unharmed))
	does("done", "sync", "f") // what has been dropped stays so
	restart(t, c, cluster.Unsynced)
	does("old", "read", "f")
}

// What a disk forgets at rest stays so.
func TestForgetfulDisk(t *testing.T) {
	testtier.RealTime(t, "injects faults into processes")
	c, does := withDisks(t)
	does("done", "mkdir", "f", "directory")
	does("done", "write", "f", "text")
	must(t, c.HarmDisk(t.Context(), "n1", cluster.Saved))
	for _, harm := range []cluster.Harm{cluster.Flipped, cluster.Truncated} {
		restart(t, c, harm)
		if got, err := request(c.Address("n1"), "disk read f", time.Minute); err != nil || got == "text" || len(got) > len("text") {
			t.Errorf("%s: %q, %v", harm, got, err)
		}
		does("done", "write", "f", "text")
		must(t, c.Kill(t.Context(), "n1"))
		if err := c.HarmDisk(t.Context(), "n1", harm.In("directory/")); err == nil || !strings.Contains(err.Error(), "directory/") {
			t.Errorf("%s: there was no file to spoil: %v", harm, err)
		}
		start(t, c)
		does("text", "read", "f")
	}
	for range 2 {
		does("done", "rename", "f", "directory/f")
		does("done", "write", "later", "text")
		restart(t, c, cluster.RolledBack)
		does("directory f", "list", ".")
		does("text", "read", "f")
	}
}

// A disk that is not to be harmed is the machine's own, and says so.
func TestNoDisk(t *testing.T) {
	c, _ := build(t, 1, testProgram)
	if err := c.HarmDisk(t.Context(), "n1", cluster.Unsynced); err == nil || errors.Is(err, errors.ErrUnsupported) {
		t.Error(err)
	}
}

// Without faults, nodes sync at least 85 % as many appends a second as on the machine's own
// disk, alone and together:
//
//	go test ./harness/cluster/process -run xxx -bench SyncedAppends
//
// Both take turns, as the disk has its moods.
func BenchmarkSyncedAppends(b *testing.B) {
	const batch = 50
	for _, nodes := range []int{1, 5} {
		b.Run(fmt.Sprintf("nodes=%d", nodes), func(b *testing.B) {
			bare, _ := build(b, nodes, testProgram)
			own, _ := build(b, nodes, testProgram, cluster.DiskFault)
			start(b, bare)
			start(b, own)
			rates := map[*loopback][]float64{}
			for b.Loop() {
				for _, c := range []*loopback{bare, own} {
					began := time.Now()
					var all errgroup.Group
					for _, node := range c.Nodes() {
						all.Go(func() error {
							_, err := request(c.Address(node), fmt.Sprintf("disk log f %d", batch), time.Minute)
							return err
						})
					}
					must(b, all.Wait())
					rates[c] = append(rates[c], float64(nodes*batch)/time.Since(began).Seconds())
				}
			}
			median := func(c *loopback) float64 {
				slices.Sort(rates[c])
				return rates[c][len(rates[c])/2]
			}
			b.ReportMetric(median(bare), "bare/s")
			b.ReportMetric(median(own), "own/s")
		})
	}
}
