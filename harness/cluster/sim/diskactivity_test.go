package sim

import (
	"os"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

func TestDiskCountsItsActivity(t *testing.T) {
	d := newDisk()
	m := d.mount()
	file, err := m.Open("f", os.O_RDWR|os.O_CREATE)
	must(t, err)
	write := func(n int) error {
		_, err := file.Write(append(make([]byte, n-1), 1))
		return err
	}
	must(t, write(sector))
	must(t, file.Sync())
	must(t, m.Sync())
	must(t, write(100))
	must(t, d.suffer(cluster.WriteErrors))
	if write(1) == nil {
		t.Error("a write succeeded despite the fault")
	}
	must(t, d.suffer(cluster.Unsynced))
	must(t, d.suffer(cluster.Flipped))
	want := worlds.DiskActivity{Writes: 3, BytesWritten: sector + 100, Syncs: 2, BytesDropped: 100, Failed: 1, BitsFlipped: 1}
	if got := d.Activity(); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestFaultsSpareEvidence(t *testing.T) {
	const name = "trace" + cluster.EvidenceSuffix
	d := newDisk()
	must(t, d.suffer(cluster.Saved))
	want := ""
	for _, harm := range []cluster.Harm{
		cluster.Unsynced, cluster.Torn, cluster.Flipped, cluster.Truncated, cluster.RolledBack,
		cluster.ReadErrors, cluster.WriteErrors, cluster.SyncErrors, cluster.Full, cluster.Unharmed,
	} {
		file, err := d.mount().Open(name, os.O_WRONLY|os.O_CREATE|os.O_APPEND)
		must(t, err)
		must(t, file.Sync())
		_, err = file.Write([]byte(harm + "\n"))
		must(t, err)
		want += string(harm) + "\n"
		d.unmount()
		if _, err := file.Write([]byte("late")); err == nil {
			t.Error("a killed node wrote evidence")
		}
		must(t, d.suffer(harm))
		if got := string(contents(t, d.mount(), name)); got != want {
			t.Fatalf("after %q: got %q, want %q", harm, got, want)
		}
	}
	if got := d.Activity(); got != (worlds.DiskActivity{}) {
		t.Errorf("evidence was counted: %+v", got)
	}
}
