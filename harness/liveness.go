package harness

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/trial/pacing"
)

// quorumHold is how long the remaining faults act on a healed quorum before its answers count. A
// node that is cut off needs a few timeouts before it can disrupt the others.
const quorumHold = 2 * time.Second

// Liveness is the trial's part of a liveness check. At the end of the faults phase, a [Nemesis] heals
// a majority of the members, leaves the other faults in place, and calls Await.
type Liveness struct {
	// Claim says which faults may stay in place.
	Claim history.Availability
	// Possible returns why the check does not apply at the moment, or nil.
	Possible func() error
	// Await waits, within the recovery timeout, until the quorum acknowledges an update and a read,
	// and records a [history.Liveness] event. It may be called after the context of Play has ended.
	Await func(quorum []cluster.Node)
}

// liveness returns the check for a stage. It gives up when ctx ends.
func (a availability) liveness(ctx context.Context) *Liveness {
	return &Liveness{
		Claim:    a.trial.policy().Available(),
		Possible: func() error { return a.livenessPossible(ctx) },
		Await:    func(quorum []cluster.Node) { a.awaitQuorum(ctx, quorum) },
	}
}

func (a availability) livenessPossible(ctx context.Context) error {
	changing := a.load.Members.Changing()
	switch {
	case a.trial.policy().Available() == "":
		return fmt.Errorf("%s does not claim to be available with a majority (Claim.Available)", a.trial.Target)
	case !a.trial.hasClients():
		return errors.New("it needs a client, and the trial has only drivers")
	case ctx.Err() != nil:
		return errors.New("the trial stopped early")
	case changing:
		return errors.New("a membership change had not finished")
	}
	return nil
}

// awaitQuorum implements Liveness.Await.
func (a availability) awaitQuorum(ctx context.Context, quorum []cluster.Node) {
	healed, logSizes := a.load.Recorder.Now(), a.logSizes()
	a.load.Focus.Expect(history.Never)
	event := history.Event{Type: history.Liveness, Nodes: quorum}
	missing, err := a.awaitProgress(ctx, quorum, healed)
	if err != nil {
		event.Reason = err.Error()
	} else if len(missing) > 0 {
		a.unserved.Store(true)
		event.Detail = "no " + strings.Join(missing, " and no ") + " was acknowledged"
	}
	event.Took, event.Elections = a.load.Recorder.Now()-healed, a.countElections(logSizes)
	a.load.Recorder.Event(event)
}

// awaitProgress returns the kinds of operations that the quorum did not acknowledge in time, or why
// the wait shows nothing.
func (a availability) awaitProgress(ctx context.Context, quorum []cluster.Node, healed time.Duration) (missing []string, err error) {
	defer a.load.Calibration.BackOff(0)
	timeout := a.timeout()
	since := healed + min(quorumHold, timeout/2)
	for announced := false; ; {
		missing = a.load.Unacknowledged(quorum, since)
		if len(missing) == 0 {
			return nil, nil
		}
		for _, node := range quorum {
			if a.load.Members.State(node) != cluster.Running {
				return nil, fmt.Errorf("%s was not running", node)
			}
		}
		waited := a.load.Recorder.Now() - healed
		if waited >= timeout {
			if starting := a.stillStarting(ctx, quorum); len(starting) > 0 {
				return nil, fmt.Errorf("%s had no open port within %s", strings.Join(starting, " "), a.trial.describeTimeout("Recovery", timeout))
			}
			return missing, nil
		}
		if !announced && waited > quorumHold+progressEvery {
			announced = true
			a.trial.tell("waiting up to %v for the quorum %s to serve …", timeout.Round(time.Second), strings.Join(quorum, " "))
		}
		a.load.Calibration.BackOff(waited)
		if !a.load.Wait(ctx, pacing.Poll, 0) {
			if ctx.Err() != nil {
				return nil, errors.New("the trial stopped early")
			}
			return nil, errors.New("the workload had no more operations")
		}
	}
}

// logSizes returns the sizes of the members' logs by path, if they show elections.
func (a availability) logSizes() map[string]int64 {
	if a.trial.Target.Elected == nil {
		return nil
	}
	sizes := map[string]int64{}
	for _, node := range a.load.Members.Nodes() {
		for _, name := range []string{"stderr.log", "stdout.log"} {
			path := filepath.Join(string(a.logs), node, name)
			if info, err := os.Stat(path); err == nil {
				sizes[path] = info.Size()
			}
		}
	}
	return sizes
}

// countElections counts the lines after the given offsets that match Target.Elected. The result is a
// lower bound, because a log may have been trimmed or be unreadable.
func (a availability) countElections(offsets map[string]int64) (count int) {
	const maxBytes = 64 << 20 // of one log
	for path, offset := range offsets {
		file, err := os.Open(path)
		if err != nil {
			continue
		}
		lines := bufio.NewReader(io.NewSectionReader(file, offset, maxBytes))
		for line, _, err := lines.ReadLine(); err == nil; line, _, err = lines.ReadLine() {
			if a.trial.Target.Elected.Match(line) {
				count++
			}
		}
		_ = file.Close() // it was only read
	}
	return count
}
