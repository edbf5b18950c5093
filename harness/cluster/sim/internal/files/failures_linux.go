package files

import (
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/lossy"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

// doTraced is like do, and records the call if an injected error hits it.
func (t *Table) doTraced(c *syscalls.Call) (uintptr, error) {
	d := t.disk
	caller, before, began := d.config.Trace.Caller(), d.faults.Activity().Failed, time.Now()
	value, err := t.do(c)
	ranAlone := time.Now().Equal(began) // Other calls may fail during a sync.
	if d.faults.Activity().Failed > before && (err != nil || ranAlone) {
		call, name := t.describeCall(c)
		d.config.Trace.Failed(call, d.relative(name), caller)
	}
	return value, err
}

// Fail records a call that a fault has failed at its site. Only a sync has an effect: it drops its pages.
func (t *Table) Fail(c *syscalls.Call) error {
	if trace := t.disk.config.Trace; trace.Traces() {
		call, name := t.describeCall(c)
		trace.Failed(call, t.disk.relative(name), trace.Caller())
	}
	switch c.Trap {
	case unix.SYS_FSYNC, unix.SYS_FDATASYNC:
		if f, err := t.file(c.Int(0)); err == nil {
			return f.node.failSync(0, lossy.End)
		}
	case unix.SYS_MSYNC:
		return t.msync(pages(c.Args[0], c.Args[1]), c.Int(2), (*inode).failSync)
	}
	return nil
}

// describeCall returns a noun for a call that can get a disk error, and the path of its file.
func (t *Table) describeCall(c *syscalls.Call) (call, path string) {
	switch c.Trap {
	case unix.SYS_READ, unix.SYS_READV, unix.SYS_PREAD64, unix.SYS_PREADV, unix.SYS_PREADV2:
		return "read", t.Path(c.Int(0))
	case unix.SYS_WRITE, unix.SYS_WRITEV, unix.SYS_PWRITE64, unix.SYS_PWRITEV, unix.SYS_PWRITEV2:
		return "write", t.Path(c.Int(0))
	case unix.SYS_FSYNC, unix.SYS_FDATASYNC, unix.SYS_SYNC_FILE_RANGE:
		return "sync", t.Path(c.Int(0))
	case unix.SYS_FALLOCATE, unix.SYS_FTRUNCATE:
		return "resizing", t.Path(c.Int(0))
	case unix.SYS_TRUNCATE:
		return "resizing", c.String(0)
	case unix.SYS_OPENAT:
		return "opening", c.String(1)
	case unix.SYS_MKDIRAT:
		return "creation", c.String(1)
	case unix.SYS_RENAMEAT, unix.SYS_RENAMEAT2:
		return "renaming", c.String(1)
	case unix.SYS_UNLINKAT:
		return "removal", c.String(1)
	}
	return "change", t.disk.data.path()
}
