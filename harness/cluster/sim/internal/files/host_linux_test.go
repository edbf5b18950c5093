package files

import (
	"bytes"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

// hostDir returns a real directory with a file, a directory and a symbolic link.
func hostDir(p *process) string {
	dir, err := filepath.EvalSymlinks(p.TempDir())
	p.check(err)
	p.check(os.WriteFile(dir+"/file", []byte("real"), 0o666))
	p.check(os.Mkdir(dir+"/dir", 0o777))
	p.check(os.Symlink("file", dir+"/link"))
	return dir
}

func TestHostFilesAreReadOnly(t *testing.T) {
	p := newProcess(t, 1)
	dir := hostDir(p)
	file, fresh, fd := dir+"/file", dir+"/new", p.open(dir+"/link", unix.O_RDONLY)
	p.append("own", "")
	p.must(unix.SYS_SYMLINKAT, dir, cwd, "out")
	const advice = ", which is outside the simulated disk; keep files under Place.Data or Node.Data"
	p.escapes(file+advice, unix.SYS_OPENAT, cwd, file, unix.O_WRONLY)
	p.escapes(file, unix.SYS_OPENAT, cwd, file, unix.O_RDONLY|unix.O_TRUNC)
	p.escapes(file, unix.SYS_OPENAT, cwd, "out/link", unix.O_RDWR)
	p.escapes(fresh, unix.SYS_OPENAT, cwd, "../../../.."+fresh, unix.O_CREAT, 0o600)
	p.escapes("/proc/simulated/n1/new", unix.SYS_MKDIRAT, cwd, "../new", 0o700)
	p.escapes(fresh, unix.SYS_MKDIRAT, p.open(dir, 0), "new", 0o700)
	p.escapes(fresh, unix.SYS_SYMLINKAT, "own", cwd, fresh)
	p.escapes(fresh, unix.SYS_LINKAT, cwd, "own", cwd, fresh, 0)
	p.escapes(fresh, unix.SYS_RENAMEAT, cwd, "own", cwd, fresh)
	p.escapes(file, unix.SYS_RENAMEAT, cwd, file, cwd, "own")
	p.escapes(file, unix.SYS_UNLINKAT, cwd, "out/file", 0)
	p.escapes(dir+"/dir", unix.SYS_UNLINKAT, cwd, dir+"/dir", unix.AT_REMOVEDIR)
	p.escapes(file, unix.SYS_TRUNCATE, file, 0)
	p.escapes(file, unix.SYS_FCHMODAT, cwd, file, 0o600)
	p.escapes(file, unix.SYS_FCHOWN, fd, -1, -1)
	p.escapes(file, unix.SYS_UTIMENSAT, cwd, file, 0, 0)
	p.escapes(dataPath+"/pipe", unix.SYS_MKNODAT, cwd, "pipe", unix.S_IFIFO|0o600, 0)
	p.fails(unix.EXDEV, unix.SYS_LINKAT, cwd, file, cwd, "alias", 0)
	p.fails(unix.EXDEV, unix.SYS_RENAMEAT, cwd, "own", cwd, tempPath+"/own")
	p.fails(unix.EBADF, unix.SYS_WRITE, fd, []byte("x"))
	p.fails(unix.EROFS, unix.SYS_FACCESSAT, cwd, file, unix.W_OK)
	p.fails(unix.EBUSY, unix.SYS_UNLINKAT, cwd, dataPath, unix.AT_REMOVEDIR)
	for _, existing := range []string{"/", dir, "/simulated", dataPath} {
		p.fails(unix.EEXIST, unix.SYS_MKDIRAT, cwd, existing, 0o700)
	}

	want, host := map[string]string{"dir/": "", "file": "real", "link": "-> file"}, realProcess(t)
	hostFD := host.open(dir, 0)
	defer host.must(unix.SYS_CLOSE, hostFD)
	if seen, left := p.tree(p.open(dir, 0)), host.tree(hostFD); !maps.Equal(seen, want) || !maps.Equal(left, want) {
		t.Errorf("the process sees %q, and the directory holds %q", seen, left)
	}
	if names := p.list(cwd, dir); !slices.IsSorted(names) {
		t.Errorf("the names %v are not sorted", names)
	}
	p.check(unix.Mkfifo(dir+"/pipe", 0o600))
	p.escapes(dir+"/pipe", unix.SYS_OPENAT, cwd, dir+"/pipe", unix.O_RDONLY)
}

func TestSpecialPaths(t *testing.T) {
	p := newProcess(t, 1)
	dir := hostDir(p)
	p.check(os.Symlink("/proc/self/stat", dir+"/stat"))
	for _, name := range []string{"/proc/self/stat", "/sys", "/dev/../proc/self", dir + "/stat"} {
		p.fails(unix.ENOENT, unix.SYS_OPENAT, cwd, name, unix.O_RDONLY)
	}
	p.append("/dev/null", "discarded")
	p.append("/dev/stdout", "out")
	p.append("/dev/stderr", "err")
	if text := p.readFile(cwd, "/dev/null"); text != "" || p.stdout.String() != "out" || p.stderr.String() != "err" {
		t.Errorf("read %q; logged %q and %q", text, &p.stdout, &p.stderr)
	}
	first, second := make([]byte, 16), make([]byte, 16)
	p.must(unix.SYS_READ, p.open("/dev/urandom", 0), first)
	p.must(unix.SYS_READ, p.open("/dev/random", 0), second)
	if bytes.Equal(first, second) {
		t.Errorf("the random bytes %x came twice", first)
	}
	if names := p.list(cwd, "/"); !slices.Equal(names, []string{"dev", "proc", "simulated"}) {
		t.Errorf("the root lists %v, want only simulated entries", names)
	}
}

func TestDescriptorsFromBeforeTheSimulation(t *testing.T) {
	p := newProcess(t, 1)
	file, err := os.Create(filepath.Join(t.TempDir(), "log"))
	p.check(err)
	fd := int(file.Fd())
	p.must(unix.SYS_CLOSE, fd)
	p.must(unix.SYS_WRITE, fd, []byte("text"))
	var stat unix.Stat_t
	p.must(unix.SYS_FSTAT, fd, &stat)
	if stat.Size != 4 {
		t.Errorf("the file has %d bytes, want 4", stat.Size)
	}
	p.escapes("opened before the simulation", unix.SYS_FSYNC, fd)
	p.escapes("opened before the simulation", unix.SYS_FTRUNCATE, fd, 0)
	p.escapes("opened before the simulation", unix.SYS_DUP3, 1, fd, 0)
	p.escapes("opened before the simulation", unix.SYS_OPENAT, fd, "name", 0)
	p.restart()
	p.check(file.Close())
}

func TestHostFailureIsNotADiskFault(t *testing.T) {
	p := newProcess(t, 1)
	p.check(os.Remove(p.disk.config.Backing))
	p.escapes("the host's file system failed", unix.SYS_WRITE, p.append("file", ""), []byte("text"))
}

func TestOtherCallsAreNotHandled(t *testing.T) {
	p := newProcess(t, 1)
	p.fails(syscalls.ErrNotHandled, unix.SYS_GETPID)
	p.fails(syscalls.ErrNotHandled, unix.SYS_CLOSE, syscalls.FirstSocket)
}

func TestNewFilesInTmpArePrivate(t *testing.T) {
	p, other := newProcess(t, 1), newProcess(t, 1)
	const dir = "/tmp/rashomon-simulated"
	p.must(unix.SYS_FACCESSAT, cwd, "/tmp", unix.W_OK)
	p.must(unix.SYS_MKDIRAT, cwd, dir, 0o700)
	p.append("/tmp/rashomon-simulated.new", "text")
	p.must(unix.SYS_RENAMEAT, cwd, "/tmp/rashomon-simulated.new", cwd, dir+"/file")
	want := map[string]string{"rashomon-simulated/": "", "rashomon-simulated/file": "text"}
	for _, name := range []string{"/tmp", tempPath} {
		if got := p.tree(p.open(name, 0)); !maps.Equal(got, want) {
			t.Errorf("%s holds %q", name, got)
		}
	}
	if got := p.readFile(cwd, hostDir(p)+"/file"); got != "real" {
		t.Errorf("a file of the host holds %q", got)
	}
	if _, err := os.Lstat(dir); err == nil {
		t.Error("the directory exists on the host")
	}
	other.fails(unix.ENOENT, unix.SYS_FACCESSAT, cwd, dir, unix.F_OK)
	p.restart()
	p.fails(unix.ENOENT, unix.SYS_FACCESSAT, cwd, dir, unix.F_OK)
}
