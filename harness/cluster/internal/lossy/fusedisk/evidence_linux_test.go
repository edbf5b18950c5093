package fusedisk_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

const evidence = "trace" + cluster.EvidenceSuffix

// appendEvidence tries to create a data file, and then appends args[0] to an evidence file.
func appendEvidence(args []string) error {
	_ = os.WriteFile("data", nil, 0o666) // fails under some faults
	file, err := os.OpenFile(evidence, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o666)
	if err != nil {
		return err
	}
	if err := os.Rename(evidence, "other"); !errors.Is(err, syscall.EXDEV) {
		return fmt.Errorf("rename: got %v, want EXDEV", err)
	}
	if err := file.Sync(); err != nil {
		return err
	}
	if _, err := file.WriteString(args[0]); err != nil {
		return err
	}
	_, err = os.ReadFile(evidence)
	return err
}

func TestFaultsSpareEvidence(t *testing.T) {
	disk, dir := newDisk(t)
	harm(t, disk, cluster.Saved)
	want := ""
	for _, h := range []cluster.Harm{
		cluster.Unsynced, cluster.Torn, cluster.Flipped, cluster.Truncated, cluster.RolledBack,
		cluster.ReadErrors, cluster.WriteErrors, cluster.SyncErrors, cluster.Full, cluster.Unharmed,
	} {
		run(t, disk, dir, "evidence", string(h)+"\n")
		want += string(h) + "\n"
		harm(t, disk, h)
		if got, err := os.ReadFile(filepath.Join(dir, evidence)); string(got) != want {
			t.Fatalf("after %q: got %q, %v; want %q", h, got, err, want)
		}
		if _, err := os.Stat(filepath.Join(dir, "data")); h == cluster.Unsynced && err == nil {
			t.Error("syncing the evidence made another file durable")
		}
	}
	if got := disk.Activity(); got.Writes == 0 || got.Failed == 0 || got.BytesWritten != 0 || got.Syncs != 0 {
		t.Errorf("activity is %+v, want only that of the data file", got)
	}
}
