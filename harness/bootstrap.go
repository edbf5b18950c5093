package harness

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/trial/listening"
	"golang.org/x/sync/errgroup"
)

const (
	// bootstrapLog is the file in the logs directory that receives the output of Target.Bootstrap.
	bootstrapLog = "prepare.log"
	// listenPoll is the pause between two tests for whether a node listens.
	listenPoll = 50 * time.Millisecond
)

// bootstrap calls Target.Bootstrap once every node listens.
func (s *starter) bootstrap(ctx context.Context) error {
	waiting := live.To(s.trial.Progress).Notice()
	defer waiting.Close()
	slow := time.AfterFunc(progressEvery, func() {
		waiting.Set(fmt.Sprintf("%s: still preparing the cluster; see %s", s.trial.Target, filepath.Join(s.trial.Dir, history.LogsDir, bootstrapLog)))
	})
	defer slow.Stop()
	log, err := os.Create(filepath.Join(s.files, history.LogsDir, bootstrapLog))
	if err != nil {
		return err
	}
	defer log.Close()
	fmt.Fprintln(log, "waiting for every node to listen")
	var nodes errgroup.Group
	for _, node := range s.members.Nodes() {
		nodes.Go(func() error { return awaitListening(ctx, s.members, node, s.trial.Target.Ports) })
	}
	if err := nodes.Wait(); err != nil {
		return err
	}
	err = s.guard.Do(ctx, "the target's Bootstrap", func(ctx context.Context) error { return s.trial.Target.Bootstrap(ctx, s.members, log) })
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("%w; last error: %w", context.Cause(ctx), err)
	}
	return err
}

// awaitListening returns nil once the node listens on one of its ports.
func awaitListening(ctx context.Context, c cluster.Cluster, node cluster.Node, ports []string) error {
	for !listening.OnAny(ctx, c, node, ports) {
		if !concurrently.Sleep(ctx, listenPoll) {
			return fmt.Errorf("%w; %s does not listen on any of its ports", context.Cause(ctx), node)
		}
	}
	return nil
}
