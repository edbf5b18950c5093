package sim

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// watchedChanges changes files in dir, and returns what inotify reports after each change.
func watchedChanges(dir string) (reports []string) {
	in := func(name string) string { return filepath.Join(dir, name) }
	fd := orPanic(unix.InotifyInit1(unix.IN_NONBLOCK))
	defer func() { orPanic(0, unix.Close(fd)) }()
	add := func(name string, mask uint32) func() error {
		return func() error {
			number, err := unix.InotifyAddWatch(fd, in(name), mask)
			reports = append(reports, fmt.Sprint("watch ", max(number, 0)))
			return err
		}
	}
	remove := func() error { _, err := unix.InotifyRmWatch(fd, 1); return err }
	write := func(name string) func() error {
		return func() error { return os.WriteFile(in(name), []byte("x"), 0o600) }
	}
	for _, change := range []func() error{
		add("absent", unix.IN_MODIFY), add(".", 0), add(".", unix.IN_ALL_EVENTS), write("a"), add("a", unix.IN_MODIFY|unix.IN_ONLYDIR),
		add("a", unix.IN_MODIFY), add("a", unix.IN_ALL_EVENTS|unix.IN_MASK_ADD), write("a"),
		func() error { _, err := os.ReadFile(in("a")); return err },
		func() error { return os.Chmod(in("a"), 0o644) },
		func() error { return os.Truncate(in("a"), 5) },
		func() error { return os.Rename(in("a"), in("a name of more than 16 bytes")) },
		func() error { return os.Link(in("a name of more than 16 bytes"), in("b")) },
		func() error { return os.Remove(in("a name of more than 16 bytes")) },
		write("new"), func() error { return os.Rename(in("new"), in("b")) },
		func() error { return os.Symlink("b", in("link")) },
		add("link", unix.IN_MODIFY|unix.IN_ONESHOT), write("b"), write("b"),
		func() error { return os.Mkdir(in("sub"), 0o700) }, add("sub", unix.IN_ALL_EVENTS),
		func() error { return os.Rename(in("b"), in("sub/c")) },
		func() error { return errors.Join(unix.Unlink(in("sub/c")), unix.Rmdir(in("sub"))) },
		remove, remove, write("unseen"),
	} {
		reports = append(reports, fmt.Sprint(change(), " ", readEvents(fd)))
	}
	return reports
}

// readEvents returns the unread events of an instance of inotify.
func readEvents(fd int) (events []string) {
	for buffer := make([]byte, 4096); ; {
		length, err := unix.Read(fd, buffer)
		if err != nil {
			return events
		}
		for rest := buffer[:length]; len(rest) > 0; {
			var event unix.InotifyEvent
			rest = rest[orPanic(binary.Decode(rest, binary.NativeEndian, &event)):]
			events = append(events, fmt.Sprintf("%d:%x:%t:%d:%s", event.Wd, event.Mask, event.Cookie != 0, event.Len, bytes.TrimRight(rest[:event.Len], "\x00")))
			rest = rest[event.Len:]
		}
	}
}

func TestMainWatchesFilesAsLinuxDoes(t *testing.T) {
	var got []string
	onNode(t, func() error {
		got = watchedChanges(".")
		return nil
	})
	if want := watchedChanges(t.TempDir()); !slices.Equal(got, want) {
		t.Errorf("the simulation reports\n%s\nand Linux\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestMainWatchOverflows(t *testing.T) {
	onNode(t, func() error {
		fd := orPanic(unix.InotifyInit1(unix.IN_NONBLOCK))
		orPanic(unix.InotifyAddWatch(fd, os.TempDir(), unix.IN_CREATE))
		for i := range 5000 {
			orPanic(0, os.Mkdir(filepath.Join(os.TempDir(), fmt.Sprint(i)), 0o700))
		}
		if events := readEvents(fd); len(events) != 4096 || !strings.HasPrefix(events[4095], fmt.Sprintf("-1:%x:", unix.IN_Q_OVERFLOW)) {
			t.Errorf("got %d events, the last of which is %s", len(events), events[len(events)-1])
		}
		return nil
	})
}
