package files

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

var seeds = flag.Int("seeds", 30, "number of seeds for the comparison with the real file system")

// A fuzzer makes a sequence of calls that is determined by its seed and by their results.
type fuzzer struct {
	*process
	random *rand.Rand
	dir    descriptor
	files  [4]descriptor
	syncs  bool // it may make synchronous writes
}

type descriptor int

func newFuzzer(p *process, dir string, seed uint64) *fuzzer {
	return &fuzzer{p, rand.New(rand.NewPCG(seed, 0)), descriptor(p.open(dir, unix.O_DIRECTORY)), [4]descriptor{-1, -1, -1, -1}, false}
}

func (f *fuzzer) close() {
	for _, fd := range append(f.files[:], f.dir) {
		if fd >= 0 {
			f.must(unix.SYS_CLOSE, fd)
		}
	}
}

func pick[T any](f *fuzzer, choices ...T) T { return choices[f.random.IntN(len(choices))] }

// path returns a path without "..", so that the real process stays in its directory.
func (f *fuzzer) path() string {
	parts := make([]string, pick(f, 1, 1, 1, 2, 2, 3))
	for i := range parts {
		parts[i] = pick(f, "a", "b", "c", "d")
	}
	return strings.Join(parts, "/") + pick(f, "", "", "", "", "", "", "", "", "", "", "/", "/.")
}

// step makes one call, and describes it and its result.
func (f *fuzzer) step() string {
	slot := &f.files[f.random.IntN(len(f.files))]
	data, offset := make([]byte, f.random.IntN(2000)), f.random.IntN(5000)
	filled := bytes.Repeat([]byte{byte(f.random.IntN(4))}, len(data))
	var stat unix.Stat_t
	lock := unix.Flock_t{Type: pick[int16](f, unix.F_RDLCK, unix.F_WRLCK, unix.F_UNLCK), Start: int64(offset), Len: int64(len(data) - 200)}
	flags := pick(f, unix.O_RDONLY, unix.O_WRONLY, unix.O_RDWR, unix.O_RDWR) | pick(f, 0, unix.O_CREAT, unix.O_CREAT, unix.O_CREAT|unix.O_EXCL) |
		pick(f, 0, 0, 0, unix.O_TRUNC, unix.O_APPEND, unix.O_NOFOLLOW)
	type call struct {
		name string
		trap uintptr
		args []any
	}
	vector := &unix.Iovec{Base: unsafe.SliceData(filled)}
	vector.SetLen(len(filled))
	into := &unix.Iovec{Base: unsafe.SliceData(data)}
	into.SetLen(len(data))
	position := pick(f, offset, offset, atOffset)
	transfer := pick(f, 0, unix.RWF_APPEND, unix.RWF_DSYNC, unix.RWF_SYNC|unix.RWF_APPEND, unix.RWF_HIPRI, 1<<20)
	const keepSize, zero, punch = unix.FALLOC_FL_KEEP_SIZE, unix.FALLOC_FL_ZERO_RANGE, unix.FALLOC_FL_PUNCH_HOLE
	if !f.syncs {
		transfer &^= unix.RWF_DSYNC | unix.RWF_SYNC
	}
	open := call{"open", unix.SYS_OPENAT, []any{f.dir, f.path(), flags, 0o600}}
	c := pick(f, open, open, open, open,
		call{"mkdir", unix.SYS_MKDIRAT, []any{f.dir, f.path(), 0o700}},
		call{"unlink", unix.SYS_UNLINKAT, []any{f.dir, f.path(), 0}},
		call{"unlink", unix.SYS_UNLINKAT, []any{f.dir, f.path(), pick(f, 0, unix.AT_REMOVEDIR)}},
		call{"rename", unix.SYS_RENAMEAT, []any{f.dir, f.path(), f.dir, f.path()}},
		call{"renameat2", unix.SYS_RENAMEAT2, []any{f.dir, f.path(), f.dir, f.path(), pick(f, unix.RENAME_EXCHANGE, unix.RENAME_EXCHANGE, unix.RENAME_NOREPLACE, 3)}},
		call{"link", unix.SYS_LINKAT, []any{f.dir, f.path(), f.dir, f.path(), 0}},
		call{"symlink", unix.SYS_SYMLINKAT, []any{f.path(), f.dir, f.path()}},
		call{"readlink", unix.SYS_READLINKAT, []any{f.dir, f.path(), make([]byte, 3)}},
		call{"stat", unix.SYS_NEWFSTATAT, []any{f.dir, f.path(), &stat, pick(f, 0, unix.AT_SYMLINK_NOFOLLOW)}},
		call{"fstat", unix.SYS_FSTAT, []any{*slot, &stat}},
		call{"read", unix.SYS_READ, []any{*slot, data}},
		call{"pread", unix.SYS_PREAD64, []any{*slot, data, offset}},
		call{"write", unix.SYS_WRITE, []any{*slot, filled}},
		call{"pwrite", unix.SYS_PWRITE64, []any{*slot, filled, offset}},
		call{"preadv2", unix.SYS_PREADV2, []any{*slot, into, 1, position, 0, transfer}},
		call{"pwritev2", unix.SYS_PWRITEV2, []any{*slot, vector, 1, position, 0, transfer}},
		call{"fallocate", unix.SYS_FALLOCATE, []any{*slot, pick(f, zero, zero|keepSize, punch|keepSize, punch), offset, 4 * len(data)}},
		call{"lseek", unix.SYS_LSEEK, []any{*slot, offset - 500, pick(f, unix.SEEK_SET, unix.SEEK_CUR)}},
		call{"ftruncate", unix.SYS_FTRUNCATE, []any{*slot, offset}},
		call{"fallocate", unix.SYS_FALLOCATE, []any{*slot, pick(f, 0, unix.FALLOC_FL_KEEP_SIZE), offset, len(data)}},
		call{"flock", unix.SYS_FLOCK, []any{*slot, pick(f, unix.LOCK_SH, unix.LOCK_EX, unix.LOCK_UN) | unix.LOCK_NB}},
		call{"fcntl", unix.SYS_FCNTL, []any{*slot, pick(f, unix.F_SETLK, unix.F_OFD_SETLK), &lock}},
	)
	r, err := f.call(c.trap, c.args...)
	if c.name == "open" && err == nil {
		if *slot >= 0 {
			f.must(unix.SYS_CLOSE, *slot)
		}
		*slot, r = descriptor(r), 0
	}
	if strings.HasPrefix(c.name, "rename") && errors.Is(err, unix.ENOTEMPTY) && f.hasSlashAfterFile(c.args[1], c.args[3]) {
		err = unix.ENOTDIR // Both errors apply, and kernels differ in which they check first.
	}
	if stat.Mode&unix.S_IFMT == unix.S_IFDIR { // these vary between file systems
		stat.Size, stat.Nlink = 0, 0
	}
	args := slices.DeleteFunc(c.args, func(arg any) bool {
		_, is := arg.(descriptor)
		return is || arg == any(&stat) || arg == any(vector) || arg == any(into)
	})
	return fmt.Sprintf("%s%s = %d, %v; mode %o, size %d, links %d, data %x", c.name, describe(args), r, err, stat.Mode, stat.Size, stat.Nlink, slices.Compact(data))
}

