// Package recovery waits for a cluster to serve after faults, and records it if the cluster does not.
package recovery

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/harness/internal/listening"
	"github.com/rashomon-io/rashomon/harness/internal/load"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/logwatch"
)

// A Waiter follows the recovery of one trial's cluster.
type Waiter struct {
	Load    *load.Load
	Limits  limits.Limits
	Timeout func() time.Duration // the recovery timeout
	Ports   []string             // the nodes' named ports
	Logs    logwatch.Dir
	Elected *regexp.Regexp // matches a log line about an election; nil if there is none
	Logf    func(format string, args ...any)

	unserved atomic.Bool
}

// Failed reports whether the cluster has failed to serve in time.
func (w *Waiter) Failed() bool { return w.unserved.Load() }

// Fail notes that the cluster has failed to serve in a wait that the caller has recorded.
func (w *Waiter) Fail() { w.unserved.Store(true) }

const (
	// startingProbe is the pause between tests for whether unserved nodes are still starting.
	startingProbe = 5 * time.Second
	// relapseWindow is the end of the recovery phase, in which the cluster must still serve.
	relapseWindow = time.Second
	// keyWaitLoad is the share of the rate while the harness waits only for some keys.
	keyWaitLoad = 0.1
)

// Await waits, within the recovery timeout, until every node has served an operation that was invoked after the
// healing, an update and a read have been acknowledged if the workload has them, and no key keeps failing. It records
// what is still missing then. It does not wait for a node that is down, because nothing brings that back. The default
// timeout begins when the restarted nodes listen, for which they have the start timeout.
func (w *Waiter) Await(ctx context.Context, healed time.Duration) {
	poll := time.NewTicker(10 * time.Millisecond)
	defer poll.Stop()
	defer w.Load.Throttle(1)
	healed = w.lastRelapse(healed)
	deadline, probed, outOfTime := healed+w.Timeout(), healed, false
	var reached load.Recovery
	var starting []cluster.Node
	var keysFail bool
	for {
		now := w.Load.Recorder.Now()
		reached, keysFail = w.Load.FullRecovery(healed), w.Load.KeysFail()
		if !reached.Waits && !keysFail {
			starting = nil
			break
		}
		if reached.Waits {
			w.Load.Calibration.BackOff(now - healed)
		} else {
			w.Load.Calibration.BackOff(0)
			w.Load.Throttle(keyWaitLoad)
		}
		if now >= min(deadline, probed+startingProbe) {
			probed, starting = now, w.stillStarting(ctx, reached.Unserved)
			if len(starting) > 0 && w.Limits.Requested.Recovery == 0 {
				deadline = now + w.Timeout()
				if now >= healed+w.Limits.Start {
					break
				}
			}
		}
		if outOfTime = now < deadline && w.Limits.AtMost(time.Second, limits.ForFinalReads) <= 0; now >= deadline || outOfTime {
			break
		}
		select {
		case <-poll.C:
		case <-w.Load.Done(): // the workload has no more operations
			return
		case <-ctx.Done():
			return
		}
	}
	took := w.Load.Recorder.Now() - healed
	if ctx.Err() != nil || len(reached.Unserved)+len(reached.Lacks) == 0 && !keysFail {
		return
	}
	excuses := reached.Down
	switch {
	case outOfTime:
		excuses = append([]string{"because " + limits.ErrOutOfTime.Error()}, excuses...)
	case len(starting) > 0:
		limit := w.Limits.Describe("Start", w.Limits.Start)
		if w.Limits.Requested.Recovery > 0 {
			limit = w.Limits.Describe("Recovery", w.Limits.Requested.Recovery)
		}
		excuses = append(excuses, fmt.Sprintf("because %s may still be starting: no port was open within %s", strings.Join(starting, " "), limit))
	case len(reached.Lacks) == 0 && slices.ContainsFunc(reached.Unserved, w.Load.Members.MayExit):
		excuses = append(excuses, "while a membership change had not finished")
	}
	event := history.Event{Type: history.Unserved, Nodes: reached.Unserved, Took: took, Reason: strings.Join(excuses, ", ")}
	if len(reached.Lacks) > 0 {
		event.Detail = "no " + strings.Join(reached.Lacks, " and no ") + " was acknowledged"
	}
	if event.Reason+event.Detail == "" && len(event.Nodes) > 0 {
		event.Time = healed + took // the probes take time
		event.Listening = listening.OfUnserved(ctx, w.Load.Members, event.Nodes, w.Ports)
	}
	w.Fail()
	w.Load.Recorder.Event(event)
	w.Logf("%.1f s into the recovery phase, %s", took.Seconds(), cmp.Or(Describe(event), "some keys are still not served"))
}

// lastRelapse returns the time from which the cluster must serve. That is the healing, unless the cluster has served
// since then and stopped again.
func (w *Waiter) lastRelapse(healed time.Duration) time.Duration {
	lately := w.Load.Recorder.Now() - max(relapseWindow, 2*w.Load.Calibration.Timeout())
	if lately <= healed || w.Load.FullRecovery(healed).Waits {
		return healed
	}
	if now := w.Load.FullRecovery(lately); now.Waits && len(now.Unserved)+len(now.Lacks) > 0 {
		return lately
	}
	return healed
}

// Describe says what an [history.Unserved] event has found missing, and why that may be no failure.
func Describe(event history.Event) string {
	var parts []string
	if len(event.Nodes) > 0 {
		parts = append(parts, "still not serving: "+strings.Join(event.Nodes, " "))
	}
	parts = append(parts, event.Detail, event.Reason)
	return strings.Join(xslices.Filter(parts, func(part string) bool { return part != "" }), "; ")
}
