package files

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/world/imagefiles"
)

func TestImageWithVolumes(t *testing.T) {
	contents := filepath.Join(t.TempDir(), "contents")
	d, err := NewDisk(Config{Backing: t.TempDir(), Data: "/data", Temp: "/proc/n1/tmp", Now: time.Now, SyncTime: func() time.Duration { return 0 }})
	if err := errors.Join(err, os.WriteFile(contents, []byte("seed"), 0o600)); err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	image := func(program string) (all []imagefiles.File) {
		for _, dir := range []string{"/bin", "/data", "/store"} {
			all = append(all, imagefiles.File{Path: dir, Mode: unix.S_IFDIR | 0o750, UID: 7})
		}
		for _, name := range []string{"/bin/" + program, "/data/" + program, "/store/" + program} {
			all = append(all, imagefiles.File{Path: name, Mode: unix.S_IFREG | 0o755, Size: 4, Contents: contents})
		}
		return all
	}
	want := func(when string, failure error, listings map[string][]string) {
		t.Helper()
		if failure != nil {
			t.Fatalf("%s: %v", when, failure)
		}
		table := d.Join(io.Discard, io.Discard)
		defer table.Release()
		for dir, want := range listings {
			n, err := table.find(unix.AT_FDCWD, dir, 0)
			if err != nil {
				t.Fatalf("%s: %s: %v", when, dir, err)
			}
			entries, err := n.list()
			var names []string
			for _, e := range entries {
				names = append(names, e.name)
			}
			if !slices.Equal(names, want) || n.faulty() != (dir != "/bin") {
				t.Errorf("%s: %s has %q (%v), and faults apply: %t; want %q", when, dir, names, err, n.faulty(), want)
			}
		}
	}
	volumes := []string{"/data", "/store"}
	want("at first", d.MountImage(image("old"), volumes), map[string][]string{"/bin": {"old"}, "/data": {"old"}, "/store": {"old"}})
	if d.data.uid != 7 || d.data.mode != unix.S_IFDIR|0o750 {
		t.Errorf("/data has the owner %d and the mode %o, want those of the image", d.data.uid, d.data.mode)
	}
	want("after an upgrade", d.MountImage(image("new"), volumes), map[string][]string{"/bin": {"new"}, "/data": {"old"}, "/store": {"old"}})
	want("after a rollback", d.Harm(cluster.RolledBack), map[string][]string{"/bin": {"new"}, "/data": nil, "/store": nil})
	want("after a wipe", d.Harm(cluster.Wiped), map[string][]string{"/data": nil})
	want("at the next start", d.MountImage(image("new"), volumes), map[string][]string{"/bin": {"new"}, "/data": {"new"}, "/store": {"new"}})
}