// hasSlashAfterFile reports whether a rename has a path that ends in a slash, although its source is no directory.
func (f *fuzzer) hasSlashAfterFile(from, to any) bool {
	source, target := fmt.Sprint(from), fmt.Sprint(to)
	if !strings.HasSuffix(source, "/") && !strings.HasSuffix(target, "/") {
		return false
	}
	var stat unix.Stat_t
	_, err := f.call(unix.SYS_NEWFSTATAT, f.dir, strings.TrimRight(source, "/"), &stat, unix.AT_SYMLINK_NOFOLLOW)
	return err == nil && stat.Mode&unix.S_IFMT != unix.S_IFDIR
}

// Random calls return the same as on the real file system and leave the same files. A power loss or a
// rollback then undoes exactly what further calls have changed, and no backing file is left over.
func TestMatchesRealFileSystem(t *testing.T) {
	testtier.Full(t, "makes many calls on a real disk")
	for seed := range uint64(*seeds) {
		t.Run(strconv.Itoa(int(seed)), func(t *testing.T) {
			p := newProcess(t, seed)
			reference, simulated := newFuzzer(realProcess(t), t.TempDir(), seed), newFuzzer(p, ".", seed)
			defer reference.close()
			reference.syncs, simulated.syncs = true, true
			for i := range 1000 {
				if want, got := reference.step(), simulated.step(); got != want {
					t.Fatalf("call %d:\n got %s\nwant %s\nin %q", i, got, want, slices.Sorted(maps.Keys(p.tree(cwd))))
				}
			}
			want := reference.tree(int(reference.dir))
			p.wantTree(want)

			p.restart(cluster.Synced, cluster.Saved)
			for _, faults := range [][]cluster.Harm{{cluster.Unsynced}, {cluster.Torn, cluster.RolledBack}} {
				f := newFuzzer(p, ".", seed+1)
				for range 300 {
					f.step()
				}
				p.restart(faults...)
				p.wantTree(want)
			}
			p.disk.data.removeChildren(func(string) bool { return true })
			p.restart(cluster.Saved)
			if left, err := os.ReadDir(p.disk.config.Backing); err != nil || len(left) > 0 {
				t.Errorf("backing files of an empty disk: %v, %v", left, err)
			}
		})
	}
}

// wantTree checks the contents of the working directory.
func (p *process) wantTree(want map[string]string) {
	p.Helper()
	if got := p.tree(cwd); !maps.Equal(got, want) {
		p.Fatalf("got files %.20q, want %.20q", got, want)
	}
}

// pwritev2 writes one buffer.
func (p *process) pwritev2(fd int, data []byte, at, flags int) {
	p.Helper()
	vector := &unix.Iovec{Base: &data[0]}
	vector.SetLen(len(data))
	p.must(unix.SYS_PWRITEV2, fd, vector, 1, at, 0, flags)
}
