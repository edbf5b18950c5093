package sim

import (
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// diskWithLog returns a disk with one durable file, which is open.
func diskWithLog(t *testing.T, seed uint64, text string) (*disk, cluster.Disk, cluster.File) {
	d := newDisk()
	d.losses = rand.New(rand.NewPCG(seed, 0))
	m := d.mount()
	log, err := m.Open("log", os.O_RDWR|os.O_CREATE)
	must(t, err)
	io.WriteString(log, text)
	must(t, errors.Join(log.Sync(), m.Sync()))
	return d, m, log
}

func TestDiskSyncsOnlyWhatPrecededTheSync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d, m, log := diskWithLog(t, 1, "1")
		d.syncTime = time.Second
		io.WriteString(log, "2")
		m.Open("early", os.O_CREATE)
		go log.Sync()
		go m.Sync()
		synctest.Wait()
		io.WriteString(log, "3")
		m.Open("late", os.O_CREATE)
		time.Sleep(time.Minute)
		must(t, d.suffer(cluster.Unsynced))
		m = d.mount()
		if got := string(contents(t, m, "log")); got != "12" || contents(t, m, "early") == nil || contents(t, m, "late") != nil {
			t.Errorf("the log holds %q, and there are %d files", got, len(d.files))
		}
	})
}

func TestDiskEvictsDroppedPages(t *testing.T) {
	seen := map[string]int{}
	for seed := range uint64(40) {
		d, _, log := diskWithLog(t, seed, "old")
		must(t, d.suffer(cluster.SyncErrors))
		io.WriteString(log, "new")
		if err := log.Sync(); !errors.Is(err, syscall.EIO) {
			t.Fatal(err)
		}
		must(t, d.suffer(cluster.Unharmed))
		seen[string(contents(t, d.mount(), "log"))]++
	}
	if len(seen) != 2 || seen["oldnew"] == 0 || seen["old\x00\x00\x00"] < 20 {
		t.Errorf("got %#v", seen)
	}
}

func TestFullDiskFillsTheLastBlockButNoHole(t *testing.T) {
	d, _, log := diskWithLog(t, 1, "0123456789")
	must(t, errors.Join(log.Truncate(1<<20), d.suffer(cluster.Full)))
	if n, err := log.Write(make([]byte, 4096)); n != 4086 || !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("wrote %d bytes: %v", n, err)
	}
}

func TestDiskCountsNamesThatExt4WouldKeep(t *testing.T) {
	for syncFile, want := range map[bool]int64{false: 0, true: 1} {
		d, m, _ := diskWithLog(t, 1, "")
		file, err := m.Open("new", os.O_RDWR|os.O_CREATE)
		must(t, err)
		if syncFile {
			must(t, file.Sync())
		}
		must(t, errors.Join(d.suffer(cluster.Unsynced), d.suffer(cluster.Unsynced)))
		if got := d.Activity().CommittedNamesLost; got != want {
			t.Errorf("with a sync of the file %t: counted %d, want %d", syncFile, got, want)
		}
	}
}
