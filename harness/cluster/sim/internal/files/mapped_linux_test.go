package files

import (
	"bytes"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

const readWrite = unix.PROT_READ | unix.PROT_WRITE

var pageSize = os.Getpagesize()

// mapFile durably sets the length of a file, which it creates if necessary, and maps all of it.
func (p *process) mapFile(name string, length, protection int) (fd, address int) {
	p.Helper()
	fd = p.open(name, unix.O_RDWR|unix.O_CREAT)
	p.must(unix.SYS_FTRUNCATE, fd, length)
	p.must(unix.SYS_FSYNC, fd)
	return fd, p.must(unix.SYS_MMAP, 0, length, protection, unix.MAP_SHARED, fd, 0)
}

func store(address int, text string) { copy(memory(address, len(text)), text) }

// textAt returns up to 8 bytes of a file, without the zeros at the end.
func (p *process) textAt(name string, at int) string {
	p.Helper()
	buffer := make([]byte, 8)
	return string(bytes.TrimRight(buffer[:p.must(unix.SYS_PREAD64, p.open(name, unix.O_RDONLY), buffer, at)], "\x00"))
}

func TestMappedStoresAndPowerLoss(t *testing.T) {
	const length, far = 2 << 30, 1 << 20
	for name, test := range map[string]struct {
		after       func(p *process, fd, address int)
		first, last string // what survives
	}{
		"nothing":  {func(*process, int, int) {}, "", ""},
		"munmap":   {func(p *process, _, address int) { p.must(unix.SYS_MUNMAP, address, length) }, "", ""},
		"MS_ASYNC": {func(p *process, _, address int) { p.must(unix.SYS_MSYNC, address, length, unix.MS_ASYNC) }, "", ""},
		"MS_SYNC":  {func(p *process, _, address int) { p.must(unix.SYS_MSYNC, address, length, unix.MS_SYNC) }, "first", "last"},
		"range":    {func(p *process, _, address int) { p.must(unix.SYS_MSYNC, address+far, 1, unix.MS_SYNC) }, "", "last"},
		"fsync":    {func(p *process, fd, _ int) { p.must(unix.SYS_FSYNC, fd) }, "first", "last"},
		"sync":     {func(p *process, _, _ int) { p.must(unix.SYS_SYNC) }, "first", "last"},
		"Synced":   {func(p *process, _, _ int) { p.check(p.disk.Harm(cluster.Synced)) }, "first", "last"},
		"failed msync": {func(p *process, _, address int) {
			p.check(p.disk.Harm(cluster.SyncErrors))
			p.fails(unix.EIO, unix.SYS_MSYNC, address, length, unix.MS_SYNC)
		}, "", ""},
		"stored again after a failed msync": {func(p *process, _, address int) {
			p.check(p.disk.Harm(cluster.SyncErrors))
			p.fails(unix.EIO, unix.SYS_MSYNC, address, length, unix.MS_SYNC)
			p.check(p.disk.Harm(""))
			store(address, "first")
			p.must(unix.SYS_MSYNC, address, 1, unix.MS_SYNC)
		}, "first", ""},
	} {
		t.Run(name, func(t *testing.T) {
			p := newProcess(t, 1)
			fd, address := p.mapFile("log", length, readWrite)
			store(address, "first")
			store(address+far, "last")
			test.after(p, fd, address)
			p.restart()
			if first, last := p.textAt("log", 0), p.textAt("log", far); first != "first" || last != "last" {
				t.Errorf("a kill left %q and %q", first, last)
			}
			p.restart(cluster.Unsynced)
			if first, last := p.textAt("log", 0), p.textAt("log", far); first != test.first || last != test.last {
				t.Errorf("a power loss left %q and %q, want %q and %q", first, last, test.first, test.last)
			}
		})
	}
}

func TestMsyncTakesTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newProcess(t, 1)
		_, address := p.mapFile("log", 1, readWrite)
		p.syncTime = time.Second
		began := time.Now()
		p.must(unix.SYS_MSYNC, address, 1, unix.MS_ASYNC)
		p.must(unix.SYS_MSYNC, address, 1, unix.MS_SYNC)
		p.fails(unix.EINVAL, unix.SYS_MSYNC, address+1, 1, unix.MS_SYNC)
		if took := time.Since(began); took != time.Second {
			t.Errorf("took %v", took)
		}
	})
}

func TestMprotectAndMremap(t *testing.T) {
	p := newProcess(t, 1)
	fd, address := p.mapFile("log", pageSize, unix.PROT_READ)
	p.must(unix.SYS_MPROTECT, address, pageSize, readWrite)
	store(address, "first")
	p.must(unix.SYS_FTRUNCATE, fd, 3*pageSize)
	p.must(unix.SYS_CLOSE, fd)
	moved := p.must(unix.SYS_MREMAP, address, pageSize, 3*pageSize, unix.MREMAP_MAYMOVE, 0)
	if moved != address+alignment || isMapped(address) {
		t.Errorf("the mapping moved from %#x to %#x", address, moved)
	}
	p.fails(unix.EFAULT, unix.SYS_MREMAP, address, pageSize, 3*pageSize, unix.MREMAP_MAYMOVE, 0)
	store(moved+2*pageSize, "last")
	p.must(unix.SYS_MUNMAP, moved+pageSize, pageSize)
	p.must(unix.SYS_MSYNC, moved+2*pageSize, pageSize, unix.MS_SYNC)
	p.restart(cluster.Unsynced)
	if first, last := p.textAt("log", 0), p.textAt("log", 2*pageSize); first != "" || last != "last" || isMapped(moved) {
		t.Errorf("a power loss left %q and %q; still mapped: %t", first, last, isMapped(moved))
	}
}

