package main

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

const ms = time.Millisecond

// Each scenario starts with a as the leader of term 1, and with x=old on every node.
var scenarios = map[Bug]struct {
	harm string
	run  func(c *cluster)
}{
	readNoQuorum: {"wrong read", func(c *cluster) {
		c.isolate("a")
		c.elect("b")
		c.write("b", "x", "new")
		c.expect("a", "x", "new")
	}},

	retryNewID: {"wrong read", func(c *cluster) {
		c.drop(func(m message) bool { return m.method == "forward" && m.isReply })
		c.writeAsync("b", "x", "first")
		time.Sleep(50 * ms)
		c.expect("a", "x", "first")
		c.write("a", "x", "second")
		c.heal()
		time.Sleep(2 * attemptTimeout)
		c.expect("a", "x", "second")
	}},

	ackBeforeSync: {"wrong read", func(c *cluster) {
		c.write("a", "x", "new")
		c.powerLoss("a", "b", "c")
		c.start("b", "c")
		c.expect(c.elect("b", "c"), "x", "new")
	}},

	voteIndexOnly: {"wrong read", func(c *cluster) {
		// a's log becomes longer than c's, but lacks the write that c acknowledged.
		c.isolate("a")
		for i := range 5 {
			c.writeAsync("a", "y", fmt.Sprint(i))
		}
		c.elect("b")
		c.write("b", "x", "new")
		// A restart clears c's commit index. Without it, c would crash on the conflict.
		c.kill("b", "c")
		c.start("c")
		time.Sleep(quorumTimeout)
		c.heal()
		c.expect(c.elect("a", "c"), "x", "new")
	}},

	commitPastMatch: {"crash of a", func(c *cluster) {
		c.isolate("a")
		c.writeAsync("a", "y", "uncommitted")
		c.elect("b")
		c.write("b", "x", "new")
		// A heartbeat reaches a before the entries that replace its uncommitted one.
		c.drop(func(m message) bool { return m.to == "a" && m.hasEntries() })
		time.Sleep(2 * appendTimeout)
		c.heal()
		time.Sleep(2 * appendTimeout)
		c.expect("a", "x", "new")
	}},

	leaseWallClock: {"wrong read", func(c *cluster) {
		c.isolate("a")
		time.Sleep(10 * ms)
		c.skew["a"].Store(int64(-10 * time.Second))
		c.elect("b")
		c.write("b", "x", "new")
		c.expect("a", "x", "new")
	}},

	walNoDirSync: {"wrong read", func(c *cluster) {
		c.load("a", testSnapshotEntries+10)
		time.Sleep(200 * ms)
		c.write("a", "x", "new")
		c.powerLoss("a", "b", "c")
		c.start("a", "b", "c")
		c.expect(c.elect("a", "b", "c"), "x", "new")
	}},

	installNotSaved: {"c cannot start", func(c *cluster) {
		c.kill("c")
		c.load("a", testSnapshotEntries+10)
		c.start("c")
		time.Sleep(500 * ms)
		c.kill("c")
		c.start("c")
		c.expect("a", "x", "old")
	}},

	snapshotIndexRace: {"wrong read", func(c *cluster) {
		disk := c.disks["a"]
		disk.mu.Lock()
		disk.slow = map[string]time.Duration{snapshotFile + ".local": 100 * ms}
		disk.mu.Unlock()
		c.load("a", testSnapshotEntries)
		c.write("a", "x", "new") // commits while a writes its snapshot
		time.Sleep(200 * ms)
		c.kill("a")
		c.start("a")
		c.expect(c.elect("a"), "x", "new")
	}},

	voteNotSaved: {"wrong read", func(c *cluster) {
		// b and c campaign in term 2. a votes for b, and restarts before c's request arrives.
		c.kill("a")
		c.start("a")
		c.setRule(func(m message) time.Duration {
			switch {
			case !m.involves("a"):
				return lost
			case m.from == "c" && m.method == "vote":
				return 500 * ms
			case m.from == "b" && m.method == "append":
				return 600 * ms
			case m.from == "c" && m.method == "append":
				return 200 * ms
			}
			return 0
		})
		time.Sleep(electionMin)
		c.timeout("c")
		c.timeout("b")
		c.kill("a")
		c.start("a")
		time.Sleep(500 * ms)
		c.drop(func(m message) bool { return !m.involves("a") })
		c.write("b", "x", "new")
		c.expect("c", "x", "new")
	}},

	staleVoteReply: {"wrong read", func(c *cluster) {
		// a's vote for b in term 2 arrives when b is a candidate in term 3, which c has won.
		c.kill("a")
		c.start("a")
		c.setRule(func(m message) time.Duration {
			req, isVote := m.body.(voteRequest)
			switch {
			case !m.involves("a"), isVote && req.Candidate == "b" && req.Term == 3:
				return lost
			case isVote && m.to == "b":
				return 800 * ms
			}
			return 0
		})
		time.Sleep(electionMin)
		c.timeout("b")
		c.timeout("c") // term 2, in which a has voted
		c.timeout("b")
		c.elect("c")
		c.write("c", "x", "new")
		c.expect("b", "x", "new")
	}},

	commitOldTerm: {"wrong read", func(c *cluster) {
		// Figure 8 of the Raft paper. Only a stores these entries of term 1.
		c.isolate("a")
		acked := c.writeAsync("a", "x", "new")
		for i := range maxBatch {
			c.writeAsync("a", "y", fmt.Sprint(i))
		}
		// Only c stores the first entry of term 2.
		c.drop(func(m message) bool { return m.involves("a") || m.method == "append" })
		c.elect("c")
		c.kill("c")
		time.Sleep(quorumTimeout)
		// a leads again. b receives one batch, which ends before the new term's first entry.
		var delivered atomic.Bool
		c.setRule(func(m message) time.Duration {
			if req, ok := m.body.(appendRequest); ok && m.to == "b" {
				if delivered.Load() {
					return lost
				}
				if len(req.Entries) == maxBatch {
					delivered.Store(true)
					return 100 * ms // long enough for the client's retry
				}
				if req.Commit > 2 {
					return lost
				}
			}
			return 0
		})
		c.elect("a")
		time.Sleep(200 * ms)
		c.kill("a")
		c.heal()
		c.start("c")
		c.elect("c")
		if acked.Load() {
			c.expect("c", "x", "new")
		}
	}},
}

