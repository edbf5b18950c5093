package verdicts

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/compare"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/reports"
	"github.com/rashomon-io/rashomon/workloads"
)

// A forwarder is a linearizable store whose leader does all the work. Its fields say what faults do to its service.
type forwarder struct {
	// failover is how long the other nodes take to replace a leader that they do not hear. Under a partition, they
	// take cutFailover if that is set.
	failover, cutFailover time.Duration
	// With needsNoQuorum, a leader that is cut off goes on serving.
	needsNoQuorum bool
	namesLeader   bool
	// From the first fault until it is restarted or heals has passed, n2 fails so many of twenty requests, or of twenty writes.
	failing    int
	onlyWrites bool
	everywhere bool // as n2
	heals      time.Duration
	// With replicas, only the leader accepts writes.
	replicas bool
	// With leaderOnly, the other nodes refuse reads too.
	leaderOnly bool
	// With deadShard, writes to half of the keys hang from the first fault on, although the first ones take effect.
	deadShard bool
	// From the first fault on, each request takes latency.
	latency time.Duration
}

const (
	heartbeatEvery = 100 * time.Millisecond
	suspectAfter   = 4 * heartbeatEvery
	// curable is how long n2 must have failed for a restart to cure it, because the harness waits only after some seconds.
	curable = 8 * time.Second
)

type availabilityCell struct {
	forwarder
	faults     string
	claim      history.Claim
	noFailover bool
	// parallel, if positive, replaces the clients by a load with so many runs at a time.
	parallel int
	clients  int
	rate     float64
	seed     uint64
	want     checker.Conformance
	says     []string
	omits    string
}

var (
	stuck       = forwarder{failover: forever}
	stuckLeader = forwarder{failover: forever, namesLeader: true}
	generous    = history.Claim{Guarantees: []string{"unavailable for at most 1m"}}
	partial     = history.Claim{Available: history.WithPartialPartitions}
	bounded     = history.Claim{Guarantees: []string{"unavailable for at most 10s"}}
	majority    = history.Claim{Available: history.WithMajority}
	claimed     = history.Claim{Available: history.WithMajority, Guarantees: bounded.Guarantees}
	// The failure ends with the line that declares it intended.
	noFailover = []string{"the other nodes served nothing for 4", "If that is intended, add NoFailover: true to the Target."}
)

