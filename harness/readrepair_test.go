package harness_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/workloads"
)

// A repairingClient finds a key on n2 only once anti-entropy has run, or shortly after the key's first read.
type repairingClient struct {
	lateClient
	antiEntropy time.Duration
	firstReads  *sync.Map
}

func (c repairingClient) Read(ctx context.Context, key string) (int64, bool, error) {
	value, found, err := c.lateClient.Read(ctx, key)
	first, _ := c.firstReads.LoadOrStore(key, time.Now())
	repaired := time.Since(c.began) > c.antiEntropy || time.Since(first.(time.Time)) > time.Second
	return value, found && (c.node != "n2" || repaired), err
}

func TestFailureIfOnlyReadingRepairs(t *testing.T) {
	for antiEntropy, fails := range map[time.Duration]bool{0: false, lateLoad + 5*time.Second: false, lateLoad + time.Minute: false, history.Never: true} {
		_, result := runLate(t, workloads.Register{}, delayed(0), func(trial *harness.Trial) {
			trial.Target.Claim = history.Claim{Guarantees: []string{history.Converges}}
			open, firstReads := trial.Target.Open, &sync.Map{}
			trial.Target.Open = func(ctx context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
				client, err := open(ctx, c, node)
				return repairingClient{client.(lateClient), antiEntropy, firstReads}, err
			}
		})
		said := fmt.Sprint(result.Violations)
		if (result.AsClaimed != checker.AsClaimed) != fails || strings.Contains(said, "Only reading seems to repair") != fails {
			t.Errorf("anti-entropy at %v: %s, %s", antiEntropy, result.AsClaimed, said)
		}
	}
}

func TestLongWaitReportsProgress(t *testing.T) {
	var progress strings.Builder
	runLate(t, workloads.Set{}, dropsTheLastSecond, func(trial *harness.Trial) {
		trial.Progress, trial.Timeouts.Settle = &progress, 500*time.Second
	})
	if lines := strings.Count(progress.String(), "still settling"); lines < 15 || lines > 35 {
		t.Errorf("%d lines in 500 s:\n%s", lines, &progress)
	}
}
