package fusedisk_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lossy/lossytest"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

const page = 4096

func writeAt(flags int, text string, at int64, after func(fd int) error) error {
	file, err := os.OpenFile("wal", os.O_RDWR|flags, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	if _, err := file.WriteAt([]byte(text), at); err != nil || after == nil {
		return err
	}
	return after(int(file.Fd()))
}

func syncPath(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(file.Sync(), file.Close())
}

var steps = map[string]func() error{
	"rename":    func() error { return os.Rename("tmp", "snap") },
	"exchange":  func() error { return unix.Renameat2(unix.AT_FDCWD, "tmp", unix.AT_FDCWD, "wal", unix.RENAME_EXCHANGE) },
	"dirsync":   func() error { return syncPath(".") },
	"write":     func() error { return writeAt(0, "n", 0, nil) },
	"fsync":     func() error { return writeAt(0, "n", 0, unix.Fsync) },
	"fdatasync": func() error { return writeAt(0, "n", 0, unix.Fdatasync) },
	"append":    func() error { return writeAt(0, "n", 2*page, unix.Fdatasync) },
	"dsync":     func() error { return writeAt(unix.O_DSYNC, "n", 0, nil) },
	"dsync-far": func() error { return writeAt(unix.O_DSYNC, "n", page, nil) },
	"zero": func() error {
		return writeAt(0, "", 0, func(fd int) error {
			return errors.Join(unix.Fallocate(fd, unix.FALLOC_FL_ZERO_RANGE, 0, 1), unix.Fdatasync(fd))
		})
	},
	"reserve": func() error {
		return writeAt(0, "", 0, func(fd int) error {
			return errors.Join(unix.Ftruncate(fd, 4*page), unix.Fallocate(fd, unix.FALLOC_FL_KEEP_SIZE, 4*page, page))
		})
	},
	"fill": func() error {
		return writeAt(0, "", 0, func(fd int) error {
			for _, at := range []int64{0, page + 10, 3 * page, 4 * page} {
				fmt.Println(unix.Pwrite(fd, make([]byte, page), at))
			}
			return nil
		})
	},
	"ignore-error": func() error {
		if err := writeAt(0, "n", 0, unix.Fsync); !errors.Is(err, syscall.EIO) {
			return fmt.Errorf("fsync returned %v", err)
		}
		return nil
	},
	"print": func() error {
		text, err := os.ReadFile("wal")
		fmt.Printf("%.1s\n", text)
		return err
	},
	// The rename happens when the test has seen the sync begin.
	"rename-during-sync": func() error {
		done := make(chan error)
		go func() { done <- writeAt(0, "n", 0, unix.Fsync) }()
		for _, err := os.Stat("../begun"); err != nil; _, err = os.Stat("../begun") {
			time.Sleep(time.Millisecond)
		}
		return errors.Join(os.Rename("tmp", "snap"), <-done)
	},
}

func runSteps(names []string) error {
	for _, name := range names {
		if err := steps[name](); err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
	}
	return nil
}

// prepare creates durable files, and returns a function that describes what is left of them.
func prepare(t *testing.T, dir string) (left func() string) {
	for name, text := range map[string]string{"wal": strings.Repeat("o", 2*page), "tmp": "snapshot"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return func() string {
		name := "snap"
		if os.Remove(filepath.Join(dir, name)) != nil {
			name = "tmp"
		}
		text, _ := os.ReadFile(filepath.Join(dir, "wal"))
		return fmt.Sprintf("%s %.1s", name, text)
	}
}

func TestWhatEachSyncMakesDurable(t *testing.T) {
	for script, want := range map[string]string{
		"rename fdatasync":       "tmp n",
		"rename fsync":           "snap n",
		"rename append":          "snap o",
		"rename dsync":           "tmp n",
		"rename write dsync-far": "tmp o",
		"write dsync-far fsync":  "tmp n",
		"rename zero":            "snap \x00",
		"exchange":               "tmp o",
		"exchange dirsync":       "tmp s",
	} {
		disk, dir := newDisk(t)
		left := prepare(t, dir)
		run(t, disk, dir, "steps", strings.Fields(script)...)
		harm(t, disk, cluster.Unsynced)
		if got := left(); got != want {
			t.Errorf("%s: got %q, want %q", script, got, want)
		}
	}
}

func TestSlowSyncCoversOnlyWhatPrecededIt(t *testing.T) {
	disk, dir := newDisk(t)
	left := prepare(t, dir)
	harm(t, disk, cluster.SlowSyncs)
	child := lossytest.Start(t, disk, dir, "steps", "rename-during-sync")
	for deadline := time.Now().Add(time.Minute); disk.Activity().Delayed == 0 && time.Now().Before(deadline); {
		time.Sleep(time.Millisecond)
	}
	if err := os.WriteFile(filepath.Join(dir, "../begun"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if lines, err := child.Wait(); err != nil {
		t.Fatal(err, lines)
	}
	harm(t, disk, cluster.Unsynced)
	if got := left(); got != "tmp n" {
		t.Errorf("got %q", got)
	}
}

func TestPOSIXRuleNeedsTheDirectorySync(t *testing.T) {
	testtier.Full(t, "makes many calls through FUSE")
	for script, canLose := range map[string]bool{"rename fsync": true, "rename fsync dirsync": false} {
		var lost int64
		for seed := range uint64(6) {
			disk, dir := newDisk(t)
			disk.Seed(seed)
			left := prepare(t, dir)
			run(t, disk, dir, "steps", strings.Fields(script)...)
			harm(t, disk, cluster.POSIX)
			counted := disk.Activity().CommittedNamesLost
			if got := left(); got != []string{"snap n", "tmp n"}[counted] {
				t.Errorf("%s: got %q, and %d lost names were counted", script, got, counted)
			}
			lost += counted
		}
		if lost > 0 != canLose {
			t.Errorf("%s: the rename was lost in %d seeds", script, lost)
		}
	}
}

func TestDroppedPagesAreEvicted(t *testing.T) {
	testtier.Full(t, "makes many calls through FUSE")
	seen := map[string]bool{}
	for seed := range uint64(24) {
		disk, dir := newDisk(t)
		disk.Seed(seed)
		left := prepare(t, dir)
		harm(t, disk, cluster.SyncErrors)
		lines, err := lossytest.Start(t, disk, dir, "steps", "ignore-error", "print").Wait()
		if err != nil {
			t.Fatal(err, lines)
		}
		harm(t, disk, cluster.Unharmed)
		seen[lines[0]+" "+left()] = true
	}
	if len(seen) != 3 || !seen["o tmp o"] || !seen["n tmp o"] || !seen["n tmp n"] {
		t.Errorf("got %v, want evictions at once, at the repair and never", seen)
	}
}

func TestFullDisk(t *testing.T) {
	disk, dir := newDisk(t)
	prepare(t, dir)
	run(t, disk, dir, "steps", "reserve", "fsync")
	harm(t, disk, cluster.Full)
	lines, err := lossytest.Start(t, disk, dir, "steps", "fill").Wait()
	const want = "4096 <nil>; 4086 <nil>; -1 no space left on device; 4096 <nil>"
	if got := strings.Join(lines, "; "); got != want || err != nil {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}
