package files

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// An ext4 is a real file system in an image file. Only the calling test's thread sees it mounted.
type ext4 struct {
	*process
	empty, image, crashed, mountPoint string
}

func newExt4(t *testing.T) ext4 {
	testtier.Full(t, "mounts ext4 images")
	dir := t.TempDir()
	e := ext4{realProcess(t), filepath.Join(dir, "empty"), filepath.Join(dir, "image"), filepath.Join(dir, "crashed"), filepath.Join(dir, "mount")}
	if _, err := exec.LookPath("mkfs.ext4"); err != nil {
		testtier.Missing(t, err)
	}
	runtime.LockOSThread() // the thread ends with the test, and its mounts and loop devices with it
	if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
		t.Skipf("cannot create a mount namespace: %v", err)
	}
	e.check(unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, ""))
	e.check(os.Mkdir(e.mountPoint, 0o700))
	e.run("mkfs.ext4", "-q", "-b", "4096", "-m", "0", "-O", "^fast_commit", "-E", "lazy_itable_init=0", e.empty, "16M")
	if output, err := exec.Command("mount", "-o", "loop", e.empty, e.mountPoint).CombinedOutput(); err != nil {
		t.Skipf("cannot mount a loop device: %s", output)
	}
	e.check(os.Remove(filepath.Join(e.mountPoint, "lost+found")))
	e.check(unix.Unmount(e.mountPoint, 0))
	t.Cleanup(func() { unix.Unmount(e.mountPoint, unix.MNT_DETACH) }) // in case the test fails
	return e
}

func (e ext4) run(name string, args ...string) {
	e.Helper()
	if output, err := exec.Command(name, args...).CombinedOutput(); err != nil {
		e.Fatalf("%s: %v: %s", name, err, output)
	}
}

// nextTick waits until a write changes a file's modification time, which has a resolution of up to 10 ms.
func nextTick() { time.Sleep(11 * time.Millisecond) }

// crash returns the files that are left if the power fails after the calls. A copy of the mounted image
// holds what the kernel has sent to the disk.
func (e ext4) crash(calls func(crashDir)) map[string]string {
	e.run("cp", "--sparse=always", e.empty, e.image)
	e.run("mount", "-o", "loop,commit=600,noatime", e.image, e.mountPoint)
	c := prepareCrash(e.process, e.mountPoint)
	nextTick()
	calls(c)
	e.run("cp", "--sparse=always", e.image, e.crashed)
	for _, fd := range *c.opened {
		e.must(unix.SYS_CLOSE, fd)
	}
	e.check(unix.Unmount(e.mountPoint, 0))
	e.run("mount", "-o", "loop", e.crashed, e.mountPoint)
	dir := e.open(e.mountPoint, unix.O_DIRECTORY)
	files := e.tree(dir)
	e.must(unix.SYS_CLOSE, dir)
	e.check(unix.Unmount(e.mountPoint, 0))
	e.check(os.Remove(e.image))
	e.check(os.Remove(e.crashed))
	return files
}

// possible reports whether a power loss after the calls can leave the given files in the model.
func possible(t *testing.T, want map[string]string, calls func(crashDir)) bool {
	p, loss := newProcess(t, 1), cluster.Unsynced
	for range 3000 {
		p.restart(cluster.RolledBack)
		calls(prepareCrash(p, "."))
		p.restart(loss)
		if maps.Equal(p.tree(cwd), want) {
			return true
		}
		loss = cluster.Torn
	}
	return false
}

// abridge describes files by their runs of equal bytes.
func abridge(files map[string]string) string {
	var b strings.Builder
	for _, name := range slices.Sorted(maps.Keys(files)) {
		b.WriteString(name + ":")
		for text := files[name]; text != ""; {
			rest := strings.TrimLeft(text, text[:1])
			fmt.Fprintf(&b, " %d%q", len(text)-len(rest), text[0])
			text = rest
		}
		b.WriteString("; ")
	}
	return b.String()
}

func TestCrashStatesOfExt4(t *testing.T) {
	e := newExt4(t)
	for name, test := range crashCases {
		calls := func(c crashDir) {
			c.rename("tmp", "snap")
			test.run(c)
		}
		files := e.crash(calls)
		if got := summarize(files); got != test.want {
			t.Logf("%s: ext4 left %q, and the model's worst case is %q", name, got, test.want)
		}
		if !possible(t, files, calls) {
			t.Errorf("%s: the model never left %s", name, abridge(files))
		}
	}
}

