package course

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
	"github.com/rashomon-io/rashomon/internal/trial/session"
)

// A kind of operation that has never been answered stops the trial once it has crashed the client
// maxClientCrashes times, or minClientCrashes times by the end of the warm-up.
const (
	minClientCrashes = 2
	maxClientCrashes = 20
)

// ClientCrashes detects a client program that crashes on every operation of one kind. It looks only
// at the warm-up, because later crashes may be caused by faults. Its methods may be called
// concurrently.
type ClientCrashes struct {
	watching atomic.Bool

	mu    sync.Mutex
	kinds map[history.Kind]crashCount
}

type crashCount struct {
	answered bool
	crashes  int
	last     error
}

type invoker = func(context.Context, history.Operation) (history.Value, error)

// BeginWarmUp starts watching.
func (c *ClientCrashes) BeginWarmUp() { c.watching.Store(true) }

// Watch returns a function that counts the outcomes of invoke, and calls fail if the trial should stop.
func (c *ClientCrashes) Watch(invoke invoker, fail func(error)) invoker {
	return func(ctx context.Context, o history.Operation) (history.Value, error) {
		output, err := invoke(ctx, o)
		if runaway, ok := errors.AsType[runenv.Runaway](err); ok {
			reason, _, _ := strings.Cut(runaway.Error(), "\n") // An excerpt of the file follows.
			fail(misconfigured(fmt.Sprintf("client: %s: %s", o.Kind, reason)))
		}
		if c.watching.Load() {
			if stop := c.add(o.Kind, err); stop != nil {
				fail(stop)
			}
		}
		return output, err
	}
}

func (c *ClientCrashes) add(kind history.Kind, err error) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	count := c.kinds[kind]
	switch {
	case err == nil || errors.Is(err, session.ErrPrecondition):
		count.answered = true
	case errors.As(err, new(runenv.BrokenClient)):
		count.crashes, count.last = count.crashes+1, err
	}
	if c.kinds == nil {
		c.kinds = map[history.Kind]crashCount{}
	}
	c.kinds[kind] = count
	return count.err(kind, maxClientCrashes)
}

// EndWarmUp stops watching, and returns an error if the trial should stop.
func (c *ClientCrashes) EndWarmUp() error {
	c.watching.Store(false)
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, kind := range slices.Sorted(maps.Keys(c.kinds)) {
		if err := c.kinds[kind].err(kind, minClientCrashes); err != nil {
			return err
		}
	}
	return nil
}

func (c crashCount) err(kind history.Kind, limit int) error {
	if c.answered || c.crashes < limit {
		return nil
	}
	return misconfigured(fmt.Sprintf("client: no %s succeeded in the warm-up, and the client broke down on %d of them: %v", kind, c.crashes, c.last))
}
