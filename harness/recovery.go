package harness

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/load"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/logwatch"
)

// availability waits for the cluster to serve after faults, and records it if it does not.
type availability struct {
	trial   *Trial
	load    *load.Load
	logs    logwatch.Dir
	timeout func() time.Duration // the recovery timeout
	// unserved is set once a wait has been in vain.
	unserved *atomic.Bool
}

const (
	// startingProbe is the pause between tests for whether unserved nodes are still starting.
	startingProbe = 5 * time.Second
	// relapseWindow is the end of the recovery phase, in which the cluster must still serve.
	relapseWindow = time.Second
	// keyWaitLoad is the share of the rate while the harness waits only for some keys.
	keyWaitLoad = 0.1
)

// awaitRecovery waits, within the recovery timeout, until every node has served what was
// invoked after the healing, and an update and a read have been acknowledged, as far
// as the workload has them. What has not is recorded. Nothing brings a node back that
// is down, so that is not waited for. It also waits while some key keeps failing. The default timeout begins when the restarted nodes
// listen, for which they have the start timeout.
func (a availability) awaitRecovery(ctx context.Context, healed time.Duration) {
	const reserve = closeReserve + checkReserve + finalReserve
	poll := time.NewTicker(10 * time.Millisecond)
	defer poll.Stop()
	defer a.load.Throttle(1)
	healed = a.lastRelapse(healed)
	deadline, probed, outOfTime := healed+a.timeout(), healed, false
	var reached load.Recovery
	var starting []cluster.Node
	var keysFail bool
	for {
		now := a.load.Recorder.Now()
		reached, keysFail = a.load.FullRecovery(healed), a.load.KeysFail()
		if !reached.Waits && !keysFail {
			starting = nil
			break
		}
		if reached.Waits {
			a.load.Calibration.BackOff(now - healed)
		} else {
			a.load.Calibration.BackOff(0)
			a.load.Throttle(keyWaitLoad)
		}
		if now >= min(deadline, probed+startingProbe) {
			probed, starting = now, a.stillStarting(ctx, reached.Unserved)
			if len(starting) > 0 && a.trial.Timeouts.Recovery == 0 {
				deadline = now + a.timeout()
				if now >= healed+a.trial.startTimeout() {
					break
				}
			}
		}
		if outOfTime = now < deadline && a.trial.atMost(time.Second, reserve) <= 0; now >= deadline || outOfTime {
			break
		}
		select {
		case <-poll.C:
		case <-a.load.Done(): // the workload has no more operations
			return
		case <-ctx.Done():
			return
		}
	}
	took := a.load.Recorder.Now() - healed
	if ctx.Err() != nil || len(reached.Unserved)+len(reached.Lacks) == 0 && !keysFail {
		return
	}
	excuses := reached.Down
	switch {
	case outOfTime:
		excuses = append([]string{"because " + errOutOfTime.Error()}, excuses...)
	case len(starting) > 0:
		limit := a.trial.describeTimeout("Start", a.trial.startTimeout())
		if a.trial.Timeouts.Recovery > 0 {
			limit = a.trial.describeTimeout("Recovery", a.trial.Timeouts.Recovery)
		}
		excuses = append(excuses, fmt.Sprintf("because %s may still be starting: no port was open within %s", strings.Join(starting, " "), limit))
	case len(reached.Lacks) == 0 && slices.ContainsFunc(reached.Unserved, a.load.Members.MayExit):
		excuses = append(excuses, "while a membership change had not finished")
	}
	event := history.Event{Type: history.Unserved, Nodes: reached.Unserved, Took: took, Reason: strings.Join(excuses, ", ")}
	if len(reached.Lacks) > 0 {
		event.Detail = "no " + strings.Join(reached.Lacks, " and no ") + " was acknowledged"
	}
	if event.Reason+event.Detail == "" && len(event.Nodes) > 0 {
		event.Time = healed + took // the probes take time
		event.Listening = listening(ctx, a.load.Members, event.Nodes, a.trial.Target.Ports)
	}
	a.unserved.Store(true)
	a.load.Recorder.Event(event)
	a.trial.tell("%.1f s into the recovery phase, %s", took.Seconds(), cmp.Or(unservedText(event), "some keys are still not served"))
}

// lastRelapse returns the time from which the cluster must serve. That is the healing, unless the cluster has served
// since then and stopped again.
func (a availability) lastRelapse(healed time.Duration) time.Duration {
	lately := a.load.Recorder.Now() - max(relapseWindow, 2*a.load.Calibration.Timeout())
	if lately <= healed || a.load.FullRecovery(healed).Waits {
		return healed
	}
	if now := a.load.FullRecovery(lately); now.Waits && len(now.Unserved)+len(now.Lacks) > 0 {
		return lately
	}
	return healed
}

func unservedText(event history.Event) string {
	var parts []string
	if len(event.Nodes) > 0 {
		parts = append(parts, "still not serving: "+strings.Join(event.Nodes, " "))
	}
	parts = append(parts, event.Detail, event.Reason)
	return strings.Join(xslices.Filter(parts, func(part string) bool { return part != "" }), "; ")
}
