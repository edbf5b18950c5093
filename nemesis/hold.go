package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/node/sites"
)

// These modes hold one connection instead of changing links. Their faults begin at a write.
var (
	stallMode = Mode{Name: sites.Stall, Doc: "hold back one write, and what follows it on its connection, until the fault heals; only if named", byName: true, holds: true}
	cutMode   = Mode{Name: sites.Cut, Doc: "lose one write and reset its connection; only if named", byName: true, holds: true}
)

// minWriteWait is how long a fault waits for its write if its own length is less.
const minWriteWait = 2 * time.Second

// validateHold rejects the options that do not fit the fault's mode.
func (p pick) validateHold() error {
	row := p.family.row()
	cuts := p.holds && p.modes[0].Name == sites.Cut
	switch {
	case !p.holds && (p.Writes != 0 || p.Quiet != 0):
		return errors.New("writes= and quiet= apply only to latency:stall and loss:cut, and writes= also to lostreply")
	case p.Quiet != 0 && !row.Takes(family.Quiet):
		return fmt.Errorf("quiet= does not apply to %s", row.Name)
	case p.Failover != 0 && (!p.holds || !row.Takes(family.Failover)):
		return errors.New("failover= applies only to latency:stall")
	case p.holds && p.Delay != 0:
		return errors.New("a stall lasts until it heals; use for= instead of delay=")
	case cuts && p.Length != 0:
		return errors.New("a cut is over at once, so it cannot be combined with for=")
	}
	return nil
}

// hold waits for the fault's write in the background, and then records the fault. Its length counts from there.
func (p *player) hold(ctx context.Context, f fault) {
	holder, ok := cluster.As[sites.Holder](p.stage.Cluster)
	if !ok {
		p.skip(f, sites.ErrNoHolds)
		return
	}
	if f.Failover != 0 && p.stage.Leader == nil {
		p.skip(f, errors.New("failover= needs a target that says who leads"))
		return
	}
	p.steps = slices.DeleteFunc(p.steps, func(s step) bool { return s.heal && s.fault.number == f.number })
	began, set := make(chan sites.HeldWrite, 1), time.Now()
	wait := min(max(f.end-f.begin, f.write.Waited+minWriteWait), p.stage.Duration-p.now())
	wanted := sites.Hold{Links: f.hit.Links, Port: f.Port, Quiet: f.Quiet, Skip: f.write.Skipped, Cut: f.cutsAtOnce(), Began: began}
	if f.family.row().LosesReply {
		wanted.Reply = true
		wanted.Preferred = f.hit.inbound()
	}
	f.release = holder.Hold(wanted)
	p.inForce[f.number], p.busy[f.number] = f, false
	go func() {
		var write sites.HeldWrite
		select {
		case write = <-began:
		case <-time.After(wait):
		case <-ctx.Done():
		}
		if write.At.IsZero() {
			f.release()
		}
		if len(began) > 0 { // just before the release
			write = <-began
		}
		p.results <- func() { p.endWait(ctx, f, set, write) }
	}()
}

// cutsAtOnce reports whether a fault that holds a connection resets it at its write.
func (f fault) cutsAtOnce() bool { return f.mode == sites.Cut || f.mode == marks.Reset }

// endWait records a fault whose hold was set at the given time, and plans its end. The write is zero if none came.
func (p *player) endWait(ctx context.Context, f fault, set time.Time, write sites.HeldWrite) {
	overdue := p.busy[f.number]
	delete(p.busy, f.number)
	if write.At.IsZero() {
		delete(p.inForce, f.number)
		p.skip(f, cmp.Or(write.Err, errors.New("no matching write came in time")))
		return
	}
	f.hit, f.shape.Leader = Victims{Links: []cluster.Link{write.Link}}, false // so that no query delays the healing
	if !f.family.row().LosesReply {
		f.victimRole = "" // The write may be on any of the links.
	} else {
		f.victimRole = p.topology.Roles[write.Link.To]
	}
	f.write = history.HeldWrite{Bytes: write.Bytes, Quiet: f.Quiet, Skipped: write.Skipped, Waited: write.At.Sub(set)}
	event := f.event(history.Inject)
	event.Took = time.Since(write.At)
	if event.Moment != nil {
		event.Moment.Delay = time.Since(f.sighting.at)
	}
	p.stage.Record(event)

	if from := p.now() - event.Took; f.cutsAtOnce() {
		f.end = from
	} else {
		f.end = min(from+f.end-f.begin, p.stage.Duration)
	}
	if release := f.release; f.Failover != 0 {
		number, linger := f.number, f.linger
		stop := concurrently.Start(ctx, func(watching context.Context) {
			if p.awaitNewLeader(watching) && concurrently.Sleep(watching, linger) {
				select {
				case p.results <- func() { p.heal(ctx, number) }:
				case <-watching.Done():
				}
			}
		})
		f.release = func() { release(); stop() }
	}
	p.inForce[f.number] = f
	if overdue || f.cutsAtOnce() {
		p.heal(ctx, f.number)
	} else {
		p.insert(step{at: f.end, heal: true, fault: f})
	}
}

// awaitNewLeader returns true once a node leads that did not at the first query, or false when ctx ends.
func (p *player) awaitNewLeader(ctx context.Context) bool {
	for old := p.queryLeader(ctx); concurrently.Sleep(ctx, leaderPoll); {
		if leader := p.queryLeader(ctx); leader != "" && leader != old {
			return true
		}
	}
	return false
}

// describeWrite adds the fault's write to its event, if that has come.
func (f fault) describeWrite(event *history.Event) {
	if f.write.Bytes == 0 {
		return
	}
	did := "stalled"
	if f.mode == sites.Cut {
		did = "reset"
	}
	size := plural.Count(f.write.Bytes, "byte")
	event.Write, event.Detail = &f.write, fmt.Sprintf("one connection %s at a write of %s", did, size)
	if f.family.row().LosesReply {
		event.Detail = size
	}
}
