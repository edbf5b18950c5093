package env

import (
	"io"
	"os"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A time with a monotonic reading would be compared by that, which no fault of the
// wall clock can move.
func TestNowIsTheWallClock(t *testing.T) {
	if now := OfProcess(cluster.Place{}).Now(); now != now.Round(0) {
		t.Errorf("%v carries a monotonic reading", now)
	}
}

func TestDiskIsTheNodesDirectory(t *testing.T) {
	disk := OfProcess(cluster.Place{Data: t.TempDir()}).Disk
	if _, err := disk.Open("a", os.O_RDONLY); !os.IsNotExist(err) {
		t.Errorf("no file: %v", err)
	}
	file, err := disk.Open("a", os.O_RDWR|os.O_CREATE)
	if err != nil {
		t.Fatal(err)
	}
	io.WriteString(file, "text")
	for _, err := range []error{file.Sync(), file.Close(), disk.Rename("a", "b"), disk.Sync()} {
		if err != nil {
			t.Error(err)
		}
	}
	if file, err = disk.Open("b", os.O_RDONLY); err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if text, err := io.ReadAll(file); string(text) != "text" || err != nil {
		t.Errorf("%q %v", text, err)
	}
	if err := disk.Remove("b"); err != nil {
		t.Error(err)
	}
}
