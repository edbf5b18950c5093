package simtest

import (
	"bufio"
	"context"
	"io"
	"math"
	"net"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/targets/paxos"
	"github.com/rashomon-io/rashomon/workloads"
)

// A conversation is the code at each end of a connection from n1 to n2.
type conversation struct{ n1, n2 func(net.Conn) }

// run runs a correct system whose nodes also start the conversation after the delay.
func (c conversation) run(t *testing.T, delay time.Duration) (*history.Run, checker.Result) {
	t.Helper()
	const address = "n2:9000"
	target := paxos.Target(paxos.Options{})
	program := target.Program
	target.Program = func(place cluster.Place) cluster.Program {
		p := program(place)
		run := p.Run
		p.Run = func(ctx context.Context, e cluster.Env) error {
			switch place.Node {
			case "n1":
				time.AfterFunc(delay, func() {
					if conn, err := e.Network.Dial(ctx, address); err == nil {
						c.n1(conn)
					}
				})
			case "n2":
				listener, err := e.Network.Listen(address)
				if err != nil {
					return err
				}
				go func() {
					if conn, err := listener.Accept(); err == nil {
						c.n2(conn)
					}
				}()
			}
			return run(ctx, e)
		}
		return p
	}
	run, result, err := harness.Run(t.Context(), harness.Trial{
		Target: target, World: sim.World(), Workload: workloads.Register{}, Nodes: 3, Rate: 20, Seed: 1,
		Quiet: time.Second, Duration: 4 * time.Second, Recovery: time.Second, Dir: filepath.Join(t.TempDir(), "run"),
	})
	if err != nil {
		t.Fatal(err)
	}
	return run, result
}

// send writes one-byte messages.
func send(conn net.Conn, count int) {
	message := []byte{1}
	for range count {
		if _, err := conn.Write(message); err != nil {
			return
		}
	}
}

// answer sends the given number of replies to each message.
func answer(conn net.Conn, replies int) {
	for messages := bufio.NewReader(conn); ; send(conn, replies) {
		if _, err := messages.ReadByte(); err != nil {
			return
		}
	}
}

// exchangeBatches makes n1 send requests of one size, and wait for n2's replies of another.
func exchangeBatches(rounds, requestSize, replySize int, pause time.Duration) conversation {
	return conversation{
		n1: func(conn net.Conn) {
			request, reply := make([]byte, requestSize), make([]byte, replySize)
			for range rounds {
				if _, err := conn.Write(request); err != nil {
					return
				}
				if _, err := io.ReadFull(conn, reply); err != nil {
					return
				}
				time.Sleep(pause)
			}
		},
		n2: func(conn net.Conn) {
			for request, reply := make([]byte, requestSize), make([]byte, replySize); ; {
				if _, err := io.ReadFull(conn, request); err != nil {
					return
				}
				if _, err := conn.Write(reply); err != nil {
					return
				}
			}
		},
	}
}

func TestMessageStorm(t *testing.T) {
	testtier.Full(t, "simulates storms of messages")
	pingPong := conversation{
		n1: func(conn net.Conn) { send(conn, 10_000); answer(conn, 1) },
		n2: func(conn net.Conn) { answer(conn, 1) },
	}
	for name, c := range map[string]struct {
		conversation
		delay time.Duration
	}{
		"at the start":     {pingPong, time.Microsecond},
		"under load":       {pingPong, 2 * time.Second},
		"batched messages": {exchangeBatches(math.MaxInt, 512<<10, 16<<10, 0), 2 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			run, result := c.run(t, c.delay)
			if len(result.Violations) != 1 || result.AsClaimed != checker.NotAsClaimed {
				t.Fatalf("got %s with %v, want one unexpected violation", result.Judgement(), result.Violations)
			}
			v := result.Violations[0]
			if v.Anomaly != anomaly.MessageStorm || !strings.HasPrefix(v.Sentence, "n1 and n2 ") || v.Time > c.delay+2*time.Second {
				t.Errorf("got %s at %v: %s", v.Anomaly, v.Time, v.Sentence)
			}
			for _, phase := range []history.Phase{history.Quiet, history.Faults, history.Recovery, history.Final, history.Done} {
				if run.PhaseBegins(phase) == history.Never {
					t.Errorf("the run has no %s phase, so it cannot be shrunk", phase)
				}
			}
		})
	}
}

func TestHeavyTrafficIsNoStorm(t *testing.T) {
	testtier.Full(t, "simulates millions of packets")
	const packets = 2_400_000
	for name, c := range map[string]conversation{
		"snapshot in one-byte writes": {
			n1: func(conn net.Conn) { send(conn, packets) },
			n2: func(conn net.Conn) {
				for chunk := make([]byte, 64); ; send(conn, 1) {
					if _, err := io.ReadFull(conn, chunk); err != nil {
						return
					}
				}
			},
		},
		"snapshot of 1.5 GiB in chunks": exchangeBatches(3000, 512<<10, 64, 0),
		"600,000 packets per second": {
			n1: func(conn net.Conn) {
				replies := make([]byte, 3000)
				for range packets / (2 * len(replies)) {
					send(conn, len(replies))
					if _, err := io.ReadFull(conn, replies); err != nil {
						return
					}
					time.Sleep(9500 * time.Microsecond)
				}
			},
			n2: func(conn net.Conn) { answer(conn, 1) },
		},
	} {
		t.Run(name, func(t *testing.T) {
			finished, talk := false, c.n1
			c.n1 = func(conn net.Conn) {
				talk(conn)
				_, err := conn.Write([]byte{1})
				finished = err == nil
			}
			if _, result := c.run(t, time.Second); result.Verdict != checker.Valid || !finished {
				t.Errorf("got %s with %v; the conversation finished: %t", result.Judgement(), result.Violations, finished)
			}
		})
	}
}
