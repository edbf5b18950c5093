package fusedisk_test

import (
	"errors"
	"flag"
	"fmt"
	"hash/crc32"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lossy/fusedisk"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lossy/lossytest"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

var seeds = flag.Int("seeds", 2, "number of seeds for the comparison with the real file system")

func TestMain(m *testing.M) {
	lossytest.Main(m, map[string]lossytest.Program{"compare": compare, "replace": replace, "evidence": appendEvidence, "many": createMany, "steps": runSteps})
}

func newDisk(t *testing.T) (*fusedisk.Disk, string) {
	dir := t.TempDir()
	disk := fusedisk.New(dir)
	t.Cleanup(disk.Close)
	return disk, dir
}

func run(t *testing.T, disk *fusedisk.Disk, dir, program string, args ...string) {
	t.Helper()
	if lines, err := lossytest.Start(t, disk, dir, program, args...).Wait(); err != nil {
		t.Fatalf("%v\n%s", err, strings.Join(lines, "\n"))
	}
}

func harm(t *testing.T, disk *fusedisk.Disk, harm cluster.Harm) {
	t.Helper()
	if err := disk.Harm(harm); err != nil {
		t.Fatal(err)
	}
}

// Concurrent workers get the same result from each call as on the real file system, and leave
// the same files. A power loss then undoes exactly what a second run changed.
func TestMatchesRealFileSystem(t *testing.T) {
	testtier.Full(t, "makes many calls through FUSE")
	for seed := range *seeds {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			disk, dir := newDisk(t)
			reference := t.TempDir()
			run(t, disk, dir, "compare", reference, strconv.Itoa(2*seed))
			harm(t, disk, cluster.Synced)
			synced := tree(t, reference)
			if diff := cmp.Diff(synced, tree(t, dir)); diff != "" {
				t.Fatalf("files (-real +lossy):\n%s", diff)
			}
			run(t, disk, dir, "compare", reference, strconv.Itoa(2*seed+1))
			if cmp.Equal(synced, tree(t, dir)) {
				t.Fatal("the second run changed nothing")
			}
			harm(t, disk, cluster.Unsynced)
			if diff := cmp.Diff(synced, tree(t, dir)); diff != "" {
				t.Errorf("files after a power loss (-synced +got):\n%s", diff)
			}
		})
	}
}

