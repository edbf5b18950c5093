package sim

import (
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/sockets"
)

func (p pair) cut(cut cluster.Cut) {
	p.there.set(cluster.Condition{Cut: cut})
	p.back.set(cluster.Condition{Cut: cut})
}

func (p pair) write(from *conn, text string) {
	p.Helper()
	_, err := from.Write([]byte(text))
	must(p.T, err)
}

// wantTime fails unless f takes about that long.
func wantTime(t *testing.T, want time.Duration, f func()) {
	t.Helper()
	began := time.Now()
	f()
	if took := time.Since(began); (took - want).Abs() > 10*time.Millisecond {
		t.Errorf("took %v, want %v", took, want)
	}
}

// On Linux, a byte that was written at the start of 8 s of silence arrives 5.3 s after their end.
func TestLostDataWaitsForTheNextRetransmission(t *testing.T) {
	for silence, late := range map[time.Duration]time.Duration{
		500 * time.Millisecond: 332 * time.Millisecond, 8 * time.Second: 5312 * time.Millisecond, 400 * time.Second: 52992 * time.Millisecond,
	} {
		paired(t, func(p pair) {
			p.cut(cluster.Silent)
			p.write(p.near, "old ")
			time.Sleep(silence)
			p.cut(cluster.Whole)
			p.write(p.near, "new")
			p.there.set(cluster.Condition{}) // another change does not hurry it
			wantTime(t, late, func() { p.expect(p.far, "old new") })
			wantTime(t, 0, func() { p.takes(p.near, "prompt") })
		})
	}
}

func TestShortCutMayEndAtOnce(t *testing.T) {
	seen := map[time.Duration]bool{}
	for seed := range uint64(20) {
		paired(t, func(p pair) {
			p.there.random = rand.New(rand.NewPCG(seed, 0))
			p.cut(cluster.Silent)
			p.write(p.near, "x")
			time.Sleep(100 * time.Millisecond)
			p.cut(cluster.Whole)
			healed := time.Now()
			p.expect(p.far, "x")
			seen[time.Since(healed).Truncate(time.Millisecond)] = true
		})
	}
	if len(seen) != 2 || !seen[0] || !seen[108*time.Millisecond] {
		t.Errorf("delays after the healing: %v", seen)
	}
}

func TestIdleConnectionMissesNothing(t *testing.T) {
	paired(t, func(p pair) {
		p.near.setTimeouts(goTimeouts)
		p.cut(cluster.Silent)
		time.Sleep(100 * time.Second)
		p.cut(cluster.Whole)
		wantTime(t, 0, func() { p.takes(p.near, "prompt") })
		time.Sleep(time.Hour)
		p.takes(p.far, "still open")
	})
}

func TestSilentPeerTimesOut(t *testing.T) {
	const second = time.Second
	for name, test := range map[string]struct {
		timeouts sockets.Timeouts
		text     string
		want     time.Duration
	}{
		"keepalive":                   {sockets.Timeouts{Idle: second, Interval: second, Probes: 2}, "", 3 * second},
		"keepalive of package net":    {goTimeouts, "", 150 * second},
		"keepalive with user timeout": {sockets.Timeouts{Idle: second, Interval: 2 * second, Probes: 9, User: 4 * second}, "", 5 * second},
		"user timeout":                {sockets.Timeouts{User: second}, "x", 1416 * time.Millisecond},
		"data suspends keepalive":     {goTimeouts, "x", dataLimit},
	} {
		t.Run(name, func(t *testing.T) {
			paired(t, func(p pair) {
				p.near.setTimeouts(test.timeouts)
				p.cut(cluster.Silent)
				p.write(p.near, test.text)
				wantTime(t, test.want, func() { p.expectEnd(p.near, syscall.ETIMEDOUT) })
				p.cut(cluster.Whole)
				p.expectNothing(p.far) // not even the text
				p.write(p.far, "anybody there?")
				p.expectEnd(p.far, syscall.ECONNRESET)
			})
		})
	}
}

func TestBlockedWriterTimesOut(t *testing.T) {
	paired(t, func(p pair) {
		p.near.setTimeouts(sockets.Timeouts{User: time.Second})
		p.cut(cluster.Silent)
		if _, err := p.near.Write(make([]byte, 2*maxUnderWay)); !errors.Is(err, syscall.ETIMEDOUT) {
			t.Errorf("got %v", err)
		}
	})
}

func TestResetIsNotRetransmitted(t *testing.T) {
	paired(t, func(p pair) {
		p.cut(cluster.Silent)
		p.write(p.near, "never sent")
		must(t, errors.Join(p.near.SetLinger(0), p.near.Close()))
		p.cut(cluster.Whole)
		p.expectNothing(p.far)
		p.write(p.far, "anybody there?")
		p.expectEnd(p.far, syscall.ECONNRESET)
	})
}

