// Package recovery waits for a cluster to serve after faults, and records it if the cluster does not.
package recovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/listening"
	"github.com/rashomon-io/rashomon/internal/trial/logwatch"
)

// A Waiter follows the recovery of one trial's cluster.
type Waiter struct {
	Load    *clientload.Load
	Ledger  *service.Ledger // of the clients, or of the drivers if there are no clients
	Nodes   *Nodes
	Limits  limits.Limits
	Timeout func() time.Duration // the recovery timeout
	Logs    logwatch.Dir
	Elected *regexp.Regexp // matches a log line about an election; nil if there is none
	Logf    func(format string, args ...any)

	unserved atomic.Bool
	reported []cluster.Node // as not being up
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
	// requestPatience is how long the workload may take to send a node both a read and an update.
	requestPatience = 2 * time.Second
	poll            = 10 * time.Millisecond
)

// A shortfall says how far the cluster is from having recovered.
type shortfall struct {
	waits bool           // for something that may still be served
	wide  bool           // for more than single keys or kinds of requests
	fails bool           // something was asked for in vain
	nodes []cluster.Node // that were asked in vain
	lacks []string       // the groups of requests that no node has served
	// falters means that a node promptly fails many requests. A lower rate could hide that, as when a circuit breaker
	// lets one request a second through.
	falters bool

	// These are set by await.
	down     map[cluster.Node]error // the running nodes that are not up
	starting []cluster.Node         // those of them that have not been since a restart
}

// shortfallOf sums up lapses since the given time.
func (w *Waiter) shortfallOf(lapses []service.Lapse, since time.Duration) (s shortfall) {
	mayBeAsked := w.Load.Recorder.Now()-since < requestPatience+w.Load.Calibration.Timeout()
	for _, lapse := range lapses {
		hangs := lapse.Group == service.Any && w.Load.Awaits(lapse.Node)
		fails := lapse.State == service.NotServed || hangs
		if lapse.IsPartOfNode() && !fails && !mayBeAsked {
			continue
		}
		if lapse.Falters > 0 && !w.isStillAsked(lapse) {
			continue
		}
		prompt := lapse.Falters > 0 && lapse.Last.Reply != opclass.TimedOut
		s.waits = true
		wide := lapse.Kind == "" && !prompt
		s.wide = s.wide || wide
		s.falters = s.falters || prompt
		s.fails = s.fails || fails
		if fails && lapse.Node != "" {
			s.nodes = xslices.Distinct(append(s.nodes, lapse.Node))
		} else if fails && lapse.Kind == "" {
			s.lacks = append(s.lacks, string(lapse.Group))
		}
	}
	return s
}

// isStillAsked reports whether the workload has sent the failing requests lately.
func (w *Waiter) isStillAsked(lapse service.Lapse) bool {
	const patience = 3 * requestPatience
	return w.Load.Recorder.Now()-lapse.Last.To < patience+w.Load.Calibration.Timeout()
}

// lapses returns those of the running nodes that have clients.
func (w *Waiter) lapses(since time.Duration) []service.Lapse {
	return w.Ledger.Lapses(xslices.Filter(w.Load.Homes(), w.Nodes.runs), since)
}

// basics is the shortfall of a cluster in which each node only has to serve something.
func (w *Waiter) basics(since time.Duration) shortfall {
	isNarrow := func(l service.Lapse) bool { return l.Kind != "" || l.IsPartOfNode() }
	return w.shortfallOf(slices.DeleteFunc(w.lapses(since), isNarrow), since)
}

// await is the one wait for recovery. It calls observe, which returns false to give up, until nothing is missing and all
// nodes are up, or until the timeout. The default timeout begins when the restarted nodes are up, for which they have the
// start timeout. They have that under any timeout if no request is waiting for them. It does not wait for a node that has
// exited, because nothing brings that back.
func (w *Waiter) await(ctx context.Context, since, timeout time.Duration, observe func() (shortfall, bool)) (_ shortfall, ok bool) {
	deadline := since + timeout
	probed := since
	for {
		now := w.Load.Recorder.Now()
		s, goesOn := observe()
		if !s.waits || now >= min(deadline, probed+startingProbe) {
			probed = now
			s.down, s.starting = w.Nodes.down(ctx, s.nodes, w.reported)
		}
		hasStartTimeout := w.Limits.Requested.Recovery == 0 || !s.waits
		if len(s.starting) > 0 && hasStartTimeout {
			deadline = max(deadline, now+w.Timeout())
			if now >= since+max(w.Limits.Start, timeout) {
				deadline = now
			}
		}
		recovered := !s.waits && len(s.down) == 0
		if recovered || now >= deadline {
			return s, ctx.Err() == nil
		}
		pause := poll
		if !s.waits {
			pause = max(listening.Probe, service.Pause(0, now-since))
		}
		if !goesOn || !concurrently.Sleep(ctx, pause) {
			return s, false
		}
	}
}

