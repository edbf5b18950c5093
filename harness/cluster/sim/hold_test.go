package sim

import (
	"context"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/sockets"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/testdata/forwarder/tally"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/node/sites"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/workloads"
)

// hold sets a hold on the link from the near end to the far one.
func (p pair) hold(h sites.Hold) (began chan sites.HeldWrite, release func()) {
	way := cluster.Link{From: "n1", To: "n2"}
	if p.near.network == nil {
		p.near.network = &network{links: map[cluster.Link]*link{way: p.there}}
		p.far.network = p.near.network
	}
	began = make(chan sites.HeldWrite, 1)
	h.Links, h.Began = []cluster.Link{way}, began
	return began, (&simulation{network: p.near.network}).Hold(h)
}

// another opens a second connection over the same links.
func (p pair) another() *conn {
	near, far := connect("n1", "n2", p.there, p.back)
	near.network, far.network = p.near.network, p.near.network
	return near
}

func TestStallHoldsOneDirectionOfOneConnection(t *testing.T) {
	paired(t, func(p pair) {
		began, release := p.hold(sites.Hold{Skip: 1})
		p.takes(p.far, "other link")
		p.takes(p.near, "skipped")
		p.write(p.near, "held ")
		p.write(p.near, "behind")
		if write := <-began; write.Bytes != len("held ") || write.Skipped != 1 {
			t.Errorf("the hold began at %+v", write)
		}
		p.takes(p.far, "reverse")
		p.takes(p.another(), "neighbour")
		p.cut(cluster.Silent)
		p.cut(cluster.Whole) // which does not end the stall
		must(t, p.near.Close())
		p.expectNothing(p.far)
		release()
		wantTime(t, 0, func() { p.expect(p.far, "held behind") })
		p.expectEnd(p.far, io.EOF)
	})
}

func TestStalledConnectionGoesOn(t *testing.T) {
	paired(t, func(p pair) {
		p.near.setTimeouts(sockets.Timeouts{User: time.Second})
		_, release := p.hold(sites.Hold{})
		p.write(p.near, "held")
		time.Sleep(1400 * time.Millisecond) // no retransmission is left before the timeout
		release()
		p.expect(p.far, "held")
		time.Sleep(time.Hour)
		wantTime(t, 0, func() { p.takes(p.near, "prompt") })
	})
}

func TestStallObeysTCP(t *testing.T) {
	for name, lose := range map[string]func(pair){
		"timeout": func(p pair) {
			p.near.setTimeouts(sockets.Timeouts{User: time.Second})
			p.expectEnd(p.near, syscall.ETIMEDOUT)
		},
		"power loss": func(p pair) { p.near.losePower() },
		"partition":  func(p pair) { p.cut(cluster.Silent) },
	} {
		t.Run(name, func(t *testing.T) {
			paired(t, func(p pair) {
				_, release := p.hold(sites.Hold{})
				p.write(p.near, "held")
				lose(p)
				release()
				p.expectNothing(p.far)
			})
		})
	}
}

func TestCutLosesOneWrite(t *testing.T) {
	paired(t, func(p pair) {
		p.hold(sites.Hold{Cut: true, Skip: 1})
		p.write(p.near, "in flight")
		p.write(p.near, "lost")
		p.expectEnd(p.near, syscall.ECONNRESET)
		p.expect(p.far, "in flight")
		p.expectEnd(p.far, syscall.ECONNRESET)
		p.takes(p.another(), "neighbour")
	})
}

func TestHoldWaitsForAQuietConnection(t *testing.T) {
	paired(t, func(p pair) {
		_, release := p.hold(sites.Hold{})
		release()
		p.takes(p.near, "no hold")
		p.hold(sites.Hold{Quiet: time.Second})
		for range 5 {
			time.Sleep(900 * time.Millisecond)
			p.takes(p.near, "heartbeat")
		}
		time.Sleep(time.Second)
		p.write(p.near, "vote")
		p.expectNothing(p.far)
	})
}

