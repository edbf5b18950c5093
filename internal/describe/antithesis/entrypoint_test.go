package antithesis

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// A scriptedWorkload is a cluster whose server n1 keeps sending, and whose workload n2 sends once more after a pause.
type scriptedWorkload struct {
	cluster.Cluster
	began time.Time
	sent  int64
	pause time.Duration
	state cluster.State
}

func (w scriptedWorkload) State(cluster.Node) cluster.State { return w.state }

func (w scriptedWorkload) Activity(context.Context) (worlds.Activity, error) {
	return worlds.Activity{Links: map[cluster.Link]worlds.Usage{
		{From: "n1", To: "n2"}: {Total: time.Since(w.began).Milliseconds()},
		{From: "n2", To: "n1"}: {Total: w.sent + int64(time.Since(w.began)/w.pause)},
	}}, nil
}

func TestWorkloadMustSendAfterTheFaults(t *testing.T) {
	for name, test := range map[string]struct {
		workload  scriptedWorkload
		undecided bool
	}{
		"slow":        {scriptedWorkload{sent: 9, pause: 50 * time.Second, state: cluster.Running}, false},
		"stalled":     {scriptedWorkload{sent: 9, pause: time.Hour, state: cluster.Running}, true},
		"finished":    {scriptedWorkload{sent: 9, pause: time.Hour, state: cluster.Exited}, false},
		"not counted": {scriptedWorkload{pause: time.Hour, state: cluster.Running}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			test.workload.began = time.Now()
			err := awaitTraffic(t.Context(), test.workload, []cluster.Node{"n2"}, maxSilence)
			if errors.As(err, new(drivers.Undecided)) != test.undecided {
				t.Errorf("%s: got %v", name, err)
			}
		})
	}
}
