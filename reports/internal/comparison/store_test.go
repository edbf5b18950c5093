package comparison

import (
	"cmp"
	"context"
	"errors"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
	"github.com/rashomon-io/rashomon/reports/internal/view"
	"github.com/rashomon-io/rashomon/workloads"
)

const (
	ms           = time.Millisecond
	faultLength  = 6 * time.Second
	rest         = 3 * time.Second
	forever      = time.Hour
	stallLength  = 900 * ms
	untilRelapse = 200 * ms
	slowdown     = 600 * ms // before a clogged store stops answering
)

// How the reference store treats a request that it cannot serve.
const (
	refuses = "refuses"
	hangs   = "hangs"  // until the client's timeout
	queues  = "queues" // until it can serve, or the timeout
)

// A script says how the reference store responds to a fault at its leader, n1. Times count from the start of the fault.
type script struct {
	family, failure string
	// The other nodes serve from these times on, and n1 until these.
	readsFrom, writesFrom   time.Duration
	readsUntil, writesUntil time.Duration
	// lag delays replication. A failover discards what n1 has not replicated.
	lag time.Duration
	// rejoins is how long n1 stays down after the fault.
	rejoins time.Duration
	// relapses is how long no node serves from untilRelapse after the fault.
	relapses time.Duration
	// slow is added to the latency during the fault.
	slow time.Duration
	// stalls makes the whole machine stand still for stallLength, from that time on.
	stalls time.Duration
	// clogs makes all nodes answer ever more slowly from that time on, and then not at all for stallLength.
	clogs time.Duration
	// wipes adds a mixed fault that destroys all data.
	wipes bool
	// leaks lets data cross the partition.
	leaks bool
	// swaps gives the clients a compare-and-set. It needs a store without lag.
	swaps                  bool
	leaderOnly, noFailover bool
	anonymous              bool // the events name no leader
}

// A store is a scripted system, and its nemesis. Its clients share its memory.
type store struct {
	script
	mu     sync.Mutex
	cut    time.Time
	writes map[string][]write
}

type write struct {
	value int64
	at    time.Time
	node  string
}

func (*store) Name() string           { return "script" }
func (*store) Needs() []cluster.Fault { return nil }
func (*store) Possible(context.Context, cluster.World, []cluster.Node, map[cluster.Node]string) error {
	return nil
}

func (s *store) Play(_ context.Context, stage harness.Stage) error {
	e := history.Event{Type: history.Inject, Fault: 1, Family: s.family, Case: cases.Leader, Nodes: []string{"n1"}, NoLeader: s.anonymous}
	if s.family == "partition" {
		e.Links = []string{"n1>n2", "n2>n1", "n1>n3", "n3>n1"}
	}
	time.Sleep(time.Second)
	s.mu.Lock()
	s.cut = time.Now()
	s.mu.Unlock()
	stage.Record(e)
	if s.stalls > 0 {
		time.Sleep(s.stalls + stallLength)
		stage.Record(history.Event{Type: history.Stall, Took: stallLength})
	}
	time.Sleep(faultLength - time.Since(s.cut))
	e.Type = history.Heal
	stage.Record(e)
	time.Sleep(rest)
	if s.wipes {
		e = history.Event{Type: history.Inject, Fault: 2, Family: "kill", Case: cases.Mixed, Nodes: stage.Cluster.Nodes()}
		stage.Record(e)
		s.mu.Lock()
		clear(s.writes)
		s.mu.Unlock()
		time.Sleep(ms) // The scripted nodes keep answering, so they must not be down for long.
		e.Type = history.Heal
		stage.Record(e)
	}
	return nil
}

func (s *store) faulty(at time.Time) bool {
	return !s.cut.IsZero() && !at.Before(s.cut) && at.Sub(s.cut) < faultLength
}

func (s *store) discarded(w write) bool {
	unreplicated := w.at.Before(s.cut) && s.cut.Sub(w.at) < s.lag
	return !s.leaks && (unreplicated || s.faulty(w.at) && w.node == "n1")
}

// state reports whether a node serves now, and whether its role is to refuse.
func (s *store) state(node string, writing bool) (serves, follows bool, latency time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	from, until := s.readsFrom, s.readsUntil
	if writing {
		from, until = s.writesFrom, s.writesUntil
	}
	sinceRelapse := time.Since(s.cut) - faultLength - untilRelapse
	switch {
	case s.cut.IsZero():
		return true, s.leaderOnly && node != "n1", ms
	case sinceRelapse >= 0 && sinceRelapse < s.relapses:
		return false, false, ms
	case !s.faulty(time.Now()):
		return node != "n1" || time.Since(s.cut) >= faultLength+s.rejoins, s.leaderOnly && node != "n2", ms
	case node == "n1":
		return time.Since(s.cut) < until, false, ms + s.slow
	}
	return time.Since(s.cut) >= from, s.leaderOnly && node != "n2", ms + s.slow
}

