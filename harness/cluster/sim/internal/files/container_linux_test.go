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
	"github.com/rashomon-io/rashomon/internal/build/imagefiles"
)

func diskAt(t *testing.T, data string) *Disk {
	t.Helper()
	d, err := NewDisk(Config{Backing: t.TempDir(), Data: data, Temp: "/proc/n1/tmp", Now: time.Now, SyncTime: func() time.Duration { return 0 }})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(d.Close)
	return d
}

func imageFile(t *testing.T, name string) imagefiles.File {
	t.Helper()
	contents := filepath.Join(t.TempDir(), "contents")
	if err := os.WriteFile(contents, []byte("seed"), 0o600); err != nil {
		t.Fatal(err)
	}
	return imagefiles.File{Path: name, Mode: unix.S_IFREG | 0o755, Size: 4, Contents: contents}
}

func TestImageKeepsHardLinks(t *testing.T) {
	d, dirs := diskAt(t, "/data"), []string{"/bin", "/store"}
	var image []imagefiles.File
	for _, dir := range dirs {
		file := imageFile(t, dir+"/a")
		link := file
		link.Path = dir + "/b"
		image = append(image, imagefiles.File{Path: dir, Mode: unix.S_IFDIR | 0o755}, file, link)
	}
	if err := d.MountImage(image, []string{"/store"}); err != nil {
		t.Fatal(err)
	}
	table := d.Join(io.Discard, io.Discard)
	defer table.Release()
	for _, dir := range dirs {
		a, errA := table.find(unix.AT_FDCWD, dir+"/a", 0)
		b, errB := table.find(unix.AT_FDCWD, dir+"/b", 0)
		if err := errors.Join(errA, errB); err != nil || a != b || a.links != 2 {
			t.Errorf("%s does not have one file with two names: %v", dir, err)
		}
	}
	if fd, err := table.OpenExecutable("/bin/a"); err != nil || table.Path(fd) != "/bin/a" {
		t.Errorf("/bin/a has the path %q, %v", table.Path(fd), err)
	}
}

func TestVolumeIsWhereItIsMounted(t *testing.T) {
	d := diskAt(t, "/data")
	if err := errors.Join(d.MountImage(nil, []string{"/var/db"}), d.AddFiles(map[string][]byte{"/var/db/log/": nil, "/var/conf/": nil})); err != nil {
		t.Fatal(err)
	}
	table := d.Join(io.Discard, io.Discard)
	defer table.Release()
	for name, want := range map[string]string{"/var/db/log": "/var/db/log", "/var/db/log/..": "/var/db", "/var/db/../conf": "/var/conf", "/data": "/data"} {
		if err := table.Chdir(name); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		buffer := make([]byte, 100)
		if n, err := table.getcwd(buffer); string(buffer[:n]) != want+"\x00" {
			t.Errorf("in %s, getcwd returns %q, %v", name, buffer[:n], err)
		}
	}
}

func TestImageWithVolumes(t *testing.T) {
	d := diskAt(t, "/data")
	image := func(program string) (all []imagefiles.File) {
		for _, dir := range []string{"/bin", "/data", "/store"} {
			all = append(all, imagefiles.File{Path: dir, Mode: unix.S_IFDIR | 0o750, UID: 7})
		}
		for _, name := range []string{"/bin/" + program, "/data/" + program, "/store/" + program} {
			all = append(all, imageFile(t, name))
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