type forwarderClient struct {
	dial    tally.Dialer
	address string
	ids     *atomic.Int64
}

func (c forwarderClient) add(ctx context.Context, delta int64) (int64, error) {
	return tally.Call(ctx, c.dial, c.address, fmt.Sprint(c.ids.Add(1)), delta, time.Minute)
}

func (c forwarderClient) Increment(ctx context.Context, delta int64) error {
	_, err := c.add(ctx, delta)
	return err
}

func (c forwarderClient) Value(ctx context.Context) (int64, error) { return c.add(ctx, 0) }
func (forwarderClient) Close() error                               { return nil }

// tryForwarder runs a trial of package tally, whose nodes are functions or, if pkg is not empty, that package.
func tryForwarder(t *testing.T, pkg string, memory time.Duration, faults harness.Nemesis, dir string) (*history.Run, checker.Result) {
	t.Helper()
	ids := new(atomic.Int64)
	run, result, err := harness.Run(t.Context(), harness.Trial{
		World: World(), Workload: workloads.Counter{}, Nemesis: faults, Nodes: 2, Concurrency: 2, Rate: 30, Duration: 4 * time.Second, Seed: 1,
		Dir: filepath.Join(dir, "run"),
		Target: harness.Target{
			Name: "forwarder", NoFailover: true,
			Program: func(p cluster.Place) cluster.Program {
				store := ""
				if p.Node != "n1" {
					store = p.Peers["n1"]
				}
				if pkg != "" {
					return cluster.Program{Package: pkg, Args: []string{p.Listen, store, memory.String()}}
				}
				return cluster.Program{Run: func(ctx context.Context, e cluster.Env) error {
					listener, err := e.Network.Listen(p.Listen)
					if err != nil {
						return err
					}
					return (&tally.Node{Store: store, Dial: e.Network.Dial, Memory: memory}).Serve(ctx, listener)
				}}
			},
			Open: func(_ context.Context, c cluster.Cluster, node cluster.Node) (harness.Client, error) {
				return forwarderClient{c.Dial, c.Address(node), ids}, nil
			},
		},
	})
	must(t, err)
	return run, result
}

// checkForwarder requires that the faults and their replay expose a counter with a short memory, and no other.
func checkForwarder(t *testing.T, pkg string, memory time.Duration, text string) {
	t.Helper()
	faults, err := nemesis.Parse(text, 200*time.Millisecond)
	must(t, err)
	run, result := tryForwarder(t, pkg, memory, faults, t.TempDir())
	if len(result.Violations) == 0 {
		t.Fatalf("no violation; the events are %+v", run.Events)
	}
	replay, err := nemesis.Replay(run.Events)
	must(t, err)
	if _, result := tryForwarder(t, pkg, memory, replay, t.TempDir()); len(result.Violations) == 0 {
		t.Error("the replay has no violation")
	}
	_, result = tryForwarder(t, pkg, time.Hour, faults, t.TempDir())
	reached := slices.ContainsFunc(result.Coverage, func(row counts.Coverage) bool {
		return row.Reach == counts.Reached && strings.Contains(row.Detail, "single connections")
	})
	if result.AsClaimed != checker.AsClaimed || !reached {
		t.Errorf("the correct counter: %s (%s), with the coverage %+v", result.Judgement(), result.Why(), result.Coverage)
	}
}

func TestHoldsExposeARepeatedRequest(t *testing.T) {
	testtier.Full(t, "simulates trials")
	const memory = 500 * time.Millisecond
	checkForwarder(t, "", memory, "latency:all:stall:writes=4:for=1500ms")
	checkForwarder(t, "", 0, "loss:all:cut:writes=4")

	others, err := nemesis.Parse("partition,latency", 200*time.Millisecond)
	must(t, err)
	if _, result := tryForwarder(t, "", memory, others, t.TempDir()); len(result.Violations) > 0 {
		t.Errorf("faults of whole links expose the short memory too: %s", result.Why())
	}
}
