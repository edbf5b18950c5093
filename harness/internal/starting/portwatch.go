package starting

import (
	"context"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

// maxPortReports limits the progress lines of a portWatch.
const maxPortReports = 5

// A portInspector is a cluster that can see on which ports its nodes listen.
type portInspector interface {
	// PortProblem describes a node that does not listen where it is expected, or returns "".
	PortProblem(context.Context) string
}

// A portWatch reports nodes that listen on an unexpected port while a cluster starts.
type portWatch struct {
	end     func()
	problem string
}

// watchPorts calls report whenever the problem changes, until ctx ends or the watch is stopped.
// It returns nil if the cluster cannot see its ports.
func watchPorts(ctx context.Context, c cluster.Cluster, report func(problem string)) *portWatch {
	inspector, ok := cluster.As[portInspector](c)
	if !ok {
		return nil
	}
	w := &portWatch{}
	w.end = concurrently.Start(ctx, func(ctx context.Context) {
		// Each look starts a process in a container, so the pauses grow.
		for began, reports := time.Now(), 0; concurrently.Sleep(ctx, max(limits.Silence, time.Since(began)/4)); {
			problem := inspector.PortProblem(ctx)
			if ctx.Err() != nil {
				return
			}
			if problem != "" && problem != w.problem && reports < maxPortReports {
				reports++
				report(problem)
			}
			w.problem = problem
		}
	})
	return w
}

// stop ends the watch, which may be nil, and returns the last problem that it saw.
func (w *portWatch) stop() string {
	if w == nil {
		return ""
	}
	w.end()
	return w.problem
}