var availabilityCells = map[string]availabilityCell{
	"failover":                 {forwarder: forwarder{failover: 8 * time.Second}, faults: "partition:n1,kill:n1", want: pass, omits: "failover"},
	"failover, claimed":        {forwarder: forwarder{failover: 3 * time.Second, namesLeader: true}, faults: "partition,kill", claim: claimed, want: pass, says: []string{"held"}, omits: "failover"},
	"failover, bounded":        {forwarder: forwarder{failover: 8 * time.Second}, faults: "partition:n1", claim: bounded, want: pass, says: []string{"held"}, omits: "failover"},
	"none when cut off":        {forwarder: stuck, faults: "partition", want: fail, says: append(noFailover, "n1 was cut off")},
	"none when killed":         {forwarder: stuck, faults: "kill:one", want: fail, says: append(noFailover, "n1 was down")},
	"none, leader named":       {forwarder: stuckLeader, faults: "partition", want: fail, says: noFailover},
	"none only when cut off":   {forwarder: forwarder{failover: time.Second, cutFailover: forever}, faults: "partition:one,kill:one", want: fail, says: noFailover},
	"none, bounded":            {forwarder: stuck, faults: "partition", claim: bounded, want: fail, says: []string{"unavailable for at most 10s", "add NoFailover: true"}},
	"none, only available":     {forwarder: stuck, faults: "partition", claim: majority, want: fail, says: noFailover},
	"none, claimed":            {forwarder: stuck, faults: "partition", claim: claimed, want: fail, says: []string{"unavailable for at most 10s"}},
	"none, declared":           {forwarder: stuck, faults: "partition", claim: bounded, noFailover: true, want: pass, says: []string{"held"}, omits: "failover"},
	"none, allowed":            {forwarder: stuck, faults: "partition", claim: history.Claim{Allow: []string{"no failover"}}, want: pass},
	"none under a one-way cut": {forwarder: stuckLeader, faults: "partition:leader-deaf", want: pass, omits: "No node took over"},
	"one-way cut, claimed":     {forwarder: stuckLeader, faults: "partition:leader-deaf", claim: partial, want: fail, says: append(noFailover, "n1 was partly cut off")},
	"none without a majority":  {forwarder: stuck, faults: "kill:n1,n2:for=50s", want: pass, omits: "no failover"},
	"none, liveness":           {forwarder: stuckLeader, faults: "kill:leader:for=2s:every=4s,liveness", want: fail, says: []string{"no progress"}},
	"none, clocks set right":   {forwarder: stuckLeader, faults: "kill:leader,clock", want: fail, says: noFailover},
	"too slow":                 {forwarder: forwarder{failover: 50 * time.Second, namesLeader: true}, faults: "kill:leader", want: fail, says: noFailover},
	"slow, within the bound":   {forwarder: forwarder{failover: 50 * time.Second, namesLeader: true}, faults: "kill:leader", claim: generous, want: pass, says: []string{"held"}},
	"slower than the bound":    {forwarder: forwarder{failover: 15 * time.Second, namesLeader: true}, faults: "kill", claim: bounded, want: fail, says: []string{"unavailable for at most 10s"}},
	"an absence tests a bound": {forwarder: forwarder{namesLeader: true}, faults: "partition,kill", claim: bounded, want: pass, says: []string{"held"}, omits: "outlasted the bound"},

	"nearly all fail":         {forwarder: forwarder{failing: 19}, faults: "partition:n3:reset", want: fail, says: []string{"n2 did not recover", "(95 %) failed"}},
	"nine in ten fail":        {forwarder: forwarder{failing: 18}, faults: "partition:n3:reset", want: fail, says: []string{"n2 did not recover", "(90 %) failed"}},
	"writes fail":             {forwarder: forwarder{failing: 19, onlyWrites: true}, faults: "partition:n3:reset", want: fail, says: []string{"nearly all updates"}},
	"fail until restart":      {forwarder: forwarder{failing: 19}, faults: "partition:n3:reset,kill:n2", seed: 2, want: fail, says: []string{"n2 did not recover within 1m0s"}},
	"half fail":               {forwarder: forwarder{failing: 10}, faults: "partition:n3:reset", want: fail, says: []string{"n2 did not recover", "(50 %) failed", `Allow: []string{"no recovery"}`}},
	"half fail, allowed":      {forwarder: forwarder{failing: 10}, faults: "partition:n3:reset", claim: history.Claim{Allow: []string{"no recovery"}}, want: pass},
	"half fail until restart": {forwarder: forwarder{failing: 10}, faults: "partition:n3:reset,kill:n2", seed: 2, want: fail, says: []string{"n2 did not recover"}},
	"half fail for a while":   {forwarder: forwarder{failing: 10, heals: 50 * time.Second}, faults: "partition:n3:reset", want: pass, omits: "recover"},
	"a quarter fail":          {forwarder: forwarder{failing: 5}, faults: "partition:n3:reset", want: fail, says: []string{"n2 did not recover"}},
	"one in twenty fails":     {forwarder: forwarder{failing: 1}, faults: "partition:n3:reset", want: pass, omits: "recover"},
	"dead shard, few clients": {forwarder: forwarder{deadShard: true}, faults: "partition:n3:reset", clients: 3, want: fail, says: []string{"did not recover"}},
	"few clients":             {forwarder: forwarder{namesLeader: true}, faults: "partition,kill", clients: 3, want: pass, omits: "recover"},
	"nearly all runs fail":    {forwarder: forwarder{failing: 19}, faults: "partition:n3:reset", parallel: 1, want: fail, says: []string{"n2 did not recover"}},
	"runs fail everywhere":    {forwarder: forwarder{failing: 19, everywhere: true}, faults: "partition:n3:reset", parallel: 3, want: fail, says: []string{"did not recover"}},
	"runs recover":            {forwarder: forwarder{failing: 19, everywhere: true, heals: 50 * time.Second}, faults: "partition:n3:reset", parallel: 3, want: pass, omits: "recover"},
	"no failover for runs":    {forwarder: stuck, faults: "kill:n1", parallel: 1, want: fail, says: []string{"no failover"}},
	"runs stay at the leader": {forwarder: forwarder{failover: forever, needsNoQuorum: true}, faults: "partition:leader", parallel: 1, want: pass, says: []string{"all updates went to n1"}},
	"runs stay, claimed":      {forwarder: forwarder{failover: forever, needsNoQuorum: true}, faults: "partition:leader", claim: claimed, parallel: 1, want: undecided, says: []string{"no update went to the majority"}, omits: "held"},
	"slow runs, short kills":  {forwarder: stuck, faults: "kill:one", parallel: 1, rate: 3, want: fail, says: []string{"no failover"}},
	"fail for a while":        {forwarder: forwarder{failing: 19, heals: 50 * time.Second}, faults: "partition:n3:reset", want: pass, omits: "recover"},
	"slower than the timeout": {forwarder: forwarder{latency: 400 * time.Millisecond}, faults: "partition:n3:reset,kill:n3", want: pass, omits: "not recover"},
	"only leader, fails":      {forwarder: forwarder{failing: 19, everywhere: true, leaderOnly: true}, faults: "partition:n3:reset", want: fail, says: []string{"n1 did not recover"}},
	"only leader, changes":    {forwarder: forwarder{leaderOnly: true, namesLeader: true}, faults: "partition,kill", want: pass, omits: "recover"},
	"demoted primary":         {forwarder: forwarder{replicas: true, namesLeader: true}, faults: "partition:leader", want: pass, omits: "recover"},
	"dead shard":              {forwarder: forwarder{deadShard: true}, faults: "partition:n3:reset", want: fail, says: []string{"no node served updates of k"}},
	"dead shard, low rate":    {forwarder: forwarder{deadShard: true}, faults: "partition:n3:reset:for=1s", rate: 10, want: fail, says: []string{"no node served updates of k"}},
	"dead shard, seed 2":      {forwarder: forwarder{deadShard: true}, faults: "partition:n3:reset", seed: 2, want: fail, says: []string{"no node served updates of k"}},
}