// tree describes the type and content of each file beneath root.
func tree(t *testing.T, root string) map[string]string {
	files := map[string]string{}
	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		description := "directory"
		if entry.Type().IsRegular() {
			var data []byte
			data, err = os.ReadFile(path)
			description = fmt.Sprintf("%d bytes, checksum %x", len(data), crc32.ChecksumIEEE(data))
		} else if !entry.IsDir() {
			description, err = os.Readlink(path)
		}
		files[strings.TrimPrefix(path, root)] = description
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// compare makes the same random calls in the working directory and in args[0]. Each worker has a
// directory of its own, so its results are determined by the seed, args[1]. Meanwhile the parent of
// those directories is renamed continually.
func compare(args []string) error {
	const workers, calls = 4, 600
	seed, err := strconv.ParseUint(args[1], 10, 64)
	if err != nil {
		return err
	}
	syscall.Umask(0)
	var all [workers][2]*worker
	for i := range all {
		for side, root := range []string{args[0], "."} {
			dir := filepath.Join(root, "parent", strconv.Itoa(i))
			if err := os.MkdirAll(dir, 0o777); err != nil {
				return err
			}
			fd, err := unix.Open(dir, unix.O_DIRECTORY, 0)
			if err != nil {
				return err
			}
			all[i][side] = &worker{dir: fd, open: [4]int{-1, -1, -1, -1}, random: rand.New(rand.NewPCG(seed, uint64(i)))}
		}
	}
	var working, moving errgroup.Group
	var done atomic.Bool
	moving.Go(func() (err error) {
		for err == nil && !done.Load() {
			err = errors.Join(os.Rename("parent", "moved"), os.Rename("moved", "parent"))
		}
		return err
	})
	for i, pair := range all {
		working.Go(func() error {
			for call := range calls {
				if want, got := pair[0].call(), pair[1].call(); got != want {
					return fmt.Errorf("worker %d, call %d: got %s, want %s", i, call, got, want)
				}
			}
			return nil
		})
	}
	err = working.Wait()
	done.Store(true)
	return errors.Join(err, moving.Wait())
}

// A worker makes random calls in one directory.
type worker struct {
	dir    int
	open   [4]int // descriptors, which outlive the names of their files
	random *rand.Rand
}

func (w *worker) name() string {
	names := []string{"a", "b", "c", "d", "e", "a", "b", "d/a", "d/b", "e/a", "d/e", "d/e/a"}
	return names[w.random.IntN(len(names))]
}

// call makes one call, and describes it and its result.
func (w *worker) call() string {
	name, other := w.name(), w.name()
	fd, offset := &w.open[w.random.IntN(len(w.open))], w.random.Int64N(3000)
	reopen := func(dir int, path string, flags int) error {
		opened, err := unix.Openat(dir, path, flags, 0o666)
		if err == nil {
			unix.Close(*fd)
			*fd = opened
		}
		return err
	}
	self := "/proc/self/fd/" + strconv.Itoa(*fd)
	var stat unix.Stat_t
	var result any
	calls := []struct {
		name string
		do   func() error
	}{
		{"create", func() error { return reopen(w.dir, name, unix.O_RDWR|unix.O_CREAT) }},
		{"create exclusively", func() error { return reopen(w.dir, name, unix.O_RDWR|unix.O_CREAT|unix.O_EXCL) }},
		{"open and truncate", func() error { return reopen(w.dir, name, unix.O_RDWR|unix.O_TRUNC) }},
		{"open for reading", func() error { return reopen(w.dir, name, unix.O_RDONLY) }},
		{"open as a path", func() error { return reopen(w.dir, name, unix.O_PATH|unix.O_NOFOLLOW) }},
		{"open again", func() error { return reopen(unix.AT_FDCWD, self, unix.O_RDWR) }},
		{"write", func() error {
			_, err := unix.Pwrite(*fd, []byte(strings.Repeat(name, 1+int(offset)%700)), offset)
			return err
		}},
		{"read", func() error {
			data := make([]byte, 8000)
			n, err := unix.Pread(*fd, data, 0)
			result = crc32.ChecksumIEEE(data[:max(n, 0)])
			return err
		}},
		{"ftruncate", func() error { return unix.Ftruncate(*fd, offset) }},
		{"truncate", func() error { return unix.Truncate(self, offset) }},
		{"fchmod", func() error { return unix.Fchmod(*fd, 0o700|uint32(offset)&0o77) }},
		{"fstat", func() error { return unix.Fstat(*fd, &stat) }},
		{"lstat", func() error { return unix.Fstatat(w.dir, name, &stat, unix.AT_SYMLINK_NOFOLLOW) }},
		{"rename", func() error { return unix.Renameat(w.dir, name, w.dir, other) }},
		{"rename without replacing", func() error { return unix.Renameat2(w.dir, name, w.dir, other, unix.RENAME_NOREPLACE) }},
		{"exchange", func() error { return unix.Renameat2(w.dir, name, w.dir, other, unix.RENAME_EXCHANGE) }},
		{"punch a hole", func() error {
			return unix.Fallocate(*fd, unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, offset, 1+offset%900)
		}},
		{"link", func() error { return unix.Linkat(w.dir, name, w.dir, other, 0) }},
		{"symlink", func() error { return unix.Symlinkat(other, w.dir, name) }},
		{"readlink", func() error {
			target := make([]byte, 100)
			n, err := unix.Readlinkat(*fd, "", target)
			result = string(target[:max(n, 0)])
			return err
		}},
		{"unlink", func() error { return unix.Unlinkat(w.dir, name, 0) }},
		{"mkdir", func() error { return unix.Mkdirat(w.dir, name, 0o777) }},
		{"rmdir", func() error { return unix.Unlinkat(w.dir, name, unix.AT_REMOVEDIR) }},
		{"list", func() error {
			dir, err := unix.Openat(w.dir, filepath.Dir(name), unix.O_DIRECTORY, 0)
			if err != nil {
				return err
			}
			file := os.NewFile(uintptr(dir), name)
			defer file.Close()
			names, err := file.Readdirnames(0)
			result = slices.Sorted(slices.Values(names))
			return err
		}},
	}
	call := calls[w.random.IntN(len(calls))]
	err := call.do()
	if stat.Mode&unix.S_IFMT == unix.S_IFDIR { // these depend on the file system
		stat.Size, stat.Nlink = 0, 0
	}
	return fmt.Sprintf("%s(%s, %s, %d) = %v, %v, mode %o, size %d, links %d", call.name, name, other, offset, result, err, stat.Mode, stat.Size, stat.Nlink)
}

// As on the real file system, a reader that races with atomic replacements of a file always gets
// one whole version.
func TestReadsRaceWithRenames(t *testing.T) {
	testtier.Full(t, "makes many calls through FUSE")
	disk, dir := newDisk(t)
	run(t, disk, dir, "replace", t.TempDir())
	run(t, disk, dir, "replace", ".")
}

func replace(args []string) error {
	const writers, readers, versions, size = 2, 4, 300, 1000
	path := filepath.Join(args[0], "file")
	write := func(writer, version int) error {
		temporary := path + strconv.Itoa(writer)
		return errors.Join(os.WriteFile(temporary, slices.Repeat([]byte{byte(version)}, size), 0o666), os.Rename(temporary, path))
	}
	if err := write(0, 0); err != nil {
		return err
	}
	var writing, reading errgroup.Group
	var done atomic.Bool
	for writer := range writers {
		writing.Go(func() (err error) {
			for version := 0; version < versions && err == nil; version++ {
				err = write(writer, version)
			}
			return err
		})
	}
	for range readers {
		reading.Go(func() error {
			for !done.Load() {
				if info, err := os.Stat(path); err != nil || info.Size() != size {
					return fmt.Errorf("stat: %+v, %v", info, err)
				}
				if data, err := os.ReadFile(path); err != nil || len(data) != size || len(slices.Compact(data)) != 1 {
					return fmt.Errorf("read %d bytes that are not one version: %v", len(data), err)
				}
			}
			return nil
		})
	}
	err := writing.Wait()
	done.Store(true)
	return errors.Join(err, reading.Wait())
}

// Files that are synced and closed cost the serving process no descriptors.
func TestClosedFilesHoldNoDescriptors(t *testing.T) {
	disk, dir := newDisk(t)
	child := lossytest.Start(t, disk, dir, "many")
	if !child.Output.Scan() || child.Output.Text() != "created" {
		t.Fatal(child.Output.Text())
	}
	if open, err := os.ReadDir("/proc/self/fd"); err != nil || len(open) > manyFiles/2 {
		t.Errorf("%d descriptors are open for %d files: %v", len(open), manyFiles, err)
	}
}

const manyFiles = 500

func createMany([]string) error {
	for i := range manyFiles {
		if err := os.WriteFile(strconv.Itoa(i), nil, 0o666); err != nil {
			return err
		}
	}
	fmt.Println("created")
	for {
		unix.Pause()
	}
}
