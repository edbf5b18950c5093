//go:build unix

package etcd

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// TestLostRenameSkipsSnapshot shows that a member serves diverged data if a power loss undoes the rename with which
// it installed a snapshot.
//
// The member renames the snapshot to member/snap/db without syncing the directory, and then closes its old database.
// That writes the snapshot's index into the old file. A hard link keeps the old file, so that the test can put the
// directory back as a power loss would. In the control, the old file returns without that last write, and the member
// installs the snapshot again.
func TestLostRenameSkipsSnapshot(t *testing.T) {
	const missed = 5 * snapshotEvery
	for _, c := range []struct {
		name    string
		keep    func(file, as string) error
		wantBug bool
	}{
		{name: "old file as it was closed", keep: os.Link, wantBug: true},
		{name: "control", keep: copyFile},
	} {
		t.Run(c.name, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
			defer cancel()
			members := startCluster(t)
			leader := waitForLeader(ctx, t, members)
			follower := members[slices.IndexFunc(members, func(m *member) bool { return m != leader })]
			snap := filepath.Join(follower.config.Dir, "member", "snap")
			db, old := filepath.Join(snap, "db"), filepath.Join(follower.config.Dir, "old")

			follower.kill()
			must(t, c.keep(db, old))
			for i := range missed {
				_, err := leader.client.Put(ctx, fmt.Sprint("key", i), "value")
				must(t, err)
			}
			follower = startMember(t, follower.config)
			if got := countKeys(ctx, t, follower); got != missed {
				t.Fatalf("after the snapshot, the follower has %d of %d keys", got, missed)
			}
			waitUntilClosed(ctx, t, old) // the member closes its old database in the background
			follower.kill()

			snapshots, err := filepath.Glob(filepath.Join(snap, "*-*.snap")) // TERM-INDEX.snap
			must(t, err)
			var term, index uint64
			_, err = fmt.Sscanf(filepath.Base(slices.Max(snapshots)), "%x-%x.snap", &term, &index)
			must(t, err)
			must(t, os.Rename(db, filepath.Join(snap, fmt.Sprintf("%016x.snap.db", index))))
			must(t, os.Rename(old, db))

			got := countKeys(ctx, t, startMember(t, follower.config))
			if diverged := got != missed; diverged != c.wantBug {
				t.Errorf("after the power loss, a linearizable read finds %d of %d keys; want divergence: %v", got, missed, c.wantBug)
			}
		})
	}
}

// countKeys returns the number of keys that a linearizable read at the member finds, once the member answers.
func countKeys(ctx context.Context, t *testing.T, m *member) int64 {
	t.Helper()
	for ; ; time.Sleep(50 * time.Millisecond) {
		reply, err := m.client.Get(ctx, "key", clientv3.WithPrefix(), clientv3.WithCountOnly())
		if err == nil {
			return reply.Count
		}
		if ctx.Err() != nil {
			t.Fatalf("the member does not answer: %v", err)
		}
	}
}

// waitUntilClosed waits until no member holds the lock of a database file.
func waitUntilClosed(ctx context.Context, t *testing.T, db string) {
	t.Helper()
	file, err := os.Open(db)
	must(t, err)
	defer file.Close()
	for ; ; time.Sleep(50 * time.Millisecond) {
		err := syscall.Flock(int(file.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
		if err == nil {
			return
		}
		if ctx.Err() != nil {
			t.Fatalf("the member does not close its old database: %v", err)
		}
	}
}

func copyFile(file, as string) error {
	data, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	return os.WriteFile(as, data, 0o600)
}
