package reported

import (
	"sync/atomic"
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

var hashikvProofs = []proof{
	{"cancelled-snapshot", hashikv("16"), "log not found", func(s scene) {
		leader, _, _ := s.roles()
		s.fill(leader, 40)
		s.snapshot(leader)
		s.restart(leader)
	}},
	{"live-snapshot", hashikv("8192"), wrongCount, func(s scene) {
		leader, _, _ := s.roles()
		var increments atomic.Int64
		together(4, func(client int) {
			for i := range 20 {
				if client == 0 && i == 5 {
					together(3, func(node int) { s.snapshot(s.Nodes()[node]) })
				}
				s.must(s.increment(leader))
				increments.Add(1)
			}
		})
		s.restart(s.Nodes()...)
		s.expectCount(s.Leader(), increments.Load())
	}},
	{"memory-log", hashikv("8192"), "lost commit", func(s scene) {
		s.must(s.Write(s.Leader(), "x", 1))
		s.restart(s.Nodes()...)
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
	{"reused-connection", hashikv("8192"), "phantom read", func(s scene) {
		leader, follower, _ := s.roles()
		s.must(s.Write(follower, "x", 1))
		s.must(s.Write(follower, "y", 2))
		s.inject("latency:%s:to=%s:port=forward:delay=4s", follower, leader)
		s.Read(follower, "x") // times out
		s.Heal()
		time.Sleep(10 * time.Second)
		s.Read(follower, "y")
	}},
	{"unchecked-apply", hashikv("8192"), "lost commit", func(s scene) {
		old, _, _ := s.roles()
		s.Cut(old)
		s.Write(old, "x", 1) // must not succeed
		s.awaitWrite(s.Leader(old), "y", 1)
	}},
	{"unsnapshotted-table", hashikv("8192"), wrongCount, func(s scene) {
		leader, _, _ := s.roles()
		s.must(s.increment(leader))
		time.Sleep(time.Second)
		for _, node := range s.Nodes() {
			s.snapshot(node)
		}
		s.restart(s.Nodes()...)
		s.expectCount(s.Leader(), 1)
	}},
	{"unverified-read", hashikv("8192"), "stale read", func(s scene) {
		for round := range int64(3) { // the reads race with the old leader's check of its lease
			old, _, _ := s.roles()
			s.awaitWrite(old, "x", 2*round)
			s.Cut(old)
			s.inject("pause:%s:for=6s", old)
			s.awaitWrite(s.Leader(old), "x", 2*round+1)
			together(20, func(int) { s.Read(old, "x") })
			s.Heal()
		}
	}},
}
