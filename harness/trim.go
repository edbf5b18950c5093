package harness

import (
	"context"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/logs"
)

// trimEvery is how often the length of logs is looked at. A node writes some hundred MB meanwhile, at most.
const trimEvery = 200 * time.Millisecond

// trimLogs keeps nodes that write without end from filling the disk, until stop is called. Nodes may write to
// their logs themselves, so nobody else could. In virtual time, the world does it.
func (r *run) trimLogs() (stop func()) {
	if _, virtual := r.World.(cluster.Virtual); virtual {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.Background())
	var trimming sync.WaitGroup
	trimming.Go(func() {
		root, told := filepath.Join(r.files, history.LogsDir), map[string]bool{}
		again := time.NewTicker(trimEvery)
		defer again.Stop()
		for {
			select {
			case <-again.C:
			case <-ctx.Done():
				return
			}
			all, _ := fs.Glob(os.DirFS(root), "*/*.log") // an error is of the pattern
			for _, log := range all {
				trimmed, err := logs.Trim(filepath.Join(root, log), path.Dir(log))
				switch {
				case told[log] || !trimmed && err == nil:
					continue
				case err != nil:
					r.tell("cannot trim %s, so it may grow without limit: %v", log, err)
				default:
					r.tell("%s exceeds %d MiB; keeping only its beginning and its latest lines", log, logs.Limit>>20)
				}
				told[log] = true
			}
		}
	})
	return func() {
		cancel()
		trimming.Wait()
	}
}
