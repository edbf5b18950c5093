package consensus

import (
	"context"
	"errors"
	"time"

	hraft "github.com/hashicorp/raft"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

// transferPoll is the pause between two checks whether a leader has handed over.
const transferPoll = 5 * time.Millisecond

// Transfer hands the leadership to the successor, and returns nil once this member no longer leads.
//
// It watches the member's state instead of the library's future, which is never answered if the member
// shuts down while the request is queued.
//
// A transfer that has timed out is not repeated in the same term. The library may still have the first one queued for that
// successor, and a second then blocks a goroutine for ever, which a simulation reports as a deadlock.
func (m *Member) Transfer(ctx context.Context, successor cluster.Node) error {
	term := m.CurrentTerm()
	if stalled, _ := m.stalled.Load(successor); stalled == term {
		return errors.New("an earlier transfer to this successor has timed out")
	}
	m.LeadershipTransferToServer(hraft.ServerID(successor), hraft.ServerAddress(successor))
	// The library allows one election timeout for the successor to catch up, and another for its election.
	ctx, cancel := context.WithTimeout(ctx, 2*m.ReloadableConfig().ElectionTimeout)
	defer cancel()
	for leads(m.Raft, term) {
		if !concurrently.Sleep(ctx, transferPoll) {
			m.stalled.Store(successor, term)
			return errors.New("the leadership transfer timed out")
		}
	}
	return nil
}

// TakeSnapshot saves a snapshot and compacts the log. It gives up when ctx ends, because a member whose disk
// has failed answers only when it is shut down.
func (m *Member) TakeSnapshot(ctx context.Context) error {
	result := make(chan error, 1)
	go func() { result <- m.Snapshot().Error() }()
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}
