package files

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// outcomes returns the distinct results of a scenario over 40 seeds, sorted.
func outcomes(t *testing.T, scenario func(p *process) string) []string {
	seen := map[string]bool{}
	for seed := range uint64(40) {
		seen[scenario(newProcess(t, seed))] = true
	}
	return slices.Sorted(maps.Keys(seen))
}

func wantOutcomes(t *testing.T, scenario func(p *process) string, want ...string) {
	t.Helper()
	if got := outcomes(t, scenario); !slices.Equal(got, want) {
		t.Errorf("got the outcomes %q, want %q", got, want)
	}
}

// durable creates a file that survives every power loss, and returns its descriptor.
func (p *process) durable(name, text string) int {
	p.Helper()
	fd := p.open(name, unix.O_RDWR|unix.O_CREAT)
	p.must(unix.SYS_WRITE, fd, []byte(text))
	p.must(unix.SYS_SYNCFS, fd)
	return fd
}

func TestSyncCoversOnlyWhatPrecededIt(t *testing.T) {
	for name, sync := range map[string]func(p *process, fd, address int){
		"fsync":     func(p *process, fd, _ int) { p.must(unix.SYS_FSYNC, fd) },
		"fdatasync": func(p *process, fd, _ int) { p.must(unix.SYS_FDATASYNC, fd) },
		"syncfs":    func(p *process, fd, _ int) { p.must(unix.SYS_SYNCFS, fd) },
		"sync":      func(p *process, _, _ int) { p.must(unix.SYS_SYNC) },
		"msync":     func(p *process, _, address int) { p.must(unix.SYS_MSYNC, address, 1, unix.MS_SYNC) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := newProcess(t, 1)
				fd := p.durable("log", "1")
				address := p.must(unix.SYS_MMAP, 0, 1, readWrite, unix.MAP_SHARED, fd, 0)
				p.must(unix.SYS_WRITE, fd, []byte("2"))
				p.syncTime = time.Second
				go sync(p, fd, address)
				synctest.Wait()
				p.must(unix.SYS_WRITE, fd, []byte("3"))
				store(address, "x")
				p.append("late", "")
				time.Sleep(2 * time.Second)
				p.restart(cluster.Unsynced)
				p.wantTree(map[string]string{"log": "12"})
			})
		})
	}
}

func TestDirectorySyncCoversOnlyWhatPrecededIt(t *testing.T) {
	for _, loss := range []cluster.Harm{cluster.Unsynced, cluster.POSIX} {
		synctest.Test(t, func(t *testing.T) {
			got := outcomes(t, func(p *process) string {
				p.append("early", "")
				p.syncTime = time.Second
				go p.call(unix.SYS_FSYNC, p.open(".", 0))
				synctest.Wait()
				p.append("late", "")
				time.Sleep(2 * time.Second)
				p.restart(loss)
				return strings.Join(p.list(cwd, "."), " ")
			})
			if got[0] != "early" || len(got) > 1 && (loss == cluster.Unsynced || got[1] != "early late") {
				t.Errorf("%s left %q", loss, got)
			}
		})
	}
}

func TestDroppedPagesCanBeEvicted(t *testing.T) {
	page := func(text string) string { return strings.Repeat(text, blockSize) }
	firstBytes := func(p *process) string {
		text := p.readFile(cwd, "log")
		return strings.ReplaceAll(text[:1]+text[blockSize:][:1], "\x00", "0")
	}
	failSync := func(p *process) int {
		fd := p.durable("log", page("a"))
		p.check(p.disk.Harm(cluster.SyncErrors))
		p.must(unix.SYS_PWRITE64, fd, []byte(page("b")+page("c")), 0)
		p.fails(unix.EIO, unix.SYS_FSYNC, fd)
		return fd
	}
	t.Run("at once", func(t *testing.T) {
		wantOutcomes(t, func(p *process) string { failSync(p); return firstBytes(p) }, "a0", "bc")
	})
	t.Run("by the repair", func(t *testing.T) {
		got := outcomes(t, func(p *process) string { failSync(p); p.restart(cluster.Unharmed); return firstBytes(p) })
		if len(got) < 3 || got[0] != "a0" || got[len(got)-1] != "bc" {
			t.Errorf("got the outcomes %q, want the old pages, the new ones and a mix", got)
		}
	})
	t.Run("not if they are written again", func(t *testing.T) {
		wantOutcomes(t, func(p *process) string {
			p.must(unix.SYS_PWRITE64, failSync(p), []byte(page("b")+page("c")), 0)
			p.restart(cluster.Unharmed)
			p.must(unix.SYS_FSYNC, p.open("log", 0))
			p.restart(cluster.Unsynced)
			return firstBytes(p)
		}, "bc")
	})
}

