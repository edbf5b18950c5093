package starting

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/internal/membership"
	"github.com/rashomon-io/rashomon/internal/node/aging"
)

// resumeTimeout limits the wait for an old cluster to become ready. Its readiness check may need the absent node.
const resumeTimeout = 15 * time.Second

// Resume is like Start, for a cluster with old disks, which has been bootstrapped and prepared already. As after a kill
// of all nodes, one that fails to start is a violation. The absent node stays down until the faults begin.
func (s *Starter) Resume(ctx context.Context, disks string) error {
	old, ok := cluster.As[aging.Cluster](s.Members)
	if !ok {
		return aging.ErrUnsupported
	}
	if err := old.LoadDisks(disks); err != nil {
		return fmt.Errorf("load the aged disks: %w", err)
	}
	began, nodes := time.Now(), s.Members.Nodes()
	present := membership.Only(s.Members, nodes[:len(nodes)-len(aging.Absent(nodes))])
	if err := errors.Join(s.Watch.Begin(), s.startNodes(ctx, present.Nodes())); err != nil {
		return err
	}
	if last := s.Stages[len(s.Stages)-1]; last.Ready != nil {
		ready := last.Ready
		last.Ready = func(ctx context.Context, _ cluster.Cluster) error { return ready(ctx, present) }
		starting, cancel := context.WithTimeout(ctx, resumeTimeout)
		defer cancel()
		_ = s.pollReady(starting, last) // the warm-up shows whether the cluster serves
	}
	s.Took = time.Since(began)
	return s.Fits(ctx)
}