// randomCalls makes a few calls on three names, and describes them. It changes each sector at most once
// between syncs, and likewise truncates each file, because the model keeps only the synced and the latest
// version of these.
func randomCalls(c crashDir, seed uint64, pause func()) (calls []string) {
	random := rand.New(rand.NewPCG(seed, 0))
	name := func() string { return []string{"wal", "wal", "tmp", "new"}[random.IntN(4)] }
	sectors := random.Perm(6 * blockSize / worlds.Sector)
	extended := false // by a write that was not synchronous
	written, resized := false, false
	for step := range 8 {
		file, other, at := name(), name(), sectors[step]*worlds.Sector+random.IntN(500)
		text := []byte{byte('A' + step)}
		open := func(flags int) int { return c.open(file, unix.O_RDWR|unix.O_CREAT|flags) }
		write := func(flags int) func() {
			return func() {
				open(0)
				extends := int64(at) >= c.stat(c.dir, file).Size
				// Linux 6.18 can lose a synchronous write between the durable length and the length that an
				// unsynced write has set. That contradicts open(2), so the model does not follow it.
				if extended && !extends {
					flags = 0
				}
				written, extended = true, extended || extends && flags == 0
				c.must(unix.SYS_PWRITE64, open(flags), text, at)
			}
		}
		resizing := func() int {
			fd := open(0)
			if resized || written && int64(at) < c.stat(c.dir, file).Size {
				c.must(unix.SYS_FSYNC, fd)
			}
			resized = true
			return fd
		}
		choices := []struct {
			name string
			do   func()
		}{
			{"write", write(0)},
			{"write", write(0)},
			{"O_DSYNC", write(unix.O_DSYNC)},
			{"O_SYNC", write(unix.O_SYNC)},
			{"fsync", func() { c.must(unix.SYS_FSYNC, open(0)) }},
			{"fdatasync", func() { c.must(unix.SYS_FDATASYNC, open(0)) }},
			{"dirsync", func() { c.must(unix.SYS_FSYNC, c.dir) }},
			{"truncate", func() { c.must(unix.SYS_FTRUNCATE, resizing(), at) }},
			{"fallocate", func() { c.must(unix.SYS_FALLOCATE, resizing(), step%2*unix.FALLOC_FL_KEEP_SIZE, at, blockSize) }},
			{"rename", func() { c.call(unix.SYS_RENAMEAT, c.dir, file, c.dir, other) }},
			{"exchange", func() { c.call(unix.SYS_RENAMEAT2, c.dir, file, c.dir, other, unix.RENAME_EXCHANGE) }},
			{"unlink", func() { c.call(unix.SYS_UNLINKAT, c.dir, file, 0) }},
		}
		call := choices[random.IntN(len(choices))]
		call.do()
		pause()
		calls = append(calls, fmt.Sprintf("%s(%s, %s, %d)", call.name, file, other, at))
	}
	return calls
}

func TestGeneratedCrashStatesOfExt4(t *testing.T) {
	e := newExt4(t)
	for seed := range uint64(*seeds) {
		var calls []string
		files := e.crash(func(c crashDir) {
			step := uint64(0)
			calls = randomCalls(c, seed, func() {
				step++
				if step == seed%16 { // the kernel may write back at any time, without the model's knowledge
					c.must(unix.SYS_SYNCFS, c.dir)
				}
				nextTick()
			})
		})
		if !possible(t, files, func(c crashDir) { randomCalls(c, seed, func() {}) }) {
			t.Errorf("seed %d: after %v, the model never left %s", seed, calls, abridge(files))
		}
	}
}

// onExt4 checks that calls in an empty directory give the same results on ext4 and in the model. fill
// fills the disk.
func onExt4(t *testing.T, calls func(c crashDir, fill func()) []string) {
	e := newExt4(t)
	var want []string
	e.crash(func(c crashDir) {
		want = calls(c, func() {
			filler := c.open("filler", unix.O_RDWR|unix.O_CREAT)
			for range 2 { // the sync returns blocks that were set aside for metadata
				for err := error(nil); err == nil; {
					_, err = c.call(unix.SYS_WRITE, filler, make([]byte, blockSize))
				}
				c.must(unix.SYS_SYNCFS, filler)
			}
		})
	})
	p := newProcess(t, 1)
	got := calls(prepareCrash(p, "."), func() { p.check(p.disk.Harm(cluster.Full)) })
	for i := range want {
		if got[i] != want[i] {
			t.Errorf("got %s, want %s", got[i], want[i])
		}
	}
}

func TestFullExt4(t *testing.T) {
	onExt4(t, func(c crashDir, fill func()) (results []string) {
		random, wal := rand.New(rand.NewPCG(1, 0)), c.open("wal", unix.O_RDWR)
		c.must(unix.SYS_FALLOCATE, wal, unix.FALLOC_FL_KEEP_SIZE, 6*blockSize, 2*blockSize)
		fill()
		// A page fault in the buffer makes the kernel repeat a part of the write, and ext4 first frees the space that is
		// reserved beyond the end of the file. Filling the buffer puts its pages in memory.
		buffer := bytes.Repeat([]byte{'n'}, blockSize)
		for range 300 { // no write needs two new blocks, so the seed has no choice
			at, length := random.IntN(8*blockSize), 1+random.IntN(blockSize)
			n, err := c.call(unix.SYS_PWRITE64, wal, buffer[:length], at)
			results = append(results, fmt.Sprintf("pwrite(%d bytes, %d) = %d, %v", length, at, n, err))
		}
		return results
	})
}

func TestDirectIOOfExt4(t *testing.T) {
	buffer, err := unix.Mmap(-1, 0, blockSize, readWrite, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Munmap(buffer)
	onExt4(t, func(c crashDir, _ func()) (results []string) {
		wal := c.open("wal", unix.O_RDWR|unix.O_DIRECT)
		for _, trap := range []uintptr{unix.SYS_PREAD64, unix.SYS_PWRITE64} {
			for _, at := range []int{0, 100, worlds.Sector, 1<<20 + 1} {
				for _, length := range []int{0, 3, worlds.Sector, 1000, blockSize} {
					n, err := c.call(trap, wal, buffer[:length], at)
					results = append(results, fmt.Sprintf("call %d(%d bytes, %d) = %d, %v", trap, length, at, n, err))
				}
			}
		}
		return results
	})
}