// play runs a script and returns the harm that it observed.
func play(t *testing.T, bug Bug, script func(*cluster)) (harm string) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, bug)
		c.elect("a")
		c.write("a", "x", "old")
		time.Sleep(200 * ms)
		script(c)
		c.kill(members...)
		harm = strings.Join(c.harms, "; ")
	})
	return harm
}

func TestHarm(t *testing.T) {
	for _, bug := range bugs {
		s := scenarios[bug]
		t.Run(string(bug)+"/enabled", func(t *testing.T) {
			harm := play(t, bug, s.run)
			t.Log("harm:", harm)
			if !strings.Contains(harm, s.harm) {
				t.Errorf("want harm %q", s.harm)
			}
		})
		t.Run(string(bug)+"/disabled", func(t *testing.T) {
			if harm := play(t, noBug, s.run); harm != "" {
				t.Error(harm)
			}
		})
	}
}

// No bug shows without a fault, even across snapshots.
func TestNoHarmWithoutFaults(t *testing.T) {
	for _, bug := range append([]Bug{noBug}, bugs...) {
		t.Run(string(bug), func(t *testing.T) {
			harm := play(t, bug, func(c *cluster) {
				old := "old"
				for i := range 2 * testSnapshotEntries {
					value := fmt.Sprint(i)
					res, err := c.do(members[i%3], Command{Op: opCAS, Key: "x", Expect: old, Value: value})
					if err != nil || !res.OK {
						c.harm("cas %d: %v, %v", i, res, err)
					}
					c.expect(members[(i+1)%3], "x", value)
					old = value
				}
			})
			if harm != "" {
				t.Error(harm)
			}
		})
	}
}
