package reported

import (
	"fmt"
	"time"

	"github.com/rashomon-io/rashomon/rashomontest"
)

// etcdkv mirrors etcdkv/target.yaml.
func etcdkv(snapshotThreshold string) rashomontest.System {
	return rashomontest.System{
		Package: "./etcdkv", Ports: []string{"raft"}, Leader: leads,
		Args: func(n rashomontest.Node) []string {
			return []string{
				"--id", n.Name, "--dir", n.Data, "--listen", n.Listen, "--snapshot-threshold", snapshotThreshold,
				"--raft-listen", n.ListenPorts["raft"], "--raft-peers", peersAt(n, "raft"),
			}
		},
	}
}

func alone(system rashomontest.System) rashomontest.System {
	system.Nodes = 1
	return system
}

var etcdkvProofs = []proof{
	{"commit-before-snapshot", etcdkv("16"), "is out of range", func(s scene) {
		leader, follower, _ := s.roles()
		time.Sleep(time.Second)
		s.inject("partition:%s:reset:for=5s", follower)
		s.fill(leader, 40)
		s.inject("kill:writer@%s:after:%s", follower, s.site("etcdkv/wal.go", "write", "w.file.Write"))
		time.Sleep(10 * time.Second)
	}},
	{"early-index", etcdkv("10000"), "stale read|replica diverged", func(s scene) {
		leader, follower, _ := s.roles()
		time.Sleep(time.Second)
		s.inject("pause:goroutine:for=1s@%s:before:%s", follower, s.site("etcdkv/store.go", "get", "s.mu.Lock"))
		s.inject("pause:goroutine:for=5s@%s:before:%s", follower, s.site("etcdkv/store.go", "apply", "s.mu.Lock"))
		together(2, func(client int) {
			if client == 0 {
				s.Read(follower, "y") // ends while the write is about to be applied
				return
			}
			time.Sleep(300 * time.Millisecond)
			s.must(s.Write(leader, "x", 1))
		})
		time.Sleep(time.Second)
		s.restart(follower)
	}},
	{"ghost-entries", etcdkv("16"), "stale read", func(s scene) {
		old, _, _ := s.roles()
		s.Cut(old)
		together(20, func(i int) { s.Write(old, fmt.Sprint("k", i), 1) }) // a tail that is never committed
		time.Sleep(time.Second)
		leader := s.Leader(old)
		behind := s.others(old, leader)[0]
		s.awaitWrite(behind, "x", 1)
		s.Heal()
		s.awaitRead(old, "x")
		s.Kill(behind)
		s.must(s.Write(old, "x", 2))
		s.snapshot(old)
		s.restart(old, leader)
		s.Kill(leader)
		s.awaitRead(s.Leader(), "x") // the node that is behind must not win

		// Nodes that have committed different entries exchange messages without end, which is slow to simulate.
		// A snapshot ends that.
		s.restart(behind)
		s.Kill(behind)
		s.awaitWrite(leader, "y", 1)
		s.fill(leader, 40)
	}},
	{"late-restore", etcdkv("10000"), "stale read|replica diverged", func(s scene) {
		_, follower, _ := s.roles()
		s.must(s.Write(follower, "x", 1))
		s.snapshot(follower)
		s.must(s.Write(follower, "x", 2))
		s.restart(follower)
		time.Sleep(time.Second)
	}},
	{"lone-voter-read", alone(etcdkv("10000")), "stale read", func(s scene) {
		for round := range int64(5) { // the reads race with the first entry of the term
			s.awaitWrite("n1", "x", round)
			s.Inject("powerloss:n1:for=1s")
			together(10, func(int) {
				for range 1000 {
					if _, _, err := s.Read("n1", "x"); err == nil {
						return
					}
					time.Sleep(5 * time.Millisecond)
				}
			})
		}
	}},
	{"pooled-proposal", etcdkv("10000"), "node crashed|stale read|replica diverged", func(s scene) {
		leader, follower, _ := s.roles()
		s.Kill(follower)
		s.fill(leader, 5)
	}},
	{"repeated-proposal", etcdkv("10000"), wrongCount, func(s scene) {
		leader, follower, _ := s.roles()
		s.Delay(600*time.Millisecond, follower)
		s.must(s.increment(follower))
		s.Heal()
		time.Sleep(5 * time.Second)
		s.expectCount(leader, 1)
	}},
	{"replayed-entries", etcdkv("10000"), wrongCount, func(s scene) {
		_, follower, _ := s.roles()
		s.must(s.increment(follower))
		time.Sleep(time.Second)
		s.restart(follower)
		s.expectCount(follower, 1)
	}},
	{"reply-before-save", alone(etcdkv("10000")), "lost commit|stale read", func(s scene) {
		s.awaitWrite("n1", "x", 1)
		time.Sleep(time.Second)
		s.inject("pause:goroutine:for=1s@before:%s", s.site("etcdkv/wal.go", "write", "w.file.Write"))
		s.must(s.Write("n1", "x", 2))
		s.restart("n1")
	}},
	{"unloaded-snapshot", etcdkv("16"), "stale read", func(s scene) {
		leader, follower, _ := s.roles()
		time.Sleep(time.Second)
		s.inject("partition:%s:reset:for=5s", follower)
		s.fill(leader, 40)
		s.inject("kill:writer:for=1s@%s:before:%s", follower, s.site("etcdkv/store.go", "restore", "s.mu.Lock"))
		time.Sleep(10 * time.Second)
		s.awaitRead(follower, "k0")
	}},
	{"unreported-snapshot", etcdkv("16"), "no recovery", func(s scene) {
		leader, follower, _ := s.roles()
		time.Sleep(time.Second)
		s.inject("partition:%s:reset:for=5s", follower)
		s.fill(leader, 40)
		s.inject("kill:writer:for=1s@%s:before:%s", follower, s.site("etcdkv/wal.go", "write", "w.file.Write"))
		time.Sleep(10 * time.Second)
	}},
}
