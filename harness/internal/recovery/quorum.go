package recovery

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/pacing"
)

// quorumHold is how long the remaining faults act on a healed quorum before its answers count. A
// node that is cut off needs a few timeouts before it can disrupt the others.
const quorumHold = 2 * time.Second

// AwaitQuorum waits until the quorum acknowledges an update and a read, and records a [history.Liveness] event.
func (w *Waiter) AwaitQuorum(ctx context.Context, quorum []cluster.Node) {
	healed := w.Load.Recorder.Now()
	logSizes := w.logSizes()
	w.Load.Focus.Expect(history.Never)
	event := history.Event{Type: history.Liveness, Nodes: quorum}
	missing, err := w.awaitProgress(ctx, quorum, healed)
	if err != nil {
		event.Reason = err.Error()
	} else if len(missing) > 0 {
		w.Fail()
		event.Detail = "no " + strings.Join(missing, " and no ") + " was acknowledged"
	}
	event.Took = w.Load.Recorder.Now() - healed
	event.Elections = w.countElections(logSizes)
	w.Load.Recorder.Event(event)
}

// awaitProgress returns the kinds of operations that the quorum did not acknowledge in time, or why
// the wait shows nothing.
func (w *Waiter) awaitProgress(ctx context.Context, quorum []cluster.Node, healed time.Duration) (missing []string, err error) {
	defer w.Load.Calibration.BackOff(0)
	timeout := w.Timeout()
	since := healed + min(quorumHold, timeout/2)
	for announced := false; ; {
		missing = w.unacknowledged(quorum, since)
		if len(missing) == 0 {
			return nil, nil
		}
		for _, node := range quorum {
			if w.Load.Members.State(node) != cluster.Running {
				return nil, fmt.Errorf("%s was not running", node)
			}
		}
		waited := w.Load.Recorder.Now() - healed
		if waited >= timeout {
			others := xslices.Filter(w.Load.Members.Nodes(), func(node cluster.Node) bool { return !slices.Contains(quorum, node) })
			if _, starting := w.Nodes.down(ctx, quorum, others); len(starting) > 0 {
				limit := w.Limits.Describe("Recovery", timeout)
				return nil, fmt.Errorf("%s had no open port within %s", strings.Join(starting, " "), limit)
			}
			return missing, nil
		}
		if !announced && waited > quorumHold+limits.Silence {
			announced = true
			w.Logf("waiting up to %v for the quorum %s to serve …", timeout.Round(time.Second), strings.Join(quorum, " "))
		}
		w.Load.Calibration.BackOff(waited)
		if !w.Load.Wait(ctx, pacing.Poll, 0) {
			if ctx.Err() != nil {
				return nil, errors.New("the trial stopped early")
			}
			return nil, errors.New("the workload had no more operations")
		}
	}
}

// unacknowledged returns the groups of requests that were issued, and that no node of the quorum has served since the
// given time. If the workload has neither reads nor updates, any answer counts.
func (w *Waiter) unacknowledged(quorum []cluster.Node, since time.Duration) (missing []string) {
	for _, group := range []service.Group{service.Updates, service.Reads, service.Any} {
		needed := w.Ledger.Status(service.Scope{Group: group}, 0).Issued
		if group == service.Any {
			needed = len(missing) == 0
		}
		serves := func(node cluster.Node) bool { return w.Ledger.Served(service.Scope{Node: node, Group: group}, since) }
		if needed && !slices.ContainsFunc(quorum, serves) {
			missing = append(missing, string(group))
		}
	}
	return missing
}

// logSizes returns the sizes of the members' logs by path, if they show elections.
func (w *Waiter) logSizes() map[string]int64 {
	if w.Elected == nil {
		return nil
	}
	sizes := map[string]int64{}
	for _, node := range w.Load.Members.Nodes() {
		for _, name := range []string{"stderr.log", "stdout.log"} {
			path := filepath.Join(string(w.Logs), node, name)
			if info, err := os.Stat(path); err == nil {
				sizes[path] = info.Size()
			}
		}
	}
	return sizes
}

// countElections counts the lines after the given offsets that match Target.Elected. The result is a
// lower bound, because a log may have been trimmed or be unreadable.
func (w *Waiter) countElections(offsets map[string]int64) (count int) {
	const maxBytes = 64 << 20 // of one log
	for path, offset := range offsets {
		file, err := os.Open(path)
		if err != nil {
			continue
		}
		lines := bufio.NewReader(io.NewSectionReader(file, offset, maxBytes))
		for line, _, err := lines.ReadLine(); err == nil; line, _, err = lines.ReadLine() {
			if w.Elected.Match(line) {
				count++
			}
		}
		_ = file.Close() // it was only read
	}
	return count
}
