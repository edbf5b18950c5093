package fromfile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/world/runenv"
)

// accept returns nil once every node that clients ask accepts connections.
func (f *file) accept(ctx context.Context, c cluster.Cluster) error {
	for _, node := range f.described.Serving(c) {
		conn, err := c.Dial(ctx, c.Address(node))
		if err != nil {
			return err
		}
		conn.Close()
	}
	return nil
}

// programsReady is harness.Target.Ready for a client program. The program's own check first runs in
// startPrograms, where one that is broken ends the trial at once. After that, the harness asks again
// only if a node has restarted, which calls for the whole check.
func (s *system) programsReady(ctx context.Context, c cluster.Cluster) error {
	check := s.accept
	if s.Ready.step != nil {
		check = s.ready
	}
	if err := check(ctx, c); err != nil {
		return err
	}
	if session := s.sessionOf(c); session.checked.Load() {
		return s.prepare(ctx, c, session.programs)
	}
	return nil
}

// startPrograms is harness.Target.Prepare for a client program.
func (s *system) startPrograms(ctx context.Context, c cluster.Cluster) error {
	session := s.sessionOf(c)
	if err := s.prepare(ctx, c, session.programs); err != nil {
		return err
	}
	session.checked.Store(true)
	if s.Leader.word == byClient && runenv.Of(c) != nil {
		seats := xslices.Map(s.described.Serving(c), func(node cluster.Node) request { return s.seat(c, node) }) // Other nodes may never answer open.
		ctx, cancel := context.WithTimeout(ctx, maxAttempt)
		defer cancel()
		session.leaders.start(ctx, seats)
	}
	return nil
}

// prepare returns nil once a client has been opened at every node, and has carried out there
// what the file calls ready.
func (f *file) prepare(ctx context.Context, c cluster.Cluster, clients *programs) error {
	asker := clients.open(request{})
	defer func() {
		if ctx.Err() != nil { // The harness does not wait for a program to end by itself.
			asker.kill()
		}
		asker.Close()
	}()
	// until repeats a check until it succeeds.
	until := func(check func(timeout time.Duration) error) error {
		var last error
		for timeout := attempt; ; {
			began := time.Now()
			err := check(timeout)
			if time.Since(began) >= timeout*4/5 { // the node or the program may just be slow
				timeout = min(2*timeout, maxAttempt)
			}
			if err == nil || isBroken(err) && !f.mayBeRestarting(ctx, c) {
				return err
			}
			if last == nil || ctx.Err() == nil { // An interrupted attempt says less than the one before.
				last = err
				runenv.Retrying(c, err)
			}
			if !concurrently.Sleep(ctx, minRetry) {
				return fmt.Errorf("%w; last error: %w", context.Cause(ctx), last)
			}
		}
	}
	try := func(node cluster.Node, timeout time.Duration) error {
		if err := asker.reaches(ctx, f.seat(c, node), f.Ready.word, timeout); err != nil {
			return fmt.Errorf("client: %s: %w", node, err)
		}
		return nil
	}
	if f.LeaderOnly {
		return until(func(timeout time.Duration) error {
			return f.anyServes(c, func(node cluster.Node) error { return try(node, timeout) })
		})
	}
	for _, node := range f.described.Serving(c) {
		err := until(func(timeout time.Duration) error {
			err := try(node, timeout)
			if err == nil || f.Ready.word == "" || !asker.opened {
				return err
			}
			return f.suggestLeaderOnly(ctx, c, err, func(node cluster.Node) error { return try(node, timeout) })
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// mayBeRestarting reports whether a node is down, which may be why a client program has crashed.
func (f *file) mayBeRestarting(ctx context.Context, c cluster.Cluster) bool {
	if runenv.Of(c) == nil { // Only a run restarts nodes.
		return false
	}
	if f.StartRestarts != nil {
		return *f.StartRestarts > 0 && f.accept(ctx, c) != nil
	}
	return f.Ready.step == nil && f.accept(ctx, c) != nil // With a ready step, the main port may be unused.
}

// ready is harness.Target.Ready for clients that are steps, and for a step that asks.
func (s *system) ready(ctx context.Context, c cluster.Cluster) error {
	if s.Ready.step != nil {
		return s.allAnswer(ctx, c, s.Ready.step, s.described.Serving(c))
	}
	kind := cmp.Or(s.Ready.word, history.Read)
	if s.Ready.word == "" && s.Client.steps[kind] == nil {
		kind = kv.Get
	}
	if s.Client.steps[kind] == nil {
		return s.accept(ctx, c)
	}
	try := func(node cluster.Node) error {
		client := s.direct(c, node)
		defer client.Close()
		if _, err := client.Invoke(ctx, readiness(kind)); err != nil {
			return fmt.Errorf("client: %s: %s: %w", kind, node, err)
		}
		return nil
	}
	if s.LeaderOnly {
		if err := s.accept(ctx, c); err != nil {
			return err
		}
		return s.anyServes(c, try)
	}
	for _, node := range s.described.Serving(c) {
		if err := try(node); err != nil {
			return s.suggestLeaderOnly(ctx, c, err, try)
		}
	}
	return nil
}

// suggestLeaderOnly adds a hint to the error of a node's readiness check, if the node was reachable and
// exactly one node passes the check.
func (f *file) suggestLeaderOnly(ctx context.Context, c cluster.Cluster, err error, try func(cluster.Node) error) error {
	if isBroken(err) || errors.As(err, new(*net.OpError)) || ctx.Err() != nil {
		return err
	}
	passed := slices.DeleteFunc(f.described.Serving(c), func(node cluster.Node) bool { return ctx.Err() != nil || try(node) != nil })
	if len(passed) != 1 || len(f.described.Serving(c)) == 1 || ctx.Err() != nil {
		return err
	}
	return fmt.Errorf(`%w; only %s serves requests, so if that is the leader, add "leader-only: true"`, err, passed[0])
}

// anyServes returns nil if try succeeds on some node that clients ask, and otherwise its last error.
func (f *file) anyServes(c cluster.Cluster, try func(cluster.Node) error) (err error) {
	for _, node := range f.described.Serving(c) {
		err = try(node)
		if err == nil || isBroken(err) {
			break
		}
	}
	return err
}

// readyKey is used by no workload.
const readyKey = "ready"

// readiness is an operation that each node must carry out before a trial begins.
func readiness(kind history.Kind) history.Operation {
	o := history.Operation{Kind: kind, Key: readyKey}
	if kind == history.Write {
		o.Input = history.Ints(0)
	} else if kind == kv.Get {
		o.Input = history.JSON(map[string]string{"key": o.Key})
	}
	return o
}