func TestRemoteStores(t *testing.T) {
	p := newProcess(t, 1)
	p.table.SetRemote()
	fd := p.open("log", unix.O_RDWR|unix.O_CREAT)
	p.must(unix.SYS_FTRUNCATE, fd, 2*pageSize)
	own, err := unix.Mmap(p.must(unix.SYS_MMAP, remoteAddress, pageSize, readWrite, unix.MAP_SHARED, fd, 0), 0, 2*pageSize, readWrite, unix.MAP_SHARED)
	p.check(err)
	const moved = remoteAddress + alignment
	p.must(unix.SYS_MREMAP, remoteAddress, pageSize, 2*pageSize, unix.MREMAP_MAYMOVE, moved)
	copy(own, "first")
	copy(own[pageSize:], "last")
	p.must(unix.SYS_MSYNC, remoteAddress, pageSize, unix.MS_SYNC) // no longer mapped
	p.must(unix.SYS_MSYNC, moved+pageSize, pageSize, unix.MS_SYNC)
	p.check(unix.Munmap(own))
	p.restart(cluster.Unsynced)
	if first, last := p.textAt("log", 0), p.textAt("log", pageSize); first != "" || last != "last" {
		t.Errorf("a power loss left %q and %q", first, last)
	}
}

func TestMappedStoresAreCopiedAndCorrupted(t *testing.T) {
	p := newProcess(t, 1)
	_, address := p.mapFile("log", pageSize, readWrite)
	store(address, "early")
	dir := t.TempDir()
	p.check(p.disk.Collect(t.Context(), dir, []string{"log"}))
	if text, err := os.ReadFile(filepath.Join(dir, "log")); !bytes.HasPrefix(text, []byte("early")) {
		t.Errorf("collected %.8q, %v", text, err)
	}
	store(address, "saved")
	p.check(p.disk.Harm(cluster.Saved))
	store(address, "later")
	p.restart(cluster.Flipped)
	if got := p.textAt("log", 0); got == "later" || len(got) != len("later") {
		t.Errorf("a flipped bit left %q", got)
	}
	p.restart(cluster.RolledBack)
	if got := p.textAt("log", 0); got != "saved" {
		t.Errorf("a rollback left %q", got)
	}
}

// The model has two copies of the file: what the process sees, and what is durable.
func TestMappedFileAgainstModel(t *testing.T) {
	testtier.Full(t, "tries many seeds")
	for seed := range uint64(100) {
		p, random, limit := newProcess(t, seed), rand.New(rand.NewPCG(seed, 0)), 6*pageSize
		fd, address := p.mapFile("db", limit, readWrite)
		seen, durable := make([]byte, limit), make([]byte, limit)
		for step := range 40 {
			from := random.IntN(len(seen))
			to := min(from+1+random.IntN(2*pageSize), len(seen))
			data := bytes.Repeat([]byte{byte(random.IntN(3) * step)}, to-from)
			switch random.IntN(8) {
			case 0:
				p.must(unix.SYS_PWRITE64, fd, data, from)
				copy(seen[from:], data)
			case 1:
				from, to = from/pageSize*pageSize, min((to+pageSize-1)/pageSize*pageSize, len(seen))
				p.must(unix.SYS_MSYNC, address+from, to-from, unix.MS_SYNC)
				copy(durable[from:to], seen[from:to])
			case 2: // the msync of one page commits the new length
				length := pageSize + random.IntN(limit-pageSize)
				p.must(unix.SYS_FTRUNCATE, fd, length)
				p.must(unix.SYS_MSYNC, address, pageSize, unix.MS_SYNC)
				seen, durable = append(seen, make([]byte, limit)...)[:length], append(durable, make([]byte, limit)...)[:length]
				copy(durable[:pageSize], seen)
			case 3:
				p.disk.Usage()
			default:
				copy(memory(address+from, len(data)), data)
				copy(seen[from:], data)
			}
			if p.readFile(cwd, "db") != string(seen) || !bytes.Equal(memory(address, len(seen)), seen) {
				t.Fatalf("seed %d, step %d: the process sees wrong contents", seed, step)
			}
		}
		fault := []cluster.Harm{cluster.Unsynced, cluster.Torn}[seed%2]
		p.restart(fault)
		got := p.readFile(cwd, "db")
		if len(got) != len(durable) {
			t.Fatalf("seed %d: got %d bytes, want %d", seed, len(got), len(durable))
		}
		for from := 0; from < len(got); from += worlds.Sector {
			to := min(from+worlds.Sector, len(got))
			if got[from:to] != string(durable[from:to]) && (fault != cluster.Torn || got[from:to] != string(seen[from:to])) {
				t.Fatalf("seed %d: the sector at %d is wrong after the fault %s", seed, from, fault)
			}
		}
	}
}

// BenchmarkMsync imitates Badger, which syncs the whole of a sparse log after each record.
func BenchmarkMsync(b *testing.B) {
	const length, used = 2 << 30, 1 << 20
	p := newProcess(b, 1)
	_, address := p.mapFile("log", length, readWrite)
	store(address, string(bytes.Repeat([]byte{1}, used)))
	for n := 0; b.Loop(); n++ {
		memory(address, used)[n*100%used]++
		p.must(unix.SYS_MSYNC, address, length, unix.MS_SYNC)
	}
}