// delay returns what overload adds to a request that begins now.
func (s *store) delay() time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	stalled, clogged := time.Since(s.cut)-s.stalls, time.Since(s.cut)-s.clogs
	switch {
	case s.cut.IsZero():
	case s.stalls > 0 && 0 <= stalled && stalled < stallLength:
		return stallLength - stalled
	case s.clogs > 0 && 0 <= clogged && clogged < slowdown:
		return timeout * clogged / slowdown
	case s.clogs > 0 && 0 <= clogged && clogged < slowdown+stallLength:
		return timeout
	}
	return 0
}

type client struct {
	store *store
	node  string
}

func (c client) await(ctx context.Context, writing bool) error {
	_, _, latency := c.store.state(c.node, writing)
	time.Sleep(latency + min(c.store.delay(), timeout))
	for ctx.Err() == nil {
		switch serves, follows, _ := c.store.state(c.node, writing); {
		case follows, !serves && c.store.failure == refuses:
			return harness.Definite(errors.New("not the leader"))
		case serves:
			return nil
		case c.store.failure == hangs:
			<-ctx.Done()
		default:
			time.Sleep(5 * ms)
		}
	}
	return ctx.Err()
}

func (c client) Write(ctx context.Context, key string, value int64) error {
	if err := c.await(ctx, true); err != nil {
		return err
	}
	c.store.mu.Lock()
	defer c.store.mu.Unlock()
	c.store.writes[key] = append(c.store.writes[key], write{value, time.Now(), c.node})
	return nil
}

func (c client) Read(ctx context.Context, key string) (int64, bool, error) {
	if err := c.await(ctx, false); err != nil {
		return 0, false, err
	}
	c.store.mu.Lock()
	defer c.store.mu.Unlock()
	value, found := c.get(key)
	return value, found, nil
}

// get returns the value that the client's node has. The caller holds the store's lock.
func (c client) get(key string) (value int64, found bool) {
	s := c.store
	for _, w := range slices.Backward(s.writes[key]) {
		visible := !s.discarded(w)
		switch {
		case s.cut.IsZero():
			visible = time.Since(w.at) >= s.lag
		case s.faulty(time.Now()) && c.node == "n1" && !s.leaks:
			visible = w.at.Before(s.cut) || w.node == "n1"
		}
		if visible {
			return w.value, true
		}
	}
	return 0, false
}

func (client) Close() error { return nil }

type swapper struct{ client }

func (c swapper) CompareAndSet(ctx context.Context, key string, old, value int64) (bool, error) {
	if err := c.await(ctx, true); err != nil {
		return false, err
	}
	c.store.mu.Lock()
	defer c.store.mu.Unlock()
	if had, found := c.get(key); !found || had != old {
		return false, nil
	}
	c.store.writes[key] = append(c.store.writes[key], write{value, time.Now(), c.node})
	return true, nil
}

const (
	clients = 12
	timeout = 250 * ms
)

// try runs the script in virtual time. It returns the run without its history, and how many writes the store discarded.
func (s script) try(t *testing.T) (entry view.Entry, discarded int) {
	t.Helper()
	s.family = cmp.Or(s.family, "partition")
	system := &store{script: s, writes: map[string][]write{}}
	idle := func(ctx context.Context, _ cluster.Env) error {
		<-ctx.Done()
		return nil
	}
	run, _, err := harness.Run(t.Context(), harness.Trial{
		Target: harness.Target{
			Name: "store", LeaderOnly: s.leaderOnly, NoFailover: s.noFailover,
			Claim:   history.Claim{CAP: "AP", Expect: []string{"stale read", "lost commit"}},
			Program: func(cluster.Place) cluster.Program { return cluster.Program{Run: idle} },
			Open: func(_ context.Context, _ cluster.Cluster, node cluster.Node) (harness.Client, error) {
				if s.swaps {
					return swapper{client{system, node}}, nil
				}
				return client{system, node}, nil
			},
		},
		World: sim.World(), Workload: workloads.Register{}, Nemesis: system, Nodes: 3, Concurrency: clients, Rate: 300, Timeout: timeout,
		Quiet: 2 * time.Second, Duration: time.Second + faultLength + rest, Recovery: time.Second, Seed: 1, Dir: filepath.Join(t.TempDir(), "run"),
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, writes := range system.writes {
		discarded += xslices.Count(writes, system.discarded)
	}
	// The nodes share memory, so the world saw no traffic that the fault could have cut.
	run.Events = slices.DeleteFunc(run.Events, func(e history.Event) bool { return e.Type == history.Coverage })
	result := checker.Check(t.Context(), run, checker.Register, checker.Options{})
	run.History = history.History{}
	return view.Entry{Run: run, Result: result}, discarded
}
