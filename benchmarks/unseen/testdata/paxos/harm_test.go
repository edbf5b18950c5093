package main

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"testing"
	"time"
)

// Each scenario starts with node 0 as the leader, and reports whether a client
// saw a result that is not linearizable.
var scenarios = map[bug]struct {
	size int
	run  func(c *cluster) bool
}{
	bugRoundOnly: {3, func(c *cluster) bool {
		c.cut(1, 0, 2)
		c.elect(2)
		c.cut(2, 0)
		c.join(1, 0)
		c.elect(1)
		c.write(1, "k", "1")
		c.join(2, 0)
		return c.misreads(2, "k")
	}},
	bugLazySync: {3, func(c *cluster) bool {
		c.write(0, "k", "1")
		for i, h := range c.hosts {
			h.files.losePower(0)
			c.restart(i)
		}
		c.elect(0)
		return c.misreads(0, "k")
	}},
	bugFirstValue: {3, func(c *cluster) bool {
		c.cut(0, 1, 2)
		c.try(0, put("other", "1"))
		c.elect(1)
		c.write(1, "k", "1")
		c.kill(1)
		c.join(0, 2)
		c.elect(0)
		return c.misreads(0, "k")
	}},
	bugRepeatedVote: {5, func(c *cluster) bool {
		c.cut(0, 2, 3, 4)
		c.cut(1, 2, 3, 4)
		c.link(1, 0).held = true
		call := c.hosts[0].begin(put("k", "1"))
		c.settle()
		c.tick(0, resendInterval)
		c.link(1, 0).held = false
		c.settle()
		c.collect(0, call)
		c.elect(2)
		return c.misreads(2, "k")
	}},
	bugOldPromise: {3, func(c *cluster) bool {
		c.cut(2, 0)
		c.link(1, 2).held = true
		c.timeOut(2) // node 1 promises, and its reply is delayed
		c.link(2, 1).cut = true
		c.elect(0)
		c.write(0, "k", "1")
		c.kill(0)
		c.timeOut(2)
		c.timeOut(2)
		c.link(1, 2).held, c.link(2, 1).cut = false, false
		c.settle()
		c.elect(2)
		return c.misreads(2, "k")
	}},
	bugEarlyRead: {3, func(c *cluster) bool {
		c.write(0, "k", "1")
		c.kill(0)
		call := c.hosts[1].begin(get("k"))
		c.elect(1)
		r, ok := c.collect(1, call)
		return ok && r.Value != "1"
	}},
	bugWallLease: {3, func(c *cluster) bool {
		c.hosts[0].skew = -10 * time.Second
		c.cut(0, 1, 2)
		c.elect(1)
		c.write(1, "k", "1")
		c.tick(0, 0)
		return c.misreads(0, "k")
	}},
	bugTornTail: {3, func(c *cluster) bool {
		c.hosts[1].files.failIn = 1 // node 1 stops between a write and its sync
		c.write(0, "other", "1")
		c.hosts[1].files.losePower(20)
		c.restart(1)
		c.tick(0, heartbeatInterval)
		c.cut(2, 0)
		c.write(0, "k", "1")
		c.kill(0)
		c.restart(1)
		c.elect(2)
		return c.misreads(2, "k")
	}},
	bugTruncatedPromise: {3, func(c *cluster) bool {
		c.cut(2, 0)
		for i := range testCheckpointSlots + 4 {
			c.write(0, fmt.Sprint("k", i), "1")
		}
		c.kill(0)
		c.elect(2)
		return c.misreads(2, "k3")
	}},
	bugDroppedSuffix: {3, func(c *cluster) bool {
		c.cut(2, 0)
		var key string
		for i := 0; c.hosts[1].checkpointed == 0; i++ {
			key = fmt.Sprint("k", i)
			c.write(0, key, "1")
		}
		c.kill(0)
		c.restart(1)
		c.elect(1)
		return c.misreads(1, key)
	}},
	bugAdmissionDedup: {3, func(c *cluster) bool {
		c.write(0, "k", "1")
		c.link(1, 0).held = true
		call := c.hosts[2].begin(command{Op: opCAS, Key: "k", Expected: "1", Value: "2"})
		c.deliver(2, 0)
		c.link(2, 0).held = true
		c.settle()
		c.kill(0)
		c.elect(1)
		r, ok := c.collect(2, call)
		after, _ := c.try(1, get("k"))
		return ok && !r.OK && after.Value == "2"
	}},
	bugReusedCall: {3, func(c *cluster) bool {
		c.write(0, "k", "1")
		// The handler times out, and the reply arrives before it calls finish.
		call := c.hosts[1].begin(get("k"))
		c.now += requestTimeout
		c.settle()
		c.hosts[1].finish(call)
		c.write(0, "k", "2")
		return c.misreads(1, "k")
	}},
}

