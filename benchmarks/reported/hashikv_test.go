package reported

import (
	"net/http"
	"time"

	"github.com/rashomon-io/rashomon/rashomontest"
)

// hashikv mirrors hashikv/target.yaml.
func hashikv(snapshotThreshold string) rashomontest.System {
	return rashomontest.System{
		Package: "./hashikv", Ports: []string{"raft", "forward"}, Leader: leads,
		Args: func(n rashomontest.Node) []string {
			return []string{
				"--id", n.Name, "--dir", n.Data, "--listen", n.Listen, "--snapshot-threshold", snapshotThreshold,
				"--raft-listen", n.ListenPorts["raft"], "--raft-peers", peersAt(n, "raft"),
				"--forward-listen", n.ListenPorts["forward"], "--forward-peers", peersAt(n, "forward"),
			}
		},
	}
}

// compactPast makes the leader drop the entries that an absent follower lacks.
func (s scene) compactPast(leader string) {
	s.fill(leader, 40)
	s.snapshot(leader)
}

// catchUpTime covers the longest that a leader waits before it tries a follower again.
const catchUpTime = 30 * time.Second

var hashikvProofs = []proof{
	{"cancelled-snapshot", hashikv("16"), "log not found", func(s scene) {
		leader, _, _ := s.roles()
		s.fill(leader, 40)
		s.snapshot(leader)
		s.restart(leader)
	}},
	{"fast-restart", hashikv("16"), "stale read|lost commit", func(s scene) {
		leader, follower, _ := s.roles()
		s.must(s.Write(leader, "x", 1))
		time.Sleep(time.Second)
		s.snapshot(follower)
		s.inject("partition:%s:reset:for=5s", follower)
		s.must(s.Write(leader, "x", 2))
		s.compactPast(leader)
		// A leader that survives would send the snapshot again.
		s.Inject(`kill:all:for=1s@log:"copied to local snapshot"`)
		time.Sleep(catchUpTime)
		s.transfer(follower)
		s.awaitRead(follower, "x")
	}},
	{"ignored-snapshot", hashikv("16"), "stale read|lost commit", func(s scene) {
		leader, follower, _ := s.roles()
		s.Kill(follower)
		s.must(s.Write(leader, "x", 1))
		s.compactPast(leader)
		s.Heal()
		time.Sleep(catchUpTime)
		s.transfer(follower)
		s.awaitRead(follower, "x")
	}},
	{"memory-log", hashikv("8192"), "lost commit", func(s scene) {
		s.must(s.Write(s.Leader(), "x", 1))
		s.restart(s.Nodes()...)
	}},
	{"merged-restore", hashikv("16"), resurrected, func(s scene) {
		leader, follower, _ := s.roles()
		s.must(s.request(leader, http.MethodPut, "/kv/x", "1"))
		time.Sleep(time.Second)
		s.Reset(follower)
		s.must(s.request(leader, http.MethodDelete, "/kv/x", ""))
		s.compactPast(leader)
		s.Heal()
		time.Sleep(catchUpTime)
		s.transfer(follower)
		s.expectDeleted("x", follower)
	}},
	{"read-before-barrier", hashikv("8192"), "stale read", func(s scene) {
		s.must(s.Write(s.Leader(), "x", 1))
		s.restart(s.Nodes()...)
		// The first entry of the term then commits long after a heartbeat has returned.
		s.Inject(`slowdisk:all@log:"entering leader state"`)
		together(3, func(node int) {
			for range 200 {
				if _, _, err := s.Read(s.Nodes()[node], "x"); err == nil {
					return
				}
				time.Sleep(50 * time.Millisecond)
			}
		})
	}},
	{"unchecked-apply", hashikv("8192"), "lost commit", func(s scene) {
		old, _, _ := s.roles()
		s.Cut(old)
		s.Write(old, "x", 1) // must not succeed
		s.awaitWrite(s.Leader(old), "y", 1)
	}},
}
