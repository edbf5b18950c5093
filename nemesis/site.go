package nemesis

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
	"github.com/rashomon-io/rashomon/internal/node/sites"
)

// These shapes affect only the operation at a site trigger's site.
var (
	goroutineShape = Shape{Name: sites.StalledGoroutine, Doc: "stall only the goroutine that reaches the site, even if it holds locks", AtLeast: 1, Choose: first, byName: true, writer: true, atSite: true}
	callShape      = Shape{Name: sites.FailedCall, Doc: "make only the call at the site fail with EIO, and restart the node later", AtLeast: 1, Choose: first, byName: true, writer: true, atSite: true}
)

// validateSite rejects a shape that its trigger cannot serve.
func (i injection) validateSite(s Shape) error {
	point, err := faulttext.ParsePoint(i.moment.Site)
	switch {
	case !s.atSite:
	case err != nil:
		return fmt.Errorf("%s:%s needs a site trigger, as in %[1]s:%[2]s@before:wal.go:120", i.family.Name, s.Name)
	case i.After != 0 || i.processes != "":
		return fmt.Errorf("%s:%s acts at its site, so it cannot be combined with after= or @PROCESS", i.family.Name, s.Name)
	case s.Name == sites.FailedCall && point.After:
		return errors.New("a call can be made to fail only before it is executed; use @before:")
	}
	return nil
}

// A stoppedProcess stands at a breakpoint until it is released. That happens after its fault has been recorded.
type stoppedProcess struct {
	site     sites.Site
	released chan struct{}
	outcome  sites.Outcome
	endStall func()
}

// stall makes the goroutine wait at the site until endStall is called.
func (s *stoppedProcess) stall() {
	resume := make(chan struct{})
	s.outcome.Resume, s.endStall = resume, sync.OnceFunc(func() { close(resume) })
}

// countVisits has the cluster count the visits of sites, if it can, until stop is called. Hunts learn from the counts.
func countVisits(c cluster.Cluster) (stop func()) {
	breaker, ok := cluster.As[sites.Breaker](c)
	if !ok {
		return func() {}
	}
	breaker.CountVisits(true)
	return func() { breaker.CountVisits(false) }
}

// stopsAtSites reports whether a cluster takes breakpoints. A simulated one does so only if it runs Go packages.
func stopsAtSites(c cluster.Cluster) bool {
	breaker, ok := cluster.As[sites.Breaker](c)
	if !ok {
		return false
	}
	cancel, err := breaker.Break(sites.Breakpoint{})
	if err == nil {
		cancel()
	}
	return err == nil
}

// scheduleBreakpoint plans to set a breakpoint when the next fault of a moment may begin, if that is a site trigger.
func (p *player) scheduleBreakpoint(m history.Moment) {
	i := slices.IndexFunc(p.waiting, func(f fault) bool { return f.moment == m })
	if m.Site == "" || i < 0 || p.waiting[i].begin+p.late[m] >= p.stage.Duration {
		return
	}
	next := p.waiting[i]
	p.insert(step{at: next.begin + p.late[m], call: func() {
		if err := p.watch.setBreakpoint(p.stage.Cluster, m); err != nil {
			p.skip(next, err)
			p.waiting = slices.DeleteFunc(p.waiting, func(f fault) bool { return f.moment == m })
		}
	}})
}

// setBreakpoint makes the next process that reaches the moment's site stop there, as a sighting.
func (w *watch) setBreakpoint(c cluster.Cluster, m history.Moment) error {
	breaker, ok := cluster.As[sites.Breaker](c)
	if !ok {
		return sites.ErrUnsupported
	}
	point, _ := faulttext.ParsePoint(m.Site) // as faulttext.SiteTrigger has tried
	cancel, err := breaker.Break(sites.Breakpoint{Point: point, Node: m.Node, Reached: func(node cluster.Node, site sites.Site) sites.Outcome {
		stopped := &stoppedProcess{site: site, released: make(chan struct{})}
		where := fmt.Sprintf("just %s the %s at %s:%d", point.Side(), site.Kind, site.File, site.Line)
		w.report(m, sighting{node, where, time.Now(), stopped})
		<-stopped.released
		return stopped.outcome
	}})
	if err == nil {
		w.cancels = append(w.cancels, cancel)
	}
	return err
}

// clearBreakpoints removes all breakpoints, and releases the processes that stand at one.
func (w *watch) clearBreakpoints() {
	for _, cancel := range w.cancels {
		cancel()
	}
	w.cancels = nil
	releaseAll(w.take())
}

func releaseAll(sightings map[history.Moment]sighting) {
	for _, s := range sightings {
		if s.stopped != nil {
			close(s.stopped.released)
		}
	}
}