func TestHarm(t *testing.T) {
	for b := noBug + 1; b < bugLimit; b++ {
		s := scenarios[b]
		t.Run(b.String()+"/planted", func(t *testing.T) {
			c := newCluster(t, s.size, b)
			c.elect(0)
			if !s.run(c) {
				t.Error("no client saw any harm")
			}
		})
		t.Run(b.String()+"/correct", func(t *testing.T) {
			c := newCluster(t, s.size, noBug)
			c.elect(0)
			if s.run(c) {
				t.Error("a client saw harm")
			}
			c.heal()
			for key, want := range c.acked {
				if r, _ := c.try(0, get(key)); r.Value != want {
					t.Errorf("after healing, %s is %q, want %q", key, r.Value, want)
				}
			}
		})
	}
}

// TestQuiet checks that no bug shows without faults, even across checkpoints.
func TestQuiet(t *testing.T) {
	for b := range bugLimit {
		c := newCluster(t, 3, b)
		c.elect(0)
		for i := range 5 * testCheckpointSlots {
			c.write(i%3, "k", strconv.Itoa(i))
			c.tick(i%3, tickInterval)
			if r, _ := c.try((i+1)%3, get("k")); r.Value != strconv.Itoa(i) {
				t.Fatalf("%v: read %q after writing %d", b, r.Value, i)
			}
		}
	}
}

// TestRandomFaults runs the correct version as a counter that clients increment
// by compare-and-set. No read may go back, and no increment may succeed twice.
func TestRandomFaults(t *testing.T) {
	for seed := range uint64(60) {
		rng := rand.New(rand.NewPCG(seed, 0))
		size := 3 + 2*int(seed%2)
		c := newCluster(t, size, noBug)
		c.elect(0)
		c.write(0, "k", "0")
		type client struct {
			node  *node
			call  *call
			known int
		}
		clients, known, won := make([]client, 2*size), 0, map[int]bool{}
		for range 100_000 {
			i, j := rng.IntN(size), rng.IntN(size)
			h := c.hosts[i]
			switch p := rng.IntN(10_000); {
			case p < 8000:
				c.deliver(i, j)
			case p < 8700:
				c.flush(i)
			case p < 9200:
				if c.now += 5 * time.Millisecond; h.node != nil {
					h.tick()
				}
			case p < 9970:
				cl := &clients[2*i+j%2]
				if h.node == nil {
					continue
				}
				if cl.node != h.node {
					cmd := get("k")
					if rng.IntN(3) > 0 {
						cmd = command{Op: opCAS, Key: "k", Expected: strconv.Itoa(known), Value: strconv.Itoa(known + 1)}
					}
					*cl = client{h.node, h.begin(cmd), known}
				} else if len(cl.call.done) > 0 || rng.IntN(100) == 0 {
					r, ok := c.collect(i, cl.call)
					if v, _ := strconv.Atoi(r.Value); ok && cl.call.command.Op == opRead {
						if v < cl.known {
							t.Fatalf("seed %d: read %d after %d", seed, v, cl.known)
						}
						known = max(known, v)
					} else if r.OK {
						if won[cl.known] {
							t.Fatalf("seed %d: %d was incremented twice", seed, cl.known)
						}
						won[cl.known], known = true, max(known, cl.known+1)
					}
					cl.node = nil
				}
			case p < 9975:
				c.cut(i, j)
			case p < 9980:
				c.link(i, j).held = true
			case p < 9995:
				c.join(i, j)
				c.link(i, j).held = false
				if h.node == nil {
					c.restart(i)
				}
			case p < 9997:
				h.files.failIn = 1 + rng.IntN(6)
			case p < 9999:
				h.files.losePower(rng.IntN(300))
				c.restart(i)
			default:
				c.restart(i)
			}
		}
		c.heal()
		r, ok := c.try(0, get("k"))
		if v, _ := strconv.Atoi(r.Value); !ok || v < known {
			t.Fatalf("seed %d: read %q after healing, want at least %d", seed, r.Value, known)
		}
	}
}
