package harness_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/workloads"
)

// A fickleClient shows each write of a lateSystem only while shown reports true.
type fickleClient struct {
	lateClient
	shown func(written, now time.Duration) bool
}

func (c fickleClient) Read(_ context.Context, key string) (value int64, found bool, _ error) {
	time.Sleep(latency)
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, u := range c.updates[key] {
		if c.shown(u.at, time.Since(c.began)) {
			value, found = u.value, true
		}
	}
	return value, found, nil
}

func TestSettlingEndsEarlyOnlyAtAnAllowedLoss(t *testing.T) {
	const s = time.Second
	inWindow := func(written time.Duration) bool { return s/2 < written && written < 2*s }
	withdraws := func(written, now time.Duration) bool { return !inWindow(written) || now < 2*s }
	lossy := history.Claim{Guarantees: []string{history.Converges}, Allow: []string{"lost commit"}}
	for name, c := range map[string]struct {
		claim       history.Claim
		shown       func(written, now time.Duration) bool
		loses       bool
		least, most time.Duration // of the wait
		want        checker.Conformance
	}{
		"writes are withdrawn": {claim: lossy, shown: withdraws, loses: true, most: s, want: checker.AsClaimed},
		"all writes are late": {
			claim: lossy, shown: func(written, now time.Duration) bool { return now > written+6*s },
			least: 5 * s, most: 12 * s, want: checker.AsClaimed,
		},
		"old writes wait in a queue": {
			claim: lossy, shown: func(written, now time.Duration) bool { return !inWindow(written) || now > 9*s },
			least: 5 * s, most: 12 * s, want: checker.AsClaimed,
		},
		"some are withdrawn, and the newest are late": {
			claim: lossy, shown: func(written, now time.Duration) bool { return withdraws(written, now) && (written < 2*s || now > 9*s) },
			loses: true, least: 5 * s, most: 12 * s, want: checker.AsClaimed,
		},
		"the claim does not allow this loss": {
			claim: history.Claim{Guarantees: []string{history.LastWriterWins}}, shown: withdraws,
			loses: true, least: 9 * s, most: time.Hour, want: checker.NotAsClaimed,
		},
	} {
		t.Run(name, func(t *testing.T) {
			run, result := runLate(t, workloads.Register{}, delayed(0), func(trial *harness.Trial) {
				open := trial.Target.Open
				trial.Rate, trial.Target.Claim = 1000, c.claim
				trial.Target.Open = func(ctx context.Context, nodes cluster.Cluster, node cluster.Node) (harness.Client, error) {
					client, err := open(ctx, nodes, node)
					return fickleClient{client.(lateClient), c.shown}, err
				}
			})
			waited := run.PhaseBegins(history.Final) - run.PhaseBegins(history.Settling)
			if waited <= c.least || waited > c.most {
				t.Errorf("waited %v, want between %v and %v", waited, c.least, c.most)
			}
			if result.AsClaimed != c.want || hasLoss(result) != c.loses {
				t.Errorf("got %s (%s) with %v lost commits", result.AsClaimed, result.Why(), result.LostCommits)
			}
			if text := harness.Summary(run, result) + run.Timing(); c.want == checker.AsClaimed && strings.Contains(text, "did not settle") {
				t.Error(text)
			}
		})
	}
}
