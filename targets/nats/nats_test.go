package nats

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/targets/internal/nodetest"
	"github.com/rashomon-io/rashomon/workloads"
)

func TestParseOptions(t *testing.T) {
	for text, want := range map[string]Options{
		"":                              {},
		"sync_interval=2m,reads=leader": {},
		"sync_interval=always":          {alwaysSync: true},
		"reads=direct,version=2.10.22":  {directReads: true, Version: "2.10.22"},
		"version=2.9.25,upgrade=2.12.1": {Version: "2.9.25", upgrade: "2.12.1"},
	} {
		got, err := ParseOptions(text)
		if diff := cmp.Diff(want, got, cmp.AllowUnexported(Options{})); diff != "" || err != nil {
			t.Errorf("%q: %v %s", text, err, diff)
		}
		again, err := ParseOptions(got.String())
		if diff := cmp.Diff(want, again, cmp.AllowUnexported(Options{})); diff != "" || err != nil {
			t.Errorf("%q again: %v %s", got, err, diff)
		}
	}
}

func TestNoUpgrade(t *testing.T) {
	for _, text := range []string{"upgrade=2.12.1", "version=2.12.1,upgrade=2.9.25"} {
		if _, err := ParseOptions(text); err == nil {
			t.Errorf("%s is accepted", text)
		}
	}
}

// The IDs are of servers with these names, as the command nats shows them.
func TestPeerID(t *testing.T) {
	for node, want := range map[cluster.Node]string{"n1-lon": "4FFRXkOw", "n1-nyc": "chC4jxAp"} {
		if got := peerID(node); got != want {
			t.Errorf("%s is %s, want %s", node, got, want)
		}
	}
	if diff := cmp.Diff([]cluster.Node{"n2", "n1", "n6"}, group{Leader: "n2", Replicas: []replica{{Peer: peerID("n6")}, {Peer: peerID("n1")}}}.nodes()); diff != "" {
		t.Error(diff)
	}
}

// Who leaves may lack what he likes. If another one does, what only the two others have could be lost.
func TestSpares(t *testing.T) {
	streams := group{Leader: "n1", Replicas: []replica{{peerID("n2"), true}, {peerID("n3"), false}}}
	for node, want := range map[cluster.Node]bool{"n1": false, "n2": false, "n3": true} {
		if got := streams.spares(node); got != want {
			t.Errorf("%s may leave: %t, want %t", node, got, want)
		}
	}
}

func TestOutcome(t *testing.T) {
	for _, c := range []struct {
		err      error
		definite bool
	}{
		{nats.ErrNoResponders, true},
		{&jetstream.APIError{ErrorCode: jetstream.JSErrCodeStreamWrongLastSequence}, false},
		{&jetstream.APIError{ErrorCode: 10008, Description: "JetStream system temporarily unavailable"}, false},
		{nats.ErrConnectionClosed, false},
		{context.DeadlineExceeded, false},
	} {
		if got := harness.IsDefinite(outcome(c.err)); got != c.definite {
			t.Errorf("%v: definite %t, want %t", c.err, got, c.definite)
		}
	}
}

// A set of which JetStream tells only the first part is not read: the rest would seem lost.
func TestElementsAreAll(t *testing.T) {
	for total, whole := range map[int]bool{2: true, 3: false} {
		told, err := parse(&nats.Msg{Data: fmt.Appendf(nil, `{"total": %d, "state": {"subjects": {"set.1": 1, "set.7": 1}}}`, total)})
		if err != nil {
			t.Fatal(err)
		}
		if elements, err := told.elements(); (err == nil) != whole || whole && len(elements) != 2 {
			t.Errorf("of %d: %v, %v", total, elements, err)
		}
	}
}

// trio runs a test on three servers that are prepared.
func trio(t *testing.T, options Options, test func(*testing.T, *nodetest.Cluster, harness.Target)) {
	t.Parallel()
	target, world := Target(options), process.World()
	c := nodetest.StartIn(t, world, target, 3, cluster.CutFault, cluster.KillFault)
	test(t, c, target)
}