// Whatever the cuts, a stream stays in order, and is whole once the link has been healthy for long enough.
func TestStreamSurvivesRandomCuts(t *testing.T) {
	for seed := range uint64(300) {
		paired(t, func(p pair) {
			random, sent := rand.New(rand.NewPCG(seed, 0)), map[*conn]string{}
			conditions := []cluster.Condition{{}, {}, {Cut: cluster.Silent}, {Delay: 50 * time.Millisecond}, {Loss: 0.3}, {BytesPerSecond: 100}}
			for step := range 40 {
				from := []*conn{p.near, p.far}[random.IntN(2)]
				switch random.IntN(3) {
				case 0:
					from.out.set(conditions[random.IntN(len(conditions))])
				case 1:
					sent[from] += string(rune('0' + step))
					p.write(from, string(rune('0'+step)))
				default:
					time.Sleep(time.Duration(1) << random.IntN(34))
				}
			}
			p.cut(cluster.Whole)
			for from, text := range sent {
				must(t, from.other.SetReadDeadline(time.Now().Add(maxTimeout)))
				p.expect(from.other, text)
			}
		})
	}
}

func cutPower(t *testing.T, c *simulation, node cluster.Node) {
	t.Helper()
	must(t, c.Kill(t.Context(), node))
	must(t, c.HarmDisk(t.Context(), node, cluster.Unsynced))
}

func readError(conn net.Conn, limit time.Duration) error {
	return errors.Join(conn.SetReadDeadline(time.Now().Add(limit)), func() error {
		_, err := conn.Read(make([]byte, 1))
		return err
	}())
}

func TestPowerLossIsSilent(t *testing.T) {
	simulate(t, 2, serve, func(t *testing.T, c *simulation, _ string) {
		dial := func() net.Conn {
			conn, err := c.Dial(t.Context(), c.Address("n1"))
			must(t, err)
			t.Cleanup(func() { _ = conn.Close() })
			return conn
		}
		idle, active, flooded := dial(), dial(), dial()
		cutPower(t, c, "n1")
		if err := readError(idle, time.Second); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("an idle connection: %v", err)
		}
		if err := greet(c.Dial, c.Address("n1")); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("a new connection: %v", err)
		}
		must(t, flooded.SetWriteDeadline(time.Now().Add(time.Second)))
		if _, err := flooded.Write(make([]byte, 2*maxUnderWay)); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("writing more than the buffer holds: %v", err)
		}
		_, err := active.Write([]byte("?"))
		must(t, err)
		time.Sleep(time.Second)
		must(t, c.Start(t.Context(), "n1"))
		must(t, greet(c.Dial, c.Address("n1")))
		wantTime(t, 664*time.Millisecond, func() { err = readError(active, time.Hour) }) // its next retransmission
		if !errors.Is(err, syscall.ECONNRESET) {
			t.Errorf("a connection with unacknowledged data: %v", err)
		}
		wantTime(t, goTimeouts.Idle-4664*time.Millisecond, func() { err = readError(idle, time.Hour) }) // its first keepalive probe
		if !errors.Is(err, syscall.ECONNRESET) {
			t.Errorf("an idle connection after the restart: %v", err)
		}
	})
}

func TestDialOutlastsPowerLoss(t *testing.T) {
	simulate(t, 1, serve, func(t *testing.T, c *simulation, _ string) {
		cutPower(t, c, "n1")
		time.AfterFunc(5500*time.Millisecond, func() { must(t, c.Start(t.Context(), "n1")) })
		wantTime(t, 7*time.Second, func() { // SYNs are sent each second until 5 s, and then at 7 s
			conn, err := c.Dial(t.Context(), c.Address("n1"))
			must(t, err)
			_, err = ask(conn)
			must(t, errors.Join(err, conn.Close()))
		})
	})
}

func TestUnsentDataIsLostWithThePower(t *testing.T) {
	simulate(t, 1, serve, func(t *testing.T, c *simulation, _ string) {
		answers := []cluster.Link{{From: "n1", To: cluster.Clients}}
		conn, err := c.Dial(t.Context(), c.ClientAddress("n1", ""))
		must(t, err)
		defer func() { must(t, conn.Close()) }()
		must(t, c.SetLinks(t.Context(), answers, cluster.Condition{Cut: cluster.Silent}))
		_, err = conn.Write([]byte("?"))
		must(t, err)
		time.Sleep(time.Second)
		cutPower(t, c, "n1")
		must(t, c.SetLinks(t.Context(), answers, cluster.Condition{}))
		if err := readError(conn, time.Hour); !errors.Is(err, syscall.ETIMEDOUT) {
			t.Errorf("got %v, want no answer until TCP gives up", err)
		}
	}, cluster.ClientFault)
}

func TestNodesStartAtDifferentTimes(t *testing.T) {
	starts := make(chan int64, cluster.MaxNodes)
	simulate(t, cluster.MaxNodes, func(ctx context.Context, e cluster.Env) error {
		starts <- e.Now().UnixNano()
		return serve(ctx, e)
	}, func(t *testing.T, _ *simulation, _ string) {
		seen := map[int64]bool{}
		for range cluster.MaxNodes {
			seen[<-starts] = true
		}
		if len(seen) != cluster.MaxNodes {
			t.Errorf("%d nodes started at %d different times", cluster.MaxNodes, len(seen))
		}
	})
}