// Await waits until the cluster has recovered for its running clients, and records what is still missing then.
func (w *Waiter) Await(ctx context.Context, healed time.Duration) {
	defer w.Load.Throttle(1)
	healed = w.lastRelapse(healed)
	var narrowed time.Duration       // how long the wait was wide
	doubted := w.Load.Recorder.Now() // when the wait began, or keys last failed everywhere
	s, ok := w.await(ctx, healed, w.Timeout(), func() (shortfall, bool) {
		s := w.shortfallOf(w.lapses(healed), healed)
		waited := w.Load.Recorder.Now() - healed
		keysFail := w.Load.KeysFail()
		if keysFail {
			doubted = w.Load.Recorder.Now()
			s.waits = true
			s.fails = true
		} else if w.Load.KeysInDoubt(healed, doubted) {
			s.waits = true
		}
		if s.wide {
			narrowed = waited
			w.Load.Calibration.BackOff(waited)
		} else if s.waits { // Backing off would make the awaited requests too rare.
			w.Load.Calibration.BackOff(0)
			if s.falters {
				w.Load.Throttle(1)
			} else if keysFail || waited > narrowed+startingProbe {
				w.Load.Throttle(keyWaitLoad)
			}
			if keysFail { // The timeout stays at what the other keys needed. A longer one would block the observers.
				w.Load.Calibration.Relax(narrowed)
			} else {
				w.Load.Calibration.Relax(waited)
			}
		}
		return s, !w.Load.Finished()
	})
	if stopped := w.Nodes.stopped(); ok {
		s.nodes = append(s.nodes, stopped...)
		s.fails = s.fails || len(stopped) > 0
		w.record(ctx, s, healed, "")
	}
}

// AwaitDrivers is like Await for drivers, which try calls once more at the given nodes. It returns an error if they still fail.
func (w *Waiter) AwaitDrivers(ctx context.Context, ledger *service.Ledger, healed time.Duration, try func([]cluster.Node)) error {
	observe := func() (shortfall, bool) {
		nodes := xslices.Filter(w.Load.Serving(), w.Nodes.mustServe)
		try(nodes)
		return w.shortfallOf(ledger.Lapses(nodes, healed), healed), true
	}
	s, ok := w.await(ctx, healed, w.Load.Recorder.Now()-healed+w.Timeout(), observe)
	// While the load works elsewhere, a restarted node has the start timeout to serve it, as it had before the trial.
	warmsUp := func(node cluster.Node) bool {
		restarted := w.Load.Situation.Restarted(node)
		return restarted > 0 && !ledger.Served(service.Scope{Node: node, Group: service.Any}, restarted)
	}
	if ok && w.Limits.Requested.Recovery == 0 && slices.ContainsFunc(s.nodes, warmsUp) {
		s, ok = w.await(ctx, healed, w.Limits.Start, observe)
	}
	if ok {
		w.record(ctx, s, healed, driverrun.WaitMode)
	}
	if s.fails {
		return errors.New("the system did not recover")
	}
	return nil
}

// AwaitRestart is like Await after the nodes were restarted for the final reads, some of which read issues. It returns what
// still fails, or why the wait shows nothing.
func (w *Waiter) AwaitRestart(ctx context.Context, restarted, timeout time.Duration, read func()) (failure, excuse string) {
	s, ok := w.await(ctx, restarted, timeout, func() (shortfall, bool) {
		read()
		s := w.basics(restarted)
		s.waits = s.fails // No update is asked for.
		return s, len(w.Nodes.stopped()) == 0
	})
	switch {
	case !ok || len(w.Nodes.stopped()) > 0: // the crash is recorded
		return "", "a node did not start again"
	case s.fails:
		missing := cmp.Or(Describe(history.Event{Nodes: s.nodes}), "no read was acknowledged")
		return missing + "; example error: " + w.Load.Counts().Example, ""
	}
	w.record(ctx, s, restarted, "")
	return "", ""
}

