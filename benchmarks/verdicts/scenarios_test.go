package verdicts

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/describe/scenario"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/workloads"
)

// A writeRule returns the error with which a node refuses a write, before or after a scenario's fault.
type writeRule func(node, key string, faulted bool) error

var (
	errSafeMode = errors.New("safe mode")
	errReplica  = harness.Definite(errors.New("read-only replica"))
)

func acceptAll(string, string, bool) error { return nil }

// afterFault makes nodes refuse writes for good.
func afterFault(err error, victims ...string) writeRule {
	return func(node, _ string, faulted bool) error {
		return errorIf(faulted && strings.Contains(strings.Join(victims, " "), node), err)
	}
}

// primaries lets one node write before the fault, and one after it.
func primaries(err error, before, after string) writeRule {
	return func(node, _ string, faulted bool) error {
		return errorIf(!faulted && node != before || faulted && node != after, err)
	}
}

func errorIf(condition bool, err error) error {
	if condition {
		return err
	}
	return nil
}

// A scripted store has linearizable registers. It is empty in each new cluster.
type scripted struct {
	rule writeRule

	mu      sync.Mutex
	values  map[string]int64
	faulted bool
	plays   int // of the scenario's function
}

type scriptedClient struct {
	*scripted
	node string
}

func (c scriptedClient) Close() error { return nil }

func (c scriptedClient) Read(_ context.Context, key string) (int64, bool, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	value, found := c.values[key]
	return value, found, nil
}

func (c scriptedClient) Write(_ context.Context, key string, value int64) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	err := c.rule(c.node, key, c.faulted)
	if err == nil {
		c.values[key] = value
	}
	return err
}

// A script is the function of a scenario, with a view into the store.
type script struct {
	*scenario.Run
	store *scripted
}

func (s script) fault() {
	s.Inject("kill:n3")
	time.Sleep(time.Second)
	s.store.mu.Lock()
	s.store.faulted = true
	s.store.mu.Unlock()
	s.Heal()
}

func (s script) write(node string, value int64) {
	if err := s.Write(node, "x", value); err != nil {
		s.Fatal(err)
	}
}

func (s script) read(node string) {
	if _, _, err := s.Read(node, "x"); err != nil {
		s.Fatal(err)
	}
}

func (s script) wantKeys(want int) {
	s.store.mu.Lock()
	got := len(s.store.values)
	s.store.mu.Unlock()
	if got != want {
		s.Fatalf("the store has %d keys", got)
	}
}

func writeAndFault(s script) { s.write("n1", 1); s.fault() }

func readAndFault(s script) { s.read("n1"); s.fault() }

func replicateAndFault(s script) { s.Address("n2"); writeAndFault(s) }

func countKeys(s script) { s.write("n1", 1); s.wantKeys(1); s.fault() }

func countKeysAtEnd(s script) { writeAndFault(s); s.wantKeys(1) }

func failOnce(s script) {
	writeAndFault(s)
	if s.store.plays == 1 {
		s.Fatal("a rare defect")
	}
}

func acrossNodes(s script) { s.write("n1", 1); s.read("n3") }

func atOneNode(s script) { s.write("n1", 1); s.read("n1"); s.read("n1"); s.read("n3") }

func refuseOwnKeys(_, key string, _ bool) error { return errorIf(key != "x", errReplica) }

