package clientload

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/trial/session"
)

// guestTimeout is the least timeout of an operation of [Load.Do]. Its caller may assert that it succeeds, so a busy machine
// must not make it fail.
const guestTimeout = 5 * time.Second

// guests are the seats that Do is not using. Each belongs to a worker, whose node and numbers of processes it shares.
type guests struct {
	mu   sync.Mutex
	idle []*seat
}

// Do invokes an operation at a node for a caller that is no worker, and records it like those of the workers. It returns the
// client's error, and may be called concurrently.
func (l *Load) Do(ctx context.Context, node cluster.Node, operation history.Operation) (history.Value, error) {
	s := l.takeGuest(node)
	if s == nil {
		return history.Value{}, session.Definite(fmt.Errorf("%s has no clients", node))
	}
	if restarted := l.Situation.Restarted(node); s.session != nil && restarted > s.answered { // Its connection is gone.
		s.sit(node)
	}
	over := make(chan *history.Operation, 1)
	c := &call{seat: s, round: &Round{ctx: ctx, operation: operation}, timeout: max(guestTimeout, l.Calibration.Timeout())}
	c.round.AfterOperation(func(o *history.Operation) { over <- o })
	go func() {
		if c.run() {
			c.round.End(&c.operation)
		}
	}()
	completed := <-over
	l.guests.mu.Lock()
	defer l.guests.mu.Unlock()
	l.guests.idle = append(l.guests.idle, s)
	return completed.Output, c.err
}

// takeGuest returns the seat that was last used at the node, or a new one. It returns nil if the node has no workers.
func (l *Load) takeGuest(node cluster.Node) *seat {
	l.guests.mu.Lock()
	defer l.guests.mu.Unlock()
	for i, s := range slices.Backward(l.guests.idle) {
		if s.node == node {
			l.guests.idle = slices.Delete(l.guests.idle, i, i+1)
			return s
		}
	}
	for _, host := range l.ownSeats() {
		if l.Members.Home(host.index) == node {
			return &seat{load: l, lane: l.Recorder.Lane(), index: host.index, host: host, home: node, node: node, process: host.newProcess()}
		}
	}
	return nil
}
