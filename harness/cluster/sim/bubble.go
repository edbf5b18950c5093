package sim

import (
	"context"
	"fmt"
	"math"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/hooks"
	"github.com/rashomon-io/rashomon/internal/build/overlay"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
)

const (
	// beat is how often virtual time shows that it passes.
	beat = 100 * time.Millisecond
	// standstill is how long, in real time, virtual time may stand still while nobody
	// works, and busy how many times as long while somebody does.
	standstill = 10 * time.Second
	busy       = 6
	// collected is after how many beats a process that repeats collects garbage. It may not
	// whenever it wants to: what is allocated next would lie elsewhere in each run.
	collected = 120
	// startsPerCollection is after how many starts it also does, because real servers allocate large buffers then.
	startsPerCollection = 6
)

// starts counts the starts of Program.Main in this process.
var starts atomic.Int64

// A bubble is one of package synctest: goroutines in virtual time.
type bubble struct {
	id    atomic.Int64 // 0 before it begins
	beats atomic.Int64
	jobs  chan func() // to be done in real time
	done  chan struct{}

	collecting atomic.Bool

	onBeat atomic.Pointer[func()] // set only for an inspection
}

// Live implements worlds.Virtual.
func (world) Live(ctx context.Context, seed uint64, dir string, f func(ctx context.Context, dir string, aside func(func()))) error {
	overlay.Seed(seed)
	showLabels()
	name, release := overlay.Directory(dir)
	defer release()
	inspection, limit := inspect.Of(ctx), standstill
	if inspection.OnBegin(setBranch); inspection.Debugs() {
		limit = math.MaxInt64
	}
	return live(ctx, limit, func(inner context.Context, aside func(func())) {
		inner = context.WithValue(inner, outsideKey{}, outside(func(job func(context.Context)) { aside(func() { job(ctx) }) }))
		f(context.WithValue(inspect.Carry(inner, inspection), seedKey{}, seed), name, aside)
	})
}

// An outside does a job in real time, with the context that Live was given. Virtual time stands still meanwhile.
type outside func(job func(context.Context))

type outsideKey struct{}

func outsideOf(ctx context.Context) outside {
	if do, ok := ctx.Value(outsideKey{}).(outside); ok {
		return do
	}
	return func(job func(context.Context)) { job(context.WithoutCancel(ctx)) }
}

// Repeats implements worlds.Deterministic.
func (world) Repeats() bool { return overlay.Repeats() }

// showLabels has the trace of a panic tell whether a node's goroutine did it.
func showLabels() {
	const labels = "tracebacklabels=1"
	if settings := os.Getenv("GODEBUG"); !strings.Contains(settings, labels) {
		os.Setenv("GODEBUG", settings+","+labels)
	}
}

// live does in real time what f wants done aside. In the eyes of a bubble, who waits for a
// channel that was made outside is busy, so no virtual time passes meanwhile.
func live(ctx context.Context, standstill time.Duration, f func(ctx context.Context, aside func(func()))) error {
	b, ended := &bubble{jobs: make(chan func()), done: make(chan struct{})}, make(chan error, 1)
	go func() {
		var err error
		defer func() { ended <- err }() // a data race ends this goroutine within run, and fails the test that called
		err = b.run(ctx, f)
	}()
	look := time.NewTicker(standstill)
	defer look.Stop()
	before, still := int64(-1), 0
	for {
		select {
		case err := <-ended:
			return err
		case job := <-b.jobs:
			job()
			before = -1
			b.done <- struct{}{}
		case <-look.C:
			still++
			if beats := b.beats.Load(); beats != before {
				before, still = beats, 0
				continue
			}
			culprits := b.goroutines().filter(goroutine.holdsTime)
			if working := culprits.filter(goroutine.works); len(working) > 0 && still == busy {
				return fmt.Errorf("the simulation is stuck because virtual time cannot advance: %s; computation takes no virtual time, so a loop must sleep or block", working)
			} else if len(working) == 0 && len(culprits) > 0 && still > 0 {
				return fmt.Errorf("the simulation is stuck because virtual time cannot advance: %s; a node or client must not block on anything outside the simulation, such as a real socket or a channel made during package initialization, or hold a mutex while it waits (use Program.Main for a node that calls package net)", culprits)
			}
		}
	}
}

// run returns when all goroutines of the bubble have ended, or never will.
func (b *bubble) run(ctx context.Context, f func(ctx context.Context, aside func(func()))) (err error) {
	defer func() {
		if problem := recover(); problem != nil {
			err = fmt.Errorf("%v: %s", problem, b.goroutines())
		}
	}()
	synctest.Test(new(testing.T), func(*testing.T) {
		b.id.Store(ownBubble())
		inner, cancel := context.WithCancelCause(context.Background())
		var beating sync.WaitGroup
		beating.Go(func() { b.beat(ctx, inner, cancel) })
		f(context.WithValue(inner, bubbleKey{}, b), b.aside)
		for wait := beat; wait < endBudget && len(b.goroutines()) > 0; wait *= 2 {
			time.Sleep(wait) // for those that still do something before they end
		}
		cancel(nil)
		beating.Wait()
		hooks.KillClients()
		time.Sleep(time.Nanosecond) // those that waited for a lock exit by themselves
	})
	return nil
}

// aside has a job done in real time.
func (b *bubble) aside(job func()) {
	time.Sleep(time.Nanosecond) // when this is over, everybody else waits: so nothing depends on how long the job takes
	b.jobs <- job
	<-b.done
}

// collect is like aside for the garbage collection. It also waits for the goroutines whose timers are due at the same
// instant. Those would otherwise run beside the collection, and real time would decide what they find in a sync.Pool.
func (b *bubble) collect() {
	if !b.collecting.CompareAndSwap(false, true) { // Only one goroutine may call synctest.Wait.
		return
	}
	defer b.collecting.Store(false)
	time.Sleep(time.Nanosecond)
	synctest.Wait()
	b.jobs <- collectGarbage
	<-b.done
}

// beat shows that time passes until inner ends, which it ends soon after ctx, that is of real
// time.
func (b *bubble) beat(ctx, inner context.Context, cancel context.CancelCauseFunc) {
	ticker := time.NewTicker(beat)
	defer ticker.Stop()
	collectedAt := starts.Load()
	for {
		select {
		case <-ticker.C:
			if b.beats.Add(1)%collected == 0 && overlay.Repeats() || starts.Load() >= collectedAt+startsPerCollection {
				collectedAt = starts.Load()
				b.collect()
			}
			if onBeat := b.onBeat.Load(); onBeat != nil {
				(*onBeat)()
			}
			if ctx.Err() != nil {
				cancel(context.Cause(ctx))
			}
		case <-inner.Done():
			return
		}
	}
}