func TestConforms(t *testing.T) {
	testtier.Nightly(t, "builds and runs NATS")
	trio(t, Options{alwaysSync: true}, func(t *testing.T, c *nodetest.Cluster, target harness.Target) {
		c.Conforms(target)
		c.ProbeSeesWrite(target)
		c.Elected(target)
	})
}

// A replica that is cut off answers direct reads from the past, and no others; its clients
// can change nothing.
func TestMinority(t *testing.T) {
	testtier.Nightly(t, "builds and runs NATS")
	trio(t, Options{directReads: true}, func(t *testing.T, c *nodetest.Cluster, target harness.Target) {
		open := func(options Options, node cluster.Node) *client {
			opened, err := options.open(t.Context(), c, node)
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { opened.Close() })
			return opened.(*client)
		}
		c.Eventually(func(ctx context.Context) error { return open(Options{}, "n1").Write(ctx, "x", 1) })
		var leader cluster.Node
		c.Eventually(func(ctx context.Context) (err error) {
			leader, err = target.Leader(ctx, c)
			return err
		})
		follower := map[bool]cluster.Node{true: "n2", false: "n1"}[leader == "n1"]
		old := open(Options{directReads: true}, follower)
		reads := func(want int64) func(context.Context) error {
			return func(ctx context.Context) error {
				if value, found, err := old.Read(ctx, "x"); err != nil || !found || value != want {
					return fmt.Errorf("%s reads %d (found: %t): %v", follower, value, found, err)
				}
				return nil
			}
		}
		c.Eventually(func(ctx context.Context) error { // replicas begin to answer when they have caught up
			c.Isolate(follower)
			err := reads(1)(ctx)
			if err != nil {
				c.Heal()
			}
			return err
		})
		c.Eventually(func(ctx context.Context) error { return open(Options{}, leader).Write(ctx, "x", 2) })
		c.Eventually(reads(1)) // some are sent to others, in vain
		ctx, cancel := context.WithTimeout(t.Context(), 500*time.Millisecond)
		defer cancel()
		if _, _, err := open(Options{}, follower).Read(ctx, "x"); err == nil {
			t.Error("a server that is cut off answers for the leader")
		}
		if err := open(Options{}, follower).Write(ctx, "x", 3); err == nil {
			t.Error("a server that is cut off acknowledges a write")
		}
		c.Heal()
		c.Eventually(reads(2))
	})
}

// What is missing in the middle of a log is left out, and no end of it.
func TestLogWithAHole(t *testing.T) {
	testtier.Nightly(t, "builds and runs NATS")
	trio(t, Options{}, func(t *testing.T, c *nodetest.Cluster, target harness.Target) {
		opened, err := target.Open(t.Context(), c, "n1")
		if err != nil {
			t.Fatal(err)
		}
		defer opened.Close()
		client := opened.(*client)
		var want []workloads.Entry
		for offset := range int64(10) {
			if _, err := client.Append(t.Context(), 100+offset); err != nil {
				t.Fatal(err)
			}
			if offset < 3 || offset > 6 {
				want = append(want, workloads.Entry{Offset: offset + 1, Value: 100 + offset})
				continue
			}
			if _, err := client.ask(t.Context(), "STREAM.MSG.DELETE."+log, map[string]any{"seq": offset + 1}); err != nil {
				t.Fatal(err)
			}
		}
		for most, want := range map[int][]workloads.Entry{100: want, 5: want[:5], 3: want[:3], 1: want[:1]} {
			got, err := client.Entries(t.Context(), 0, most)
			if diff := cmp.Diff(want, got); diff != "" || err != nil {
				t.Errorf("%d entries: %v %s", most, err, diff)
			}
		}
	})
}

// What cannot have been sent was certainly not done.
func TestNobodyThere(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	nobody := &client{address: "127.0.0.1:1", get: throughLeader}
	if _, err := nobody.Append(ctx, 1); !harness.IsDefinite(err) {
		t.Errorf("%v", err)
	}
}
