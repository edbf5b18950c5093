package harness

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
	"github.com/rashomon-io/rashomon/internal/pacing"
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
func (r *run) liveness(ctx context.Context) *Liveness {
	return &Liveness{
		Claim:    r.Target.Claim.Available,
		Possible: func() error { return r.livenessPossible(ctx) },
		Await:    func(quorum []cluster.Node) { r.awaitQuorum(ctx, quorum) },
	}
}

func (r *run) livenessPossible(ctx context.Context) error {
	changing := r.members.Changing()
	switch {
	case r.Target.Claim.Available == "":
		return fmt.Errorf("%s does not claim to be available with a majority (Claim.Available)", r.Target)
	case len(r.Target.Roles) > 0:
		return fmt.Errorf("the nodes of %s have roles, so a majority of them may not be a quorum", r.Target.Name)
	case ctx.Err() != nil:
		return errors.New("the trial stopped early")
	case changing:
		return errors.New("a membership change had not finished")
	}
	return nil
}

// awaitQuorum implements Liveness.Await.
func (r *run) awaitQuorum(ctx context.Context, quorum []cluster.Node) {
	healed, logSizes := r.recorder.Now(), r.logSizes()
	event := history.Event{Type: history.Liveness, Nodes: quorum}
	missing, err := r.awaitProgress(ctx, quorum, healed)
	if err != nil {
		event.Reason = err.Error()
	} else if len(missing) > 0 {
		event.Detail = "no " + strings.Join(missing, " and no ") + " was acknowledged"
	}
	event.Took, event.Elections = r.recorder.Now()-healed, r.countElections(logSizes)
	r.recorder.Event(event)
}

// awaitProgress returns the kinds of operations that the quorum did not acknowledge in time, or why
// the wait shows nothing.
func (r *run) awaitProgress(ctx context.Context, quorum []cluster.Node, healed time.Duration) (missing []string, err error) {
	defer r.load.calibration.BackOff(0)
	timeout := r.recoveryTimeout()
	since := healed + min(quorumHold, timeout/2)
	for announced := false; ; {
		if missing = r.unacknowledged(quorum, since); len(missing) == 0 {
			return nil, nil
		}
		for _, node := range quorum {
			if r.cluster.State(node) != cluster.Running {
				return nil, fmt.Errorf("%s was not running", node)
			}
		}
		waited := r.recorder.Now() - healed
		if waited >= timeout {
			if starting := r.stillStarting(ctx, quorum); len(starting) > 0 {
				return nil, fmt.Errorf("%s had no open port within %s", strings.Join(starting, " "), r.describeTimeout("Recovery", timeout))
			}
			return missing, nil
		}
		if !announced && waited > quorumHold+progressEvery {
			announced = true
			r.tell("waiting up to %v for the quorum %s to serve …", timeout.Round(time.Second), strings.Join(quorum, " "))
		}
		r.load.calibration.BackOff(waited)
		if !r.load.wait(ctx, pacing.Poll, 0) {
			if ctx.Err() != nil {
				return nil, errors.New("the trial stopped early")
			}
			return nil, errors.New("the workload had no more operations")
		}
	}
}

// unacknowledged returns which of "update" and "read" the workload has issued, but no node of the quorum
// has acknowledged if it was invoked after since. For other workloads, any answer counts.
func (r *run) unacknowledged(quorum []cluster.Node, since time.Duration) (missing []string) {
	state := func(of func(*services) *service) (issued, acknowledged bool) {
		for _, seat := range r.load.seats {
			s := of(&seat.lately)
			issued = issued || s.askedSince(0)
			acknowledged = acknowledged || s.answeredSince(since) && slices.Contains(quorum, s.node.Load())
		}
		return issued, acknowledged
	}
	if issued, acknowledged := state(func(s *services) *service { return &s.updates }); issued && !acknowledged {
		missing = append(missing, "update")
	}
	if issued, acknowledged := state(func(s *services) *service { return &s.reads }); issued && !acknowledged {
		missing = append(missing, "read")
	}
	if _, answered := state(func(s *services) *service { return &s.all }); !answered && len(missing) == 0 {
		missing = append(missing, "operation")
	}
	return missing
}

// logSizes returns the sizes of the members' logs by path, if they show elections.
func (r *run) logSizes() map[string]int64 {
	if r.Target.Elected == nil {
		return nil
	}
	sizes := map[string]int64{}
	for _, node := range r.cluster.Nodes() {
		for _, name := range []string{"stderr.log", "stdout.log"} {
			path := filepath.Join(r.files, history.LogsDir, node, name)
			if info, err := os.Stat(path); err == nil {
				sizes[path] = info.Size()
			}
		}
	}
	return sizes
}

// countElections counts the lines after the given offsets that match Target.Elected. The result is a
// lower bound, because a log may have been trimmed or be unreadable.
func (r *run) countElections(offsets map[string]int64) (count int) {
	const maxBytes = 64 << 20 // of one log
	for path, offset := range offsets {
		file, err := os.Open(path)
		if err != nil {
			continue
		}
		lines := bufio.NewReader(io.NewSectionReader(file, offset, maxBytes))
		for line, _, err := lines.ReadLine(); err == nil; line, _, err = lines.ReadLine() {
			if r.Target.Elected.Match(line) {
				count++
			}
		}
		_ = file.Close() // it was only read
	}
	return count
}
