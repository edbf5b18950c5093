//go:build unix

package etcd

import (
	"context"
	"slices"
	"syscall"
	"testing"
	"time"
)

// pause is longer than an election with the default timeouts, which takes 1 to 2 s.
const pause = 4 * time.Second

// BenchmarkResumedLeaderRevokesRenewedLease reports how often a leader that resumes after a pause revokes a
// lease that its successor has just renewed. Each iteration pauses the current leader once.
//
// The resumed member finds the lease expired by its own clock. The guard in EtcdServer.ensureLeadership
// (https://github.com/etcd-io/etcd/issues/15247) skips its check if the member has ticked recently, and the
// overdue tick fires as soon as the process resumes. The member then forwards the revocation to its successor.
// In the control, the lease outlasts the pause.
func BenchmarkResumedLeaderRevokesRenewedLease(b *testing.B) {
	for _, c := range []struct {
		name    string
		ttl     time.Duration
		wantBug bool
	}{
		{name: "pause exceeds the TTL", ttl: 3 * time.Second, wantBug: true},
		{name: "control", ttl: time.Hour},
	} {
		b.Run(c.name, func(b *testing.B) {
			members := startCluster(b)
			revoked := 0
			for b.Loop() {
				if revokedAfterPause(b, members, c.ttl) {
					revoked++
				}
			}
			b.ReportMetric(0, "ns/op") // hides the time, which the pause determines
			b.ReportMetric(float64(revoked)/float64(b.N), "revoked/pause")
			switch {
			case c.wantBug && revoked == 0:
				b.Logf("the bug did not show in %d pauses; has it been fixed?", b.N)
			case !c.wantBug && revoked > 0:
				b.Errorf("%d leases were revoked although they outlast the pause", revoked)
			}
		})
	}
}

// revokedAfterPause grants a lease, pauses the leader, renews the lease at its successor and resumes the
// former leader. It reports whether the lease then disappears before the TTL of the last renewal has passed.
func revokedAfterPause(b *testing.B, members []*member, ttl time.Duration) bool {
	ctx, cancel := context.WithTimeout(b.Context(), time.Minute)
	defer cancel()
	leader := waitForLeader(ctx, b, members)
	lease, err := leader.client.Grant(ctx, int64(ttl.Seconds()))
	must(b, err)

	must(b, leader.process.Signal(syscall.SIGSTOP))
	resumeAt := time.Now().Add(pause)
	others := slices.DeleteFunc(slices.Clone(members), func(m *member) bool { return m == leader })
	successor := waitForLeader(ctx, b, others)
	var validUntil time.Time
	for {
		sent := time.Now()
		renewal, err := successor.client.KeepAliveOnce(ctx, lease.ID)
		if err != nil {
			b.Fatalf("renewing the lease during the pause: %v", err)
		}
		validUntil = sent.Add(time.Duration(renewal.TTL) * time.Second)
		if sent.After(resumeAt) {
			break
		}
		time.Sleep(250 * time.Millisecond)
	}
	must(b, leader.process.Signal(syscall.SIGCONT))

	time.Sleep(time.Second) // a member looks for expired leases every 500 ms
	status, err := successor.client.TimeToLive(ctx, lease.ID)
	must(b, err)
	return status.TTL == -1 && time.Now().Before(validUntil)
}
