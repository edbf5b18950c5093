//go:build linux

package zookeeper

import (
	"slices"
	"strings"
	"testing"

	"github.com/go-zookeeper/zk"
)

// Files in the follower's directory.
const (
	firstLog          = "data/version-2/log.100000001"
	syncsAfterRestart = "syncs"
)

// TestRecoveredLogIsNeverSynced shows that a follower loses a committed transaction for good if it is killed before
// it syncs the transaction, restarts, and then loses power.
//
// The restarted follower reads the transaction from the page cache, so the leader does not send it again. The
// follower never syncs that file, and continues in a new one. The power loss therefore leaves a gap in the middle of
// its log. In the control, the power fails before the restart. The same write is lost, but from the end of the log,
// and the leader sends it again.
func TestRecoveredLogIsNeverSynced(t *testing.T) {
	all := []string{"after", "before", "unsynced", "zookeeper"}
	for _, c := range []struct {
		name         string
		restartFirst bool
		want         []string
	}{
		{name: "power loss after a restart", restartFirst: true, want: []string{"after", "before", "zookeeper"}},
		{name: "control", want: all},
	} {
		t.Run(c.name, func(t *testing.T) {
			servers := newEnsemble(t)
			follower, leader, third := servers[0], servers[1], servers[2]
			disk := newDisk(follower)
			follower.write(syncsAfterRestart, "")

			// Without the third server, each transaction waits for a sync of the follower. The first sync is for
			// the client's session, and the second for /before.
			follower.start(strace("-e", "inject=fdatasync:error=EIO:signal=KILL:when=3")...)
			leader.start()
			leader.waitForMode("leader")
			client := leader.connect()
			create(t, client, "/before")
			third.start()
			third.waitForMode("follower")
			disk.writeBack()

			create(t, client, "/unsynced")
			waitUntil(t, "the follower is killed at its sync", follower.hasExited)
			if !strings.Contains(follower.read(firstLog), "/unsynced") {
				t.Fatal("the follower exited before it wrote the transaction")
			}

			if c.restartFirst {
				follower.start(strace("-y", "-o", follower.path(syncsAfterRestart))...)
				follower.waitForMode("follower")
				third.kill() // so that the next transaction waits for a sync of the follower
				create(t, client, "/after")
				third.start()
				third.waitForMode("follower")
				follower.kill()
			} else {
				create(t, client, "/after")
			}
			disk.losePower()
			follower.start()
			follower.waitForMode("follower")

			if got := children(t, client); !slices.Equal(got, all) {
				t.Errorf("the leader has %v, want %v", got, all)
			}
			if got := children(t, follower.connect()); !slices.Equal(got, c.want) {
				t.Errorf("after a sync, the follower has %v, want %v", got, c.want)
			}
			for line := range strings.Lines(follower.read("output")) {
				if strings.Contains(strings.ToLower(line), "digest") {
					t.Log("the follower logged: ", strings.TrimSpace(line))
				}
			}
		})
	}
}

// strace returns a command that traces the syncs of a program. With -D, the program keeps the command's process.
func strace(options ...string) []string {
	return append([]string{"strace", "-D", "-f", "-qq", "-e", "signal=none", "-e", "trace=fsync,fdatasync"}, options...)
}

func create(t *testing.T, client *zk.Conn, path string) {
	t.Helper()
	_, err := client.Create(path, nil, zk.FlagPersistent, zk.WorldACL(zk.PermAll))
	must(t, err)
}

// children returns the sorted children of the root, once the client's server has caught up with the leader.
func children(t *testing.T, client *zk.Conn) []string {
	t.Helper()
	_, err := client.Sync("/")
	must(t, err)
	names, _, err := client.Children("/")
	must(t, err)
	slices.Sort(names)
	return names
}