var scenarioCells = map[string]struct {
	rule      writeRule
	steps     func(script)
	guarantee string
	want      checker.Conformance
	says      string
	plays     int
}{
	"all nodes write":              {acceptAll, writeAndFault, "", pass, "no violations", 1},
	"all nodes write, no step did": {acceptAll, readAndFault, "", pass, "no violations", 1},
	"one node fails writes":        {afterFault(errSafeMode, "n3"), writeAndFault, "", fail, "no recovery", 2},
	"one node refuses writes":      {afterFault(errReplica, "n3"), writeAndFault, "", fail, "no recovery", 2},
	"two nodes refuse writes":      {afterFault(errReplica, "n2", "n3"), writeAndFault, "", fail, "no recovery", 2},
	"one refuses, no step wrote":   {afterFault(errReplica, "n3"), readAndFault, "", fail, "no recovery", 2},
	"all refuse writes":            {afterFault(errReplica, nodes[:]...), writeAndFault, "", fail, "no recovery", 1},
	"all refuse, no step wrote":    {afterFault(errReplica, nodes[:]...), readAndFault, "", fail, "no recovery", 2},
	"primary stops, no step wrote": {primaries(errReplica, "n1", ""), readAndFault, "", fail, "no recovery", 2},

	"fixed primary":             {primaries(errReplica, "n1", "n1"), writeAndFault, "", pass, "no violations", 1},
	"demoted primary":           {primaries(errReplica, "n1", "n2"), writeAndFault, "", pass, "no violations", 1},
	"steps make replicas":       {afterFault(errReplica, "n2", "n3"), replicateAndFault, "", pass, "may have set up replication", 1},
	"steps make one replica":    {afterFault(errReplica, "n2"), replicateAndFault, "", pass, "may have set up replication", 1},
	"never writable":            {primaries(errReplica, "", ""), readAndFault, "", pass, "no violations", 1},
	"refuses Rashomon's keys":   {refuseOwnKeys, writeAndFault, "", pass, "they refuse the keys rashomon.*", 2},
	"counts keys":               {acceptAll, countKeys, "", pass, "no violations", 1},
	"counts keys, node refuses": {afterFault(errReplica, "n3"), countKeys, "", pass, "whether n3 would accept writes again", 3},
	"counts keys at the end":    {afterFault(errReplica, "n3"), countKeysAtEnd, "", fail, "an unexpected violation (no recovery)", 2},
	"assertion fails once":      {afterFault(errReplica, "n3"), failOnce, "", fail, "a rare defect", 1},

	"own write across nodes":  {acceptAll, acrossNodes, "read your writes", pass, `not tested "read your writes"`, 1},
	"no write at all":         {acceptAll, readAndFault, "read your writes", pass, `not tested "read your writes"`, 1},
	"own write at one node":   {acceptAll, atOneNode, "read your writes", pass, "sessions across nodes", 1},
	"monotonic at one node":   {acceptAll, atOneNode, "monotonic reads", pass, "each node has its own (monotonic reads)", 1},
	"causal across nodes":     {acceptAll, acrossNodes, "causal", pass, `not tested "causal"`, 1},
	"sequential across nodes": {acceptAll, acrossNodes, "sequential", pass, `not tested "sequential"`, 1},
	"sequential at one node":  {acceptAll, atOneNode, "sequential", pass, "each node has its own (sequential)", 1},
}

func TestScenarios(t *testing.T) {
	testtier.Full(t, "simulates trials")
	for name, c := range scenarioCells {
		t.Run(name, func(t *testing.T) {
			store := &scripted{rule: c.rule}
			trial := harness.Trial{Target: store.target(), World: sim.World(), Workload: workloads.Register{}, Nodes: len(nodes), Seed: 1, Dir: t.TempDir()}
			if c.guarantee != "" {
				trial.Target.Claim = history.Claim{Guarantees: []string{c.guarantee}}
			}
			trial, err := scenario.Apply(trial, scenario.Config{T: t, Steps: func(run *scenario.Run) {
				store.plays++
				c.steps(script{run, store})
			}})
			if err != nil {
				t.Fatal(err)
			}
			wantVerdict(t, trial, c.want, c.says)
			if store.plays != c.plays {
				t.Errorf("the function ran %d times, want %d", store.plays, c.plays)
			}
		})
	}
}

func (s *scripted) target() harness.Target {
	target := harness.Target{
		Name:    "scripted",
		Program: func(cluster.Place) cluster.Program { return cluster.Program{Run: exchangeHeartbeats} },
		Ready: func(context.Context, cluster.Cluster) error {
			s.values, s.faulted = map[string]int64{}, false
			return nil
		},
		Open: func(_ context.Context, _ cluster.Cluster, node cluster.Node) (harness.Client, error) {
			return scriptedClient{s, node}, nil
		},
	}
	target.Defaults.Timeouts.Recovery = 5 * time.Second
	return target
}
