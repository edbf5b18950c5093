package frontends

import (
	"context"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/netns"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/rashomontest"
)

// Local processes cannot lose packets, so the trial passes only if it has moved to netns, as that of a target file does.
func TestWorldOfASystemFollowsItsFaults(t *testing.T) {
	testtier.RealTime(t, "runs processes")
	if err := netns.World().Supports(t.Context(), cluster.LossFault); err != nil {
		testtier.Missing(t, err)
	}
	store := filepath.Join(t.TempDir(), "store")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-o", store, "../../../../examples/files/gostore").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	trial, err := system{
		Command: store, Nodes: 2, NoFailover: true, Faults: "loss", Rate: 50, Duration: 6 * time.Second,
		Args: func(n rashomontest.Node) []string {
			return []string{"-listen", n.Listen, "-peers", n.JoinPeers(",", "%s=%s")}
		},
		Dial: func(_ context.Context, address string) (rashomontest.Client, error) { return storeClient(address), nil },
	}.Trial()
	if err != nil {
		t.Fatal(err)
	}
	trial.Dir = t.TempDir()
	rashomontest.Run(t, trial)
}