func TestAvailability(t *testing.T) {
	testtier.Full(t, "simulates minutes of load")
	for name, c := range availabilityCells {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			run, result, err := harness.Run(t.Context(), c.trial(t))
			if err != nil {
				t.Fatal(err)
			}
			text := strings.Join(strings.Fields(harness.Summary(run, result)), " ")
			text = strings.ReplaceAll(text, run.Dir, "")
			if result.AsClaimed != c.want {
				t.Errorf("got %s, want %s: %s", result.AsClaimed, c.want, text)
			}
			for _, words := range c.says {
				if !strings.Contains(text, words) {
					t.Errorf("the result lacks %q: %s", words, text)
				}
			}
			if c.omits != "" && strings.Contains(text, c.omits) {
				t.Errorf("the result has %q: %s", c.omits, text)
			}
		})
	}
}

// A comparison takes a missing failover as its result once the measurement has waited for the whole timeout.
func TestComparisonWithoutFailover(t *testing.T) {
	testtier.Full(t, "simulates minutes of load")
	system := func(name string, f forwarder) compare.System {
		return compare.System{Name: name, Trial: func(uint64) (harness.Trial, error) {
			trial := availabilityCell{forwarder: f, faults: "partition,kill"}.trial(t)
			trial.Target.Name = name
			return trial, nil
		}}
	}
	systems := []compare.System{system("elects", forwarder{failover: time.Second, namesLeader: true}), system("stuck", stuck)}
	result, err := compare.Run(t.Context(), systems, compare.Options{Seed: 1, Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	var screen strings.Builder
	reports.ComparisonSummary(&screen, result.Comparison)
	text := strings.Join(strings.Fields(screen.String()), " ")
	if strings.Contains(text, "ndecided") || !strings.Contains(text, "stuck no (45 s) no (45 s)") || !strings.Contains(text, "did not fail over: leader cut off for 45 s; leader killed for 45 s") {
		t.Errorf("the cells do not say that there was no failover:\n%s", &screen)
	}
	for _, s := range result.Comparison.Systems {
		for _, c := range s.Cases {
			if want := s.Name == "stuck" && c.Role == "leader"; want != (c.NoFailover > 0) {
				t.Errorf("%s, %s %s: NoFailover is %v", s.Name, c.Role, c.Family, c.NoFailover)
			}
		}
	}
}

func (c availabilityCell) trial(t *testing.T) harness.Trial {
	faults, err := nemesis.Parse(c.faults, 0)
	if err != nil {
		t.Fatal(err)
	}
	target := c.target("forwarder")
	target.Claim, target.NoFailover = c.claim, c.noFailover
	var workload harness.Workload = workloads.Register{}
	if c.parallel > 0 {
		target.Drivers = drivers.Pair{Load: loadOf(target), Parallel: c.parallel}.Plan
		workload, _ = workloads.ByName(driverrun.Workload)
	}
	return harness.Trial{
		Target: target, World: sim.World(), Workload: workload, Nemesis: faults,
		Nodes: len(nodes), Concurrency: c.clients, Rate: cmp.Or(c.rate, 60), Seed: cmp.Or(c.seed, 1), Dir: t.TempDir(),
	}
}

// loadOf returns a driver that connects to its node, and writes once.
func loadOf(target harness.Target) *drivers.Driver {
	return &drivers.Driver{Name: "load", Timeout: time.Second, Run: func(ctx context.Context, call drivers.Call) error {
		conn, err := call.Cluster.Dial(ctx, call.Cluster.ClientAddress(call.Node, ""))
		if err != nil {
			return err
		}
		_, _ = conn.Read(make([]byte, 1))
		_ = conn.Close()
		client, _ := target.Open(ctx, call.Cluster, call.Node)
		return client.(forwarderClient).Write(ctx, "k1", int64(call.Number))
	}}
}

func (f forwarder) target(name string) harness.Target {
	s := &runningForwarder{
		forwarder: f, leader: nodes[n1], envs: map[string]cluster.Env{}, heard: map[[2]string]time.Time{}, ran: map[string]time.Time{},
		requests: map[bool]int{}, values: map[string]int64{},
	}
	target := harness.Target{
		Name:       name,
		LeaderOnly: f.leaderOnly,
		Program:    func(cluster.Place) cluster.Program { return cluster.Program{Run: s.serve} },
		Ready:      func(ctx context.Context, _ cluster.Cluster) error { return sleep(ctx, suspectAfter) },
		Open: func(_ context.Context, _ cluster.Cluster, node cluster.Node) (harness.Client, error) {
			return forwarderClient{s, node}, nil
		},
	}
	if f.namesLeader {
		target.Leader = func(context.Context, cluster.Cluster) (cluster.Node, error) {
			s.mu.Lock()
			defer s.mu.Unlock()
			return s.leader, nil
		}
	}
	return target
}

type runningForwarder struct {
	forwarder

	mu       sync.Mutex
	leader   string
	heard    map[[2]string]time.Time // when the first node last had a heartbeat from the second
	ran      map[string]time.Time    // when each node last ran
	envs     map[string]cluster.Env  // of the nodes that run
	damaged  time.Time               // when a node first missed another
	repaired bool                    // by a restart of n2
	requests map[bool]int            // the writes and the reads that n2 may have failed
	values   map[string]int64
}

// serve exchanges heartbeats, from which the store learns of the faults.
func (s *runningForwarder) serve(ctx context.Context, env cluster.Env) error {
	self := env.Place.Node
	listener, err := env.Network.Listen(env.Place.Listen)
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	s.locked(func() {
		s.envs[self] = env
		if self == nodes[n2] && !s.damaged.IsZero() && time.Since(s.damaged) > curable {
			s.repaired = true
		}
	})
	defer s.locked(func() {
		if s.envs[self].Network == env.Network { // Otherwise the node has already been started again.
			delete(s.ran, self)
			delete(s.envs, self)
		}
	})
	var group sync.WaitGroup
	defer group.Wait()
	group.Go(func() {
		for sleep(ctx, heartbeatEvery) == nil {
			s.locked(func() { s.tick(self) })
			for _, peer := range nodes {
				group.Go(func() { s.reaches(ctx, self, peer) })
			}
		}
	})
	for {
		conn, err := listener.Accept()
		if err != nil {
			return nil
		}
		_, _ = conn.Write([]byte{1})
		_ = conn.Close()
	}
}

// reaches sends a message from a node to a peer, and reports whether that has answered.
func (s *runningForwarder) reaches(ctx context.Context, node, peer string) bool {
	var env cluster.Env
	s.locked(func() { env = s.envs[node] })
	if env.Network == nil || node == peer {
		return env.Network != nil
	}
	ctx, cancel := context.WithTimeout(ctx, heartbeatEvery)
	defer cancel()
	conn, err := env.Network.Dial(ctx, env.Place.Peers[peer])
	if err != nil {
		return false
	}
	context.AfterFunc(ctx, func() { _ = conn.Close() })
	if _, err := conn.Read(make([]byte, 1)); err != nil {
		return false
	}
	s.locked(func() { s.heard[[2]string{node, peer}] = time.Now() })
	return true
}

// forward returns an error unless the node reaches the leader, and that a quorum.
func (s *runningForwarder) forward(ctx context.Context, node string) error {
	var leader string
	var latency time.Duration
	s.locked(func() {
		leader = s.leader
		if !s.damaged.IsZero() {
			latency = s.latency
		}
	})
	if err := sleep(ctx, latency); err != nil {
		return err
	}
	confirms := func(peer string) bool { return peer != leader && s.reaches(ctx, leader, peer) }
	if s.reaches(ctx, node, leader) && (node != leader || s.needsNoQuorum || slices.ContainsFunc(nodes[:], confirms)) {
		return nil
	}
	return harness.Definite(errors.New("no leader"))
}

func (s *runningForwarder) locked(do func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	do()
}

func (s *runningForwarder) silence(node, peer string) time.Duration {
	if node == peer {
		return time.Since(s.ran[node])
	}
	return time.Since(s.heard[[2]string{node, peer}])
}

func (s *runningForwarder) hasQuorum(node string) bool {
	return len(filter(nodes[:], func(peer string) bool { return s.silence(node, peer) < suspectAfter })) > len(nodes)/2
}

func (s *runningForwarder) tick(self string) {
	s.ran[self] = time.Now()
	if len(s.values) == 0 { // The cluster is still starting.
		return
	}
	missesPeer := slices.ContainsFunc(nodes[:], func(peer string) bool { return s.silence(self, peer) > suspectAfter })
	if missesPeer && s.damaged.IsZero() {
		s.damaged = time.Now()
	}
	takes := s.failover
	if leaderRuns := s.silence(s.leader, s.leader) < suspectAfter; leaderRuns {
		takes = cmp.Or(s.cutFailover, takes)
	}
	if s.hasQuorum(self) && s.silence(self, s.leader)-suspectAfter > takes {
		s.leader = self
	}
}

// refusal returns why a node does not serve a request, or nil.
func (s *runningForwarder) refusal(node string, writes bool) error {
	switch {
	case node != s.leader && (s.leaderOnly || s.replicas && writes):
		return errors.New("read-only replica")
	case node != nodes[n2] && !s.everywhere, s.onlyWrites && !writes, s.damaged.IsZero(), s.repaired:
		return nil
	case s.heals > 0 && time.Since(s.damaged) > s.heals:
		return nil
	}
	s.requests[writes]++
	if s.requests[writes]*s.failing%20 < s.failing { // evenly spread
		return errors.New("use of a closed connection")
	}
	return nil
}

type forwarderClient struct {
	*runningForwarder
	node string
}

func (c forwarderClient) Close() error { return nil }

func (c forwarderClient) Read(ctx context.Context, key string) (value int64, found bool, _ error) {
	if err := c.forward(ctx, c.node); err != nil {
		return 0, false, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := c.refusal(c.node, false); err != nil {
		return 0, false, err
	}
	value, found = c.values[key]
	return value, found, nil
}

func (c forwarderClient) Write(ctx context.Context, key string, value int64) (err error) {
	if err := c.forward(ctx, c.node); err != nil {
		return err
	}
	hangs := false
	c.locked(func() {
		err = c.refusal(c.node, true)
		hangs = c.deadShard && !c.damaged.IsZero() && key[len(key)-1]%2 == 0
		if err == nil && (!hangs || time.Since(c.damaged) < time.Second) {
			c.values[key] = value
		}
	})
	if err != nil {
		return harness.Definite(err)
	}
	if hangs {
		<-ctx.Done()
	}
	return ctx.Err()
}
