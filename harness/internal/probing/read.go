package probing

import (
	"context"
	"crypto/sha256"
	"fmt"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
)

// maxProbeText is the length in bytes above which a hash or a group's name is hashed.
const maxProbeText = 100

// A ReadFunc returns the state of a node.
type ReadFunc = func(context.Context, cluster.Node) (history.NodeState, error)

// Guarded wraps a target's probe so that each of the nodes gets one call at a time, within the timeout,
// and the result can be stored. Leader queries use the probe too, so the Sampler cannot ensure that.
func Guarded(g *guard.Guard, nodes []cluster.Node, timeout time.Duration, read ReadFunc) ReadFunc {
	calling := map[cluster.Node]chan struct{}{} // holds a value during a call
	for _, node := range nodes {
		calling[node] = make(chan struct{}, 1)
	}
	return func(ctx context.Context, node cluster.Node) (history.NodeState, error) {
		ctx, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		select {
		case calling[node] <- struct{}{}:
			defer func() { <-calling[node] }()
		case <-ctx.Done():
			return history.NodeState{}, ctx.Err()
		}
		state, err := guard.Call(ctx, g, "the target's Probe", func(ctx context.Context) (history.NodeState, error) {
			return read(ctx, node)
		})
		state.Hash = storable(state.Hash)
		state.Group = storable(state.Group)
		return state, err
	}
}

// storable replaces text that is long or not valid UTF-8 with its hash.
func storable(text string) string {
	if clip := history.CommandText(text); len(text) <= maxProbeText && clip == text {
		return text
	}
	return fmt.Sprintf("sha256:%.16x", sha256.Sum256([]byte(text)))
}

// Notify returns an Injector that reports restarts to the Sampler.
func (s *Sampler) Notify(inner cluster.Injector) cluster.Injector { return restartNotifier{inner, s} }

type restartNotifier struct {
	cluster.Injector
	sampler *Sampler
}

func (n restartNotifier) Start(ctx context.Context, node cluster.Node) error {
	n.sampler.Restarting(node)
	defer n.sampler.Started(node)
	return n.Injector.Start(ctx, node)
}

// Signal may end a process that the node's own supervisor then restarts.
func (n restartNotifier) Signal(ctx context.Context, node cluster.Node, process string, signal syscall.Signal) error {
	n.sampler.Restarting(node)
	defer n.sampler.Restarting(node)
	return n.Injector.Signal(ctx, node, process, signal)
}
