package nemesis

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"runtime"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/runpolicy"
)

// An action injects or heals a fault, and may return a note.
type action func(context.Context, *player) (note string, err error)

func (f fault) inject(ctx context.Context, p *player) (note string, err error) {
	switch f.family.On {
	case history.OnLinks:
		return "", p.setLinks(ctx, f.hit.Links, 0)
	case history.OnClocks:
		return "", p.skewClocks(ctx, f)
	case history.OnMembers:
		return p.change(ctx, f)
	}
	return p.call(ctx, f, f.family.Inject)
}

func (f fault) heal(ctx context.Context, p *player) (note string, err error) {
	switch {
	case f.holds:
		f.release()
		return "", nil
	case f.family.On == history.OnLinks:
		return "", p.setLinks(ctx, f.hit.Links, f.number)
	case f.family.On == history.OnClocks:
		return "", p.setClocks(ctx, f.hit.Nodes, f.number)
	case f.family.Heal == nil:
		return "", nil
	}
	return p.call(ctx, f, func(ctx context.Context, hit Hit) (string, error) { return "", f.family.Heal(ctx, hit) })
}

// act times one action, which the end of ctx does not stop, and calls then with what came
// of it. What may take its time, as a user's function, is not waited for: then is called when it
// has returned, as one of p.results.
func (p *player) act(ctx context.Context, f fault, do action, then func(took time.Duration, note string, err error)) {
	work := func() (took time.Duration, note string, err error) {
		bound := actionBound
		if f.family.On == history.OnMembers {
			bound = forever // each change has the membership timeout
		} else if f.family.row().Graceful {
			bound += runpolicy.MaxGracePeriod
		} else if f.family.row().Recreates { // which runs an init command, or waits for a container engine
			bound += cluster.InitTimeout
		}
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), bound)
		defer cancel()
		began := time.Now()
		note, err = do(ctx, p)
		return time.Since(began), note, err
	}
	if !f.family.takesTime() {
		took, note, err := work()
		p.note(err)
		then(took, note, err)
		return
	}
	p.busy[f.number] = false
	go func() {
		took, note, err := work()
		p.results <- func() {
			p.note(err)
			again := p.busy[f.number]
			delete(p.busy, f.number)
			then(took, note, err)
			if again {
				p.heal(ctx, f.number)
			}
		}
	}()
}

// note keeps what has become of a user's function, if it did not just return.
func (p *player) note(err error) {
	if boom, ok := errors.AsType[*panicked](err); ok {
		p.panicked = cmp.Or(p.panicked, boom.Error())
	}
	if late, ok := errors.AsType[*hung](err); ok {
		p.hung = late
	}
}

// panicked and hung are errors of a user's function that panics, or ignores its context.
type (
	panicked struct{ what string }
	hung     struct{ family string }
)

func (e *panicked) Error() string { return e.what }
func (e *hung) Error() string     { return e.family + " ignored context cancellation and has not returned" }

// call has a family's own function work on the victims. That it panics is an error, and
// the end of the schedule. If it has not returned some time after ctx has ended, it is
// left behind, and told of at the end.
func (p *player) call(ctx context.Context, f fault, do func(context.Context, Hit) (string, error)) (string, error) {
	type answer struct {
		note string
		err  error
	}
	var stopped *stoppedProcess
	if f.shape.atSite {
		stopped = f.sighting.stopped
	}
	answers := make(chan answer, 1)
	go func() {
		var a answer
		defer func() {
			if value := recover(); value != nil {
				a.err = &panicked{fmt.Sprintf("%s panicked: %v (%s)", f.family.Name, value, origin())}
			}
			answers <- a
		}()
		a.note, a.err = do(ctx, Hit{
			Cluster: p.stage.Cluster, Nodes: p.present(f.hit.Nodes), Processes: f.processes, Mode: f.mode,
			versions: p.stage.Versions, stage: &p.stage, leader: f.leader, counts: f.counts, stopped: stopped,
		})
	}()
	var late <-chan time.Time
	ended := ctx.Done()
	for {
		select {
		case a := <-answers:
			return a.note, a.err
		case <-ended:
			ended, late = nil, time.After(actionGrace)
		case <-late:
			return "", &hung{f.family.Name}
		}
	}
}

// origin is where the panic began that is being recovered: "flush.go:12".
func origin() string {
	callers := make([]uintptr, 64)
	frames := runtime.CallersFrames(callers[:runtime.Callers(0, callers)])
	for panicking := false; ; {
		frame, more := frames.Next()
		if panicking && !strings.HasPrefix(frame.Function, "runtime.") || !more {
			return fmt.Sprintf("%s:%d", filepath.Base(frame.File), frame.Line)
		}
		panicking = panicking || frame.Function == "runtime.gopanic"
	}
}
