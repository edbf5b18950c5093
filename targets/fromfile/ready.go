package fromfile

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/describe/description"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
)

// describeReadiness translates the ready key, or else finds a request among those of the client.
func (s *system) describeReadiness() (r description.Readiness) {
	if s.Ready.step != nil {
		r.Check = func(ctx context.Context, c cluster.Cluster, nodes []cluster.Node) error {
			return s.allAnswer(ctx, c, s.Ready.step, nodes)
		}
	}
	switch {
	case s.Client.program != nil:
		r.Then, r.Prepare = s.recheckPrograms, s.startPrograms
	case s.Database != nil:
		r.Check, r.Prepare = s.answers, s.makeTables
	default:
		r.Request = s.readyRequest()
	}
	return r
}

// readyRequest returns the request for a client that consists of steps, or nil if it has no suitable one.
func (s *system) readyRequest() func(context.Context, cluster.Cluster, cluster.Node) error {
	kind := cmp.Or(s.Ready.word, history.Read)
	if s.Ready.word == "" && s.Client.steps[kind] == nil {
		kind = kv.Get
	}
	if s.Client.steps[kind] == nil {
		return nil
	}
	return func(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
		client := s.direct(c, node)
		defer client.Close()
		if _, err := client.Invoke(ctx, readiness(c, kind)); err != nil {
			return fmt.Errorf("client: %s: %s: %w", kind, node, err)
		}
		return nil
	}
}

// recheckPrograms repeats a client program's own check. That first runs in startPrograms, where a program that is broken ends
// the trial at once. After that, the harness asks again only if a node has restarted, which calls for the whole check.
func (s *system) recheckPrograms(ctx context.Context, c cluster.Cluster) error {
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
		if err := asker.reaches(ctx, f.seat(c, node), readiness(c, f.Ready.word), timeout); err != nil {
			return fmt.Errorf("client: %s: %w", node, err)
		}
		return nil
	}
	if f.LeaderOnly {
		return until(func(timeout time.Duration) error {
			return f.described.AnyServes(c, func(node cluster.Node) error { return try(node, timeout) })
		})
	}
	for _, node := range f.described.Serving(c) {
		err := until(func(timeout time.Duration) error {
			err := try(node, timeout)
			if err == nil || f.Ready.word == "" || !asker.opened {
				return err
			}
			return f.described.SuggestLeaderOnly(ctx, c, err, func(node cluster.Node) error { return try(node, timeout) })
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
		return *f.StartRestarts > 0 && f.described.Listens(ctx, c) != nil
	}
	return f.Ready.step == nil && f.described.Listens(ctx, c) != nil // With a ready step, the main port may be unused.
}

// readyKey is used by no workload.
const readyKey = "ready"

// readiness is an operation that each node must carry out before a trial begins.
func readiness(c cluster.Cluster, kind history.Kind) history.Operation {
	o := history.Operation{Kind: kind, Key: runenv.Key(c, readyKey)}
	if kind == history.Write {
		o.Input = history.Ints(0)
	} else if kind == kv.Get {
		o.Input = history.JSON(map[string]string{"key": o.Key})
	}
	return o
}
