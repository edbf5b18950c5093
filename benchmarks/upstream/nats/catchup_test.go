package nats

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go/jetstream"
)

const stream = "events"

// TestDeposedLeaderCatchesUpSlowly shows that a former leader needs seconds to drop each of its uncommitted
// entries. When the first entry of a catch-up does not match its log, processAppendEntry removes only the
// last entry and cancels the catch-up. On an idle stream, the next attempt has to wait for a heartbeat,
// and each entry takes about 2 s.
func TestDeposedLeaderCatchesUpSlowly(t *testing.T) {
	t.Run("100 uncommitted entries", func(t *testing.T) {
		t.Parallel()
		const uncommitted = 100
		d := deposeLeader(t, uncommitted)
		d.start()
		waitUntil(t, timeout, "the former leader drops an entry", func() bool { return d.staleEntries() < uncommitted })
		start, first := time.Now(), d.staleEntries()
		time.Sleep(2 * time.Second) // a lower bound on the delay, which a slow machine only lengthens
		waitUntil(t, timeout, "the former leader drops another entry", func() bool { return d.staleEntries() < max(first, 1) })
		left := d.staleEntries()
		t.Logf("%d uncommitted entries are left %v after the first was dropped", left, time.Since(start).Round(time.Millisecond))
		if left < uncommitted/2 {
			t.Fatal("the bug did not show; has it been fixed?")
		}
	})
	t.Run("control", func(t *testing.T) {
		t.Parallel()
		d := deposeLeader(t, 0)
		d.start()
		waitUntil(t, timeout, "the former leader catches up", d.caughtUp)
	})
}

// BenchmarkDeposedLeaderCatchUp measures the time from the start of a former leader until it has caught up.
func BenchmarkDeposedLeaderCatchUp(b *testing.B) {
	for _, uncommitted := range []uint64{0, 10, 30} {
		b.Run(fmt.Sprint("uncommitted=", uncommitted), func(b *testing.B) {
			var total time.Duration
			for b.Loop() {
				d := deposeLeader(b, uncommitted)
				start := time.Now()
				d.start()
				waitUntil(b, 5*timeout, "the former leader catches up", d.caughtUp)
				total += time.Since(start)
				for _, m := range d.cluster {
					m.stop()
				}
			}
			b.ReportMetric(0, "ns/op") // hides the total, which includes the elections
			b.ReportMetric(total.Seconds()/float64(b.N), "s/catch-up")
		})
	}
}

// deposedLeader is a member whose successor has committed entries that it lacks.
type deposedLeader struct {
	*member
	cluster   []*member
	term      uint64 // in which it was the leader
	shared    uint64 // index of the last entry that all members have
	committed uint64 // the successor's commit index
}

// deposeLeader returns a stopped former leader whose log ends with the given number of uncommitted entries.
func deposeLeader(t testing.TB, uncommitted uint64) deposedLeader {
	t.Helper()
	cluster := startCluster(t)
	var js jetstream.JetStream
	waitUntil(t, timeout, "a metadata leader knows all servers", func() bool {
		for _, m := range cluster {
			if m.JetStreamIsLeader() && len(m.JetStreamClusterPeers()) == len(cluster) {
				js = connect(t, m.Server)
				return true
			}
		}
		return false
	})
	_, err := js.CreateStream(t.Context(), jetstream.StreamConfig{Name: stream, Replicas: len(cluster)})
	must(t, err)

	leader := waitForLeader(t, cluster)
	followers := slices.DeleteFunc(slices.Clone(cluster), func(m *member) bool { return m == leader })
	js = connect(t, leader.Server)
	_, err = js.Publish(t.Context(), stream, nil)
	must(t, err)
	var state server.RaftzGroup
	waitUntil(t, timeout, "all members have applied the leader's log", func() bool {
		state = leader.raft()
		return !slices.ContainsFunc(cluster, func(m *member) bool { return m.raft().Applied != state.PIndex })
	})

	for _, m := range followers {
		m.stop()
	}
	for i := range uncommitted {
		// Without the wait, the leader would batch many messages into one entry.
		must(t, js.Conn().Publish(stream, nil))
		waitUntil(t, timeout, "the leader appends the message", func() bool { return leader.raft().PIndex > state.PIndex+i })
	}
	leader.stop()

	for _, m := range followers {
		m.start()
	}
	successor := waitForLeader(t, followers)
	js = connect(t, successor.Server)
	// The former leader drops the entries past the end of its successor's log in one step, so make that log longer.
	for range uncommitted + 10 {
		_, err := js.Publish(t.Context(), stream, nil)
		must(t, err)
	}
	return deposedLeader{
		member: leader, cluster: cluster, term: state.Term, shared: state.PIndex, committed: successor.raft().Committed,
	}
}

// staleEntries returns the number of uncommitted entries from its own term that d still has. It waits until
// d has loaded its log.
func (d deposedLeader) staleEntries() uint64 {
	d.t.Helper()
	var state server.RaftzGroup
	waitUntil(d.t, timeout, "the former leader loads its log", func() bool {
		state = d.raft()
		return state.PIndex >= d.shared
	})
	if state.PTerm != d.term {
		return 0
	}
	return state.PIndex - d.shared
}

func (d deposedLeader) caughtUp() bool { return d.raft().Applied >= d.committed }

func waitForLeader(t testing.TB, members []*member) *member {
	t.Helper()
	var i int
	waitUntil(t, timeout, "the stream has a leader", func() bool {
		i = slices.IndexFunc(members, func(m *member) bool {
			// A new leader subscribes to the stream's subject shortly after its election.
			return m.JetStreamIsStreamLeader(server.DEFAULT_GLOBAL_ACCOUNT, stream) &&
				m.GlobalAccount().SubscriptionInterest(stream)
		})
		return i >= 0
	})
	return members[i]
}
