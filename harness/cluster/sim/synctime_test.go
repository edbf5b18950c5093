package sim

import (
	"io"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

func TestPowerLossDuringSyncLosesTheWrite(t *testing.T) {
	const typical = 10 * time.Millisecond
	for after, want := range map[time.Duration]string{typical / 4: "", 2 * slowSyncFactor * typical: "data"} {
		synctest.Test(t, func(t *testing.T) {
			must := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}
			d := newDisk()
			d.syncTime = typical
			disk := d.mount()
			file, err := disk.Open("log", os.O_RDWR|os.O_CREATE)
			must(err)
			must(disk.Sync())
			_, err = io.WriteString(file, "data")
			must(err)
			synced := make(chan error)
			go func() { synced <- file.Sync() }()
			time.Sleep(after)
			d.unmount()
			must(d.suffer(cluster.Unsynced))
			syncErr := <-synced

			file, err = d.mount().Open("log", os.O_RDONLY)
			must(err)
			got, err := io.ReadAll(file)
			must(err)
			if string(got) != want || (syncErr == nil) != (want != "") {
				t.Errorf("power loss after %v: Sync returned %v and the file holds %q, want %q", after, syncErr, got, want)
			}
		})
	}
}
