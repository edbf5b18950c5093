package description

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
)

// Readiness says how to find out whether the serving nodes are ready. With the zero value, they are when they listen.
type Readiness struct {
	// Request, if not nil, sends a node a harmless request. Every node must answer it or, if only the leader serves, all must
	// listen and one must answer.
	Request func(context.Context, cluster.Cluster, cluster.Node) error
	// MayNotConnect means that Request can succeed without reaching the node, which must therefore also listen.
	MayNotConnect bool
	// IsFatal, if not nil, reports whether a request failed because the client is wrong, so that no other node would do better.
	IsFatal func(error) bool
	// MustStayOpen counts a node as listening only if it does not close a connection at once.
	MustStayOpen bool
	// Check, if not nil, replaces the checks above.
	Check func(context.Context, cluster.Cluster, []cluster.Node) error
	// Then, if not nil, must succeed too, after the others.
	Then func(context.Context, cluster.Cluster) error
	// Prepare, if not nil, is called once, when all of those have succeeded. The nodes are ready only after it.
	Prepare func(context.Context, cluster.Cluster) error
}

// forwarderDelay is how long a port forwarder may take to close a connection if nothing listens behind it.
const forwarderDelay = 50 * time.Millisecond

func (s System) addReadiness(target *harness.Target) {
	target.Ready = s.ready
	if s.mayLackPorts() {
		target.Ready = func(context.Context, cluster.Cluster) error { return nil }
	}
	if s.Readiness.Prepare != nil {
		target.Prepare = s.Readiness.Prepare
		caller.TraitsOf(target).PrepareChecksReadiness = true
	}
}

// mayLackPorts reports whether nothing is known to connect to the nodes.
func (s System) mayLackPorts() bool {
	if s.Load != (Load{}) || s.Readiness.Check != nil || s.Readiness.Request != nil || s.Target.Probe.Read != nil {
		return false
	}
	return !slices.ContainsFunc(s.Roles, func(r Role) bool {
		query := s.queryOf(r)
		return query != nil && query.AtMainPort
	})
}

// ready is harness.Target.Ready.
func (s System) ready(ctx context.Context, c cluster.Cluster) error {
	if err := s.checkNodes(ctx, c); err != nil || s.Readiness.Then == nil {
		return err
	}
	return s.Readiness.Then(ctx, c)
}

func (s System) checkNodes(ctx context.Context, c cluster.Cluster) error {
	if s.Readiness.Check != nil {
		return s.Readiness.Check(ctx, c, s.Serving(c))
	}
	if s.Readiness.Request == nil {
		return s.Listens(ctx, c)
	}
	if s.Target.LeaderOnly || s.Readiness.MayNotConnect {
		if err := s.Listens(ctx, c); err != nil {
			return err
		}
	}
	request := func(node cluster.Node) error { return s.Readiness.Request(ctx, c, node) }
	if s.Target.LeaderOnly {
		return s.AnyServes(c, request)
	}
	for _, node := range s.Serving(c) {
		if err := request(node); err != nil {
			return s.SuggestLeaderOnly(ctx, c, err, request)
		}
	}
	return nil
}

// Listens returns nil if every serving node accepts connections.
func (s System) Listens(ctx context.Context, c cluster.Cluster) error {
	for _, node := range s.Serving(c) {
		if err := s.connect(ctx, c, node); err != nil {
			return fmt.Errorf("%s: %w", node, err)
		}
	}
	return nil
}

func (s System) connect(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
	connection, err := c.Dial(ctx, c.Address(node))
	if err != nil {
		return err
	}
	defer func() { _ = connection.Close() }() // Nothing was sent.
	if !s.Readiness.MustStayOpen {
		return nil
	}
	_ = connection.SetReadDeadline(time.Now().Add(forwarderDelay)) // Read reports a broken connection.
	if _, err := connection.Read(make([]byte, 1)); err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
		return fmt.Errorf("the connection was closed at once: %w", err)
	}
	return nil
}

// AnyServes returns nil if a request succeeds at some serving node, and otherwise its last error.
func (s System) AnyServes(c cluster.Cluster, request func(cluster.Node) error) (err error) {
	for _, node := range s.Serving(c) {
		err = request(node)
		if err == nil || s.isFatal(err) {
			break
		}
	}
	return err
}

// SuggestLeaderOnly adds advice to the error of a request, if its node was reachable and exactly one of several nodes answers.
func (s System) SuggestLeaderOnly(ctx context.Context, c cluster.Cluster, err error, request func(cluster.Node) error) error {
	serving := s.Serving(c)
	unreachable := errors.As(err, new(*net.OpError))
	if len(serving) == 1 || unreachable || s.isFatal(err) {
		return err
	}
	answering := xslices.Filter(serving, func(node cluster.Node) bool { return ctx.Err() == nil && request(node) == nil })
	if len(answering) != 1 || ctx.Err() != nil {
		return err
	}
	return fmt.Errorf("%w; only %s serves requests so far; if the others never do because they are followers, %s",
		err, answering[0], s.Dialect.LeaderOnlyAdvice)
}

func (s System) isFatal(err error) bool {
	return s.Readiness.IsFatal != nil && s.Readiness.IsFatal(err)
}
