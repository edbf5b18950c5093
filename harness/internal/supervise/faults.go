package supervise

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// hold keeps others from changing a supervised node until release is called.
func (s *Cluster) hold(node cluster.Node) (release func()) {
	if !s.HasPolicy(node) {
		return func() {}
	}
	acting := s.unit(node).acting
	acting <- struct{}{}
	return func() { <-acting }
}

// want holds the node, and notes the state that the trial wants it in.
func (s *Cluster) want(node cluster.Node, state cluster.State) (release func()) {
	release = s.hold(node)
	s.update(node, func(u *unit) { u.wanted = state })
	return release
}

// isBetweenRuns reports whether the node has exited, and is expected to run again.
func (s *Cluster) isBetweenRuns(node cluster.Node) bool {
	return s.HasPolicy(node) && s.Cluster.State(node) == cluster.Exited && !s.unit(node).abandoned
}

// State implements cluster.Cluster.
func (s *Cluster) State(node cluster.Node) cluster.State {
	state, u := s.Cluster.State(node), s.unit(node)
	if state == cluster.Exited && u.policy.Limit > 0 && !u.abandoned {
		return u.wanted
	}
	return state
}

// Start implements cluster.Injector.
func (s *Cluster) Start(ctx context.Context, node cluster.Node) error {
	defer s.want(node, cluster.Running)()
	s.update(node, func(u *unit) {
		if !u.loop.continues() {
			u.loop.Exits = 0
		}
		u.abandoned, u.restarts, u.loop.Started = false, 0, time.Now()
	})
	err := s.Cluster.Start(ctx, node)
	if err != nil {
		s.Abandon(node)
	}
	return err
}

// Kill implements cluster.Injector.
func (s *Cluster) Kill(ctx context.Context, node cluster.Node) error {
	defer s.want(node, cluster.Down)()
	return s.Cluster.Kill(ctx, node)
}

// Stop implements cluster.Stopper. The node's grace period replaces the timeout, and it can be killed meanwhile.
func (s *Cluster) Stop(ctx context.Context, node cluster.Node, timeout time.Duration) (status string, err error) {
	stopper, ok := cluster.As[cluster.Stopper](s.Cluster)
	if !ok {
		return "", fmt.Errorf("the world cannot stop a node gracefully: %w", errors.ErrUnsupported)
	}
	s.want(node, cluster.Down)()
	status, err = stopper.Stop(ctx, node, cmp.Or(s.unit(node).grace, timeout))
	if s.isBetweenRuns(node) {
		status = cmp.Or(status, s.unit(node).loop.Status)
	}
	return status, err
}

// Pause implements cluster.Injector.
func (s *Cluster) Pause(ctx context.Context, node cluster.Node) error {
	if s.unit(node).wanted != cluster.Down {
		defer s.want(node, cluster.Paused)()
	}
	return s.unlessBetweenRuns(node, s.Cluster.Pause(ctx, node))
}

// Resume implements cluster.Injector.
func (s *Cluster) Resume(ctx context.Context, node cluster.Node) error {
	if s.unit(node).wanted != cluster.Down {
		defer s.want(node, cluster.Running)()
		s.startIfDue(node)
	}
	return s.unlessBetweenRuns(node, s.Cluster.Resume(ctx, node))
}

// Signal implements cluster.Injector. If a node exits because one of its processes was killed, it stays down.
func (s *Cluster) Signal(ctx context.Context, node cluster.Node, process string, signal syscall.Signal) error {
	if signal == syscall.SIGKILL {
		defer s.want(node, cluster.Down)()
	}
	return s.unlessBetweenRuns(node, s.Cluster.Signal(ctx, node, process, signal))
}

// unlessBetweenRuns drops the error of an action that has found no process.
func (s *Cluster) unlessBetweenRuns(node cluster.Node, err error) error {
	if err != nil && s.isBetweenRuns(node) {
		return nil
	}
	return err
}

// HarmDisk implements cluster.Injector.
func (s *Cluster) HarmDisk(ctx context.Context, node cluster.Node, harm cluster.Harm) error {
	s.update(node, func(u *unit) {
		switch kind, _ := harm.Files(); kind {
		case cluster.ReadErrors, cluster.WriteErrors, cluster.SyncErrors, cluster.Full:
			u.harmed = true
		case cluster.Unharmed, cluster.SlowSyncs:
			u.harmed = false
		case cluster.Flipped, cluster.Truncated, cluster.RolledBack:
			u.damaged = true
		}
	})
	return s.Cluster.HarmDisk(ctx, node, harm)
}
