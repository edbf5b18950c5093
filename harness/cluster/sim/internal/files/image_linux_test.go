package files

import (
	"path/filepath"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

func TestImportedFilesAreDurable(t *testing.T) {
	old, image := newProcess(t, 1), filepath.Join(t.TempDir(), "image")
	old.must(unix.SYS_MKDIRAT, unix.AT_FDCWD, "dir", 0o700)
	old.must(unix.SYS_MKDIRAT, unix.AT_FDCWD, "empty", 0o700)
	old.must(unix.SYS_FTRUNCATE, old.append("dir/\xff", "not synced"), 1<<16)
	old.append("file", "text")
	old.must(unix.SYS_LINKAT, unix.AT_FDCWD, "file", unix.AT_FDCWD, "dir/hard", 0)
	old.must(unix.SYS_SYMLINKAT, "file", unix.AT_FDCWD, "soft")
	old.check(old.disk.Export(image))

	p := newProcess(t, 2)
	p.check(p.disk.Import(image))
	p.restart(cluster.Unsynced)
	p.wantTree(old.tree(unix.AT_FDCWD))
	p.append("file", " and more")
	for _, name := range []string{"dir/hard", "soft"} {
		if got := p.readFile(unix.AT_FDCWD, name); got != "text and more" {
			t.Errorf("%s has %q", name, got)
		}
	}
}
