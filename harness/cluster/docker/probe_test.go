package docker

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// The engines do not exist, so only a shared probe can answer for them.
func TestProbeIsShared(t *testing.T) {
	t.Setenv("DOCKER_HOST", "unix://"+filepath.Join(t.TempDir(), "probed.sock"))
	shareProbe(map[cluster.Fault]string{cluster.DiskFault: "no FUSE"})
	for fault, want := range map[cluster.Fault]string{cluster.CutFault: "<nil>", cluster.DiskFault: "no FUSE"} {
		if got := World().Supports(t.Context(), fault); fmt.Sprint(got) != want {
			t.Errorf("%s: got %v, want %s", fault, got, want)
		}
	}
	t.Setenv("DOCKER_HOST", "unix://"+filepath.Join(t.TempDir(), "other.sock"))
	if World().Supports(t.Context(), cluster.CutFault) == nil {
		t.Error("another engine got the same answer")
	}
}
