package harness

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/live"
)

const (
	// bootstrapLog is the file in the logs directory that receives the output of Target.Bootstrap.
	bootstrapLog = "prepare.log"
	// listenPoll is the pause between two tests for whether a node listens.
	listenPoll = 50 * time.Millisecond
)

// bootstrap calls Target.Bootstrap once every node listens.
func (r *run) bootstrap(ctx context.Context) error {
	waiting := live.To(r.Progress).Notice()
	defer waiting.Close()
	slow := time.AfterFunc(progressEvery, func() {
		waiting.Set(fmt.Sprintf("%s: still preparing the cluster; see %s", r.Target, filepath.Join(r.Dir, history.LogsDir, bootstrapLog)))
	})
	defer slow.Stop()
	log, err := os.Create(filepath.Join(r.files, history.LogsDir, bootstrapLog))
	if err != nil {
		return err
	}
	defer log.Close()
	fmt.Fprintln(log, "waiting for every node to listen")
	var nodes errgroup.Group
	for _, node := range r.cluster.Nodes() {
		nodes.Go(func() error { return r.awaitListening(ctx, node) })
	}
	if err := nodes.Wait(); err != nil {
		return err
	}
	err = r.guard.Do(ctx, "the target's Bootstrap", func(ctx context.Context) error { return r.Target.Bootstrap(ctx, r.cluster, log) })
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("%w; last error: %w", context.Cause(ctx), err)
	}
	return err
}

// awaitListening returns nil once the node listens on one of its ports.
func (r *run) awaitListening(ctx context.Context, node cluster.Node) error {
	addresses := []string{r.cluster.Address(node)}
	for _, port := range r.Target.Ports {
		addresses = append(addresses, r.cluster.PortAddress(node, port))
	}
	for !slices.ContainsFunc(addresses, func(address string) bool { return r.listens(ctx, address) }) {
		if !sleep(ctx, listenPoll) {
			return fmt.Errorf("%w; %s does not listen on any of its ports", context.Cause(ctx), node)
		}
	}
	return nil
}
