package hunting

import (
	"bufio"
	"context"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/worker"
)

// relayProgress copies the progress lines of the call's workers to out, until stopProgress is called. Simulated
// trials have none: they do not wait in real time, and writing a file could change their histories.
func (c *checkCall) relayProgress(out io.Writer) error {
	if worker.IsVirtual(c.trial.World) || c.options.Progress == nil && !testing.Verbose() {
		return nil
	}
	c.progressFile = filepath.Join(c.t.TempDir(), "progress")
	file, err := os.Create(c.progressFile)
	if err != nil {
		return err
	}
	c.stopProgress = concurrently.Start(context.Background(), func(ctx context.Context) {
		defer file.Close()
		lines, poll := bufio.NewReader(file), time.NewTicker(50*time.Millisecond)
		defer poll.Stop()
		var line []byte
		for ended := false; ; {
			more, err := lines.ReadBytes('\n')
			line = append(line, more...)
			switch {
			case err == nil:
				_, _ = out.Write(line) // progress is not worth failing for
				line = line[:0]
			case ended:
				return
			default:
				<-poll.C
				ended = ctx.Err() != nil
			}
		}
	})
	return nil
}

// workerProgress returns the other end of relayProgress, or nil. It stays open until the worker exits.
func (c *checkCall) workerProgress() io.Writer {
	file, err := os.OpenFile(c.progressFile, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return nil
	}
	return file
}

// slowSimulation is the real time after which a single simulated trial gets advice.
const slowSimulation = time.Minute

// adviseIfSlow says what to do about a simulated trial that has not ended after slowSimulation.
func (s *search) adviseIfSlow() (stop func()) {
	return concurrently.Start(context.Background(), func(ctx context.Context) {
		if s.workers.Virtual && concurrently.Sleep(ctx, slowSimulation) {
			oneline.Fprintf(s.urgent, "%s: still simulating; a server that polls or computes a lot is faster in real time: set World to process.World(), from harness/cluster/process\n",
				s.config.Trial.Target)
		}
	})
}
