package starting

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/trial/listening"
)

// bootstrapLog is the file in the logs directory that receives the output of Bootstrap.
const bootstrapLog = "prepare.log"

// bootstrap calls Bootstrap once every node listens.
func (s *Starter) bootstrap(ctx context.Context) error {
	waiting := live.To(s.Progress).Notice()
	defer waiting.Close()
	slow := time.AfterFunc(limits.Silence, func() {
		waiting.Set(fmt.Sprintf("%s: still preparing the cluster; see %s", s.Name, filepath.Join(s.Dir, history.LogsDir, bootstrapLog)))
	})
	defer slow.Stop()
	log, err := os.Create(filepath.Join(s.Files, history.LogsDir, bootstrapLog))
	if err != nil {
		return err
	}
	defer log.Close()
	fmt.Fprintln(log, "waiting for every node to listen")
	var nodes errgroup.Group
	for _, node := range s.Members.Nodes() {
		nodes.Go(func() error { return listening.Await(ctx, s.Members, node, s.Ports) })
	}
	if err := nodes.Wait(); err != nil {
		return err
	}
	err = s.Guard.Do(ctx, "the target's Bootstrap", func(ctx context.Context) error { return s.Bootstrap(ctx, s.Members, log) })
	if err != nil && ctx.Err() != nil {
		return fmt.Errorf("%w; last error: %w", context.Cause(ctx), err)
	}
	return err
}