func TestFullDisk(t *testing.T) {
	testtier.Full(t, "fills disks")
	const keepSize, punch = unix.FALLOC_FL_KEEP_SIZE, unix.FALLOC_FL_KEEP_SIZE | unix.FALLOC_FL_PUNCH_HOLE
	const noSpace = "0 no space left on device"
	for name, test := range map[string]struct {
		prepare    func(p *process, fd int)
		at, length int
		want       string
	}{
		"overwrite":      {nil, 0, 10, "10 <nil>"},
		"last block":     {nil, 10, blockSize, "4086 <nil>"},
		"next block":     {nil, blockSize, 1, noSpace},
		"reserved":       {func(p *process, fd int) { p.must(unix.SYS_FALLOCATE, fd, 0, 0, 1<<20) }, 10, 1 << 19, "524288 <nil>"},
		"reserved after": {func(p *process, fd int) { p.must(unix.SYS_FALLOCATE, fd, keepSize, 0, 1<<20) }, 10, 1 << 20, "1048566 <nil>"},
		"reserved and truncated": {func(p *process, fd int) {
			p.must(unix.SYS_FALLOCATE, fd, keepSize, 0, 1<<20)
			p.must(unix.SYS_FTRUNCATE, fd, 10)
		}, blockSize, 1, noSpace},
		"hole":    {func(p *process, fd int) { p.must(unix.SYS_FTRUNCATE, fd, 1<<20) }, blockSize, 1, noSpace},
		"punched": {func(p *process, fd int) { p.must(unix.SYS_FALLOCATE, fd, punch, 0, blockSize) }, 0, 1, noSpace},
	} {
		t.Run(name, func(t *testing.T) {
			wantOutcomes(t, func(p *process) string {
				if fd := p.durable("file", "0123456789"); test.prepare != nil {
					test.prepare(p, fd)
					p.must(unix.SYS_FSYNC, fd)
				}
				p.restart(cluster.Unsynced, cluster.Full)
				return fmt.Sprint(p.call(unix.SYS_PWRITE64, p.open("file", unix.O_RDWR), make([]byte, test.length), test.at))
			}, test.want)
		})
	}
	t.Run("last free blocks", func(t *testing.T) {
		wantOutcomes(t, func(p *process) string {
			fd := p.durable("file", "")
			p.check(p.disk.Harm(cluster.Full))
			defer p.fails(unix.ENOSPC, unix.SYS_WRITE, fd, make([]byte, 3*blockSize))
			return fmt.Sprint(p.call(unix.SYS_WRITE, fd, make([]byte, 3*blockSize)))
		}, noSpace, "4096 <nil>", "8192 <nil>")
	})
	for name, free := range map[string]func(p *process){
		"freed by truncate": func(p *process) { p.must(unix.SYS_TRUNCATE, "old", 0) },
		"freed by unlink":   func(p *process) { p.must(unix.SYS_UNLINKAT, cwd, "old", 0) },
	} {
		t.Run(name, func(t *testing.T) {
			wantOutcomes(t, func(p *process) string {
				p.must(unix.SYS_CLOSE, p.durable("old", "text"))
				fd := p.durable("file", "")
				p.check(p.disk.Harm(cluster.Full))
				free(p)
				return fmt.Sprint(p.call(unix.SYS_WRITE, fd, []byte("x")))
			}, noSpace, "1 <nil>")
		})
	}
}