// record adds an Unserved event for the requests that still fail, and one for each other node that is not up.
func (w *Waiter) record(ctx context.Context, s shortfall, since time.Duration, mode string) {
	now := w.Load.Recorder.Now()
	add := func(event history.Event) {
		event.Type = history.Unserved
		event.Time = now
		event.Took = now - since
		event.Reason = w.excuse(s)
		if event.Reason == "" && event.Mode != service.HealthMode && len(event.Nodes) > 0 {
			event.Listening = listening.OfUnserved(ctx, w.Load.Members, event.Nodes, w.Nodes.Ports)
		}
		w.Fail()
		w.Load.Recorder.Event(event)
		missing := cmp.Or(Describe(event), "some requests are still not served")
		w.Logf("%.1f s into the recovery phase, %s", event.Took.Seconds(), missing)
	}
	mayStillStart := w.Limits.Requested.Recovery > 0 && s.waits // It has not had the start timeout.
	for _, node := range slices.Sorted(maps.Keys(s.down)) {
		w.reported = append(w.reported, node)
		why := s.down[node]
		only := []cluster.Node{node}
		owes := w.Nodes.owesHealth(node) || errors.Is(why, errLoops)
		switch {
		case !owes:
		case slices.Contains(s.nodes, node): // The event about the requests names it.
		case mayStillStart && errors.Is(why, errClosed):
		default:
			add(history.Event{Mode: service.HealthMode, Nodes: only, Detail: why.Error()})
		}
	}
	askedInVain := func(node cluster.Node) bool { return slices.Contains(s.nodes, node) }
	event := history.Event{Mode: mode, Nodes: xslices.Filter(w.Load.Members.Nodes(), askedInVain)}
	if len(s.lacks) > 0 {
		event.Detail = "no " + strings.Join(s.lacks, " and no ") + " was acknowledged"
	}
	if s.fails {
		add(event)
	}
}

// excuse returns why the system may not be to blame for a shortfall, or "".
func (w *Waiter) excuse(s shortfall) string {
	excuses := xslices.Map(w.Nodes.stopped(), func(node cluster.Node) string {
		if state := w.Load.Members.State(node); state != cluster.Exited {
			return fmt.Sprintf("%s is %s", node, state)
		}
		return node + " has exited"
	})
	untested := xslices.Filter(slices.Sorted(maps.Keys(s.down)), func(node cluster.Node) bool {
		return w.Nodes.Topology.IsDependency(node) || w.Load.Situation.Damaged(node)
	})
	switch limit := w.Limits.Requested.Recovery; {
	case len(s.starting) > 0 && limit > 0 && s.waits:
		const text = "because %s may still be starting: it was not up within %s"
		excuses = append(excuses, fmt.Sprintf(text, strings.Join(s.starting, " "), w.Limits.Describe("Recovery", limit)))
	case len(untested) > 0:
		excuses = append(excuses, fmt.Sprintf("while %s, a dependency or a node with damaged files, was not up", untested[0]))
	case len(s.lacks) == 0 && slices.ContainsFunc(s.nodes, w.Load.Members.MayExit):
		excuses = append(excuses, "while a membership change had not finished")
	}
	return strings.Join(excuses, ", ")
}

// lately returns the time since which a working cluster has served every node's clients.
func (w *Waiter) lately() time.Duration {
	return w.Load.Recorder.Now() - max(relapseWindow, 2*w.Load.Calibration.Timeout())
}

// lastRelapse returns the time from which the cluster must serve. That is the healing, unless the cluster has served
// since then and stopped again.
func (w *Waiter) lastRelapse(healed time.Duration) time.Duration {
	lately := w.lately()
	if lately <= healed {
		return healed
	}
	hasServed := !w.shortfallOf(w.lapses(healed), healed).wide
	if hasServed && w.shortfallOf(w.lapses(lately), lately).fails {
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
