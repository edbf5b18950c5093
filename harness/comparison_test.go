package harness_test

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/compare/experiment"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/workloads"
)

// A routing is how a request gets from a client's node to the primary.
type routing string

const (
	forwarded  routing = "forwarded"  // by the node, over its own link
	redirected routing = "redirected" // the client goes there itself
	leaderOnly routing = "leader only"
	leaderless routing = "leaderless" // every node serves, whatever the network does
)

type routedClient struct {
	primaryClient
	routing routing
}

func (c routedClient) do(ctx context.Context, operation func()) error {
	var primary cluster.Node
	var cut bool
	c.system.update(func() {
		primary = c.system.primary
		cut = c.system.cut[cluster.Link{From: c.node, To: primary}]
	})
	switch {
	case c.routing == leaderless:
		time.Sleep(latency)
		c.system.update(operation)
		return nil
	case c.routing == redirected:
		harness.ServedBy(ctx, primary)
	case c.routing == leaderOnly && primary != c.node, cut:
		return errNotLeader
	}
	if ctx.Err() != nil {
		return harness.Definite(ctx.Err())
	}
	return c.primaryClient.do(operation)
}

func (c routedClient) Read(ctx context.Context, key string) (value int64, found bool, err error) {
	err = c.do(ctx, func() { value, found = c.system.values[key] })
	return value, found, err
}

func (c routedClient) Write(ctx context.Context, key string, value int64) error {
	return c.do(ctx, func() { c.system.values[key] = value })
}

// A comparedStore describes a primarySystem in a comparison.
type comparedStore struct {
	routing     routing
	detection   time.Duration
	restart     time.Duration
	unsafe      bool
	namesLeader bool
	adjust      func(*harness.Trial) // may be nil
}

func (c comparedStore) trial() harness.Trial {
	store := &primarySystem{detection: c.detection, restart: c.restart, unsafe: c.unsafe}
	trial := harness.Trial{
		Target: store.target(), Workload: workloads.Register{}, Nodes: 3, Concurrency: 6, Rate: 60,
		Nemesis: nemesis.Combine(nemesis.Partitions(), nemesis.Kills("leader")),
	}
	if !c.namesLeader {
		trial.Target.Leader = nil
	}
	trial.Target.LeaderOnly = c.routing == leaderOnly
	trial.Target.Open = func(_ context.Context, _ cluster.Cluster, node cluster.Node) (harness.Client, error) {
		return routedClient{primaryClient{store, node}, c.routing}, nil
	}
	if c.adjust != nil {
		c.adjust(&trial)
	}
	return trial
}

func (c comparedStore) system(t *testing.T) experiment.System {
	run := func(ctx context.Context, timing spec.Trial) (o experiment.Outcome) {
		trial, err := spec.Catalog{}.Apply(ctx, timing, c.trial())
		if err != nil {
			t.Fatal(err)
		}
		trial.Dir = t.TempDir()
		o.Run, o.Result, o.Err = harness.Run(ctx, trial)
		if o.Err != nil {
			t.Fatal(o.Err)
		}
		return o
	}
	return experiment.System{Name: string(c.routing), Example: c.trial(), Measure: run, Run: run}
}

// compareStores returns the run of each store, in a comparison that must end within the limit.
func compareStores(t *testing.T, limit time.Duration, stores ...comparedStore) (outcomes []experiment.Outcome) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		defer cancel()
		systems := xslices.Map(stores, func(c comparedStore) experiment.System { return c.system(t) })
		outcomes = slices.Concat(experiment.Run(ctx, systems, experiment.Options{Seed: 1, Seeds: 1, Progress: io.Discard}).Outcomes...)
	})
	if len(outcomes) != len(stores) {
		t.Fatalf("%d runs of %d systems", len(outcomes), len(stores))
	}
	return outcomes
}

// A playedCase is the event that injected a case, and when that was healed.
type playedCase struct {
	history.Event
	healed time.Duration
}

func playedCases(run *history.Run) (played []playedCase) {
	for _, e := range run.Events {
		switch {
		case e.Case != cases.Leader && e.Case != cases.Follower:
		case e.Type == history.Inject:
			played = append(played, playedCase{Event: e})
		case e.Type == history.Heal:
			played[len(played)-1].healed = e.Time
		}
	}
	return played
}

func (c playedCase) String() string { return c.Family + " " + c.Case }

// firstWrite returns how long the unaffected nodes took to acknowledge a write, or -1.
func (c playedCase) firstWrite(run *history.Run) time.Duration {
	for o := range run.History.Each() {
		if o.Invoke > c.Time && o.Complete < c.healed && o.Kind == history.Write && o.Outcome == history.OK && !slices.Contains(c.Nodes, o.Node) {
			return o.Complete - c.Time
		}
	}
	return -1
}

func TestComparisonSuitsTheSlowestSystem(t *testing.T) {
	testtier.Full(t, "simulates slow failovers")
	t.Parallel()
	stores := []comparedStore{
		{routing: forwarded, detection: 2 * time.Second, restart: 7 * time.Second, namesLeader: true},
		{routing: forwarded, detection: 2 * time.Second},
		{routing: redirected, detection: 3 * time.Second, unsafe: true},
		{routing: leaderOnly, detection: 5 * time.Second, unsafe: true, adjust: func(trial *harness.Trial) { trial.Target.Defaults.Timeout = 400 * time.Millisecond }},
	}
	outcomes := compareStores(t, time.Hour, stores...)
	for i, o := range outcomes {
		store, manifest, played := stores[i], o.Run.Manifest, playedCases(o.Run)
		if first := outcomes[0].Run.Manifest; manifest.Nemesis != first.Nemesis || manifest.Faults != first.Faults || manifest.Timeout != 400*time.Millisecond {
			t.Errorf("system %d has its own timing: %+v", i, manifest)
		}
		want := checker.AsClaimed
		if store.unsafe {
			want = checker.NotAsClaimed
		}
		if o.Result.AsClaimed != want {
			t.Errorf("system %d: want %s, got %s", i, want, described(o.Run, o.Result))
		}
		if got := strings.Join(xslices.Map(played, playedCase.String), ", "); got != "partition leader, partition follower, kill leader" {
			t.Fatalf("system %d has the cases %s", i, got)
		}
		if rest := played[1].Time - played[0].healed; rest < 7*time.Second {
			t.Errorf("system %d rested for %v, less than the slowest recovery", i, rest)
		}
		for _, c := range played {
			outage := store.detection
			if c.Case == cases.Follower {
				outage = 0
			}
			if got := c.firstWrite(o.Run); got < outage || got > outage+time.Second {
				t.Errorf("system %d, %s: the other nodes wrote after %v, want %v", i, c, got, outage)
			}
			if c.Of().Cuts {
				wantClientsOnTheirSide(t, o.Run, c)
			}
		}
	}
}

func wantClientsOnTheirSide(t *testing.T, run *history.Run, c playedCase) {
	t.Helper()
	for o := range run.History.Each() {
		home := run.Manifest.Nodes[o.Process%len(run.Manifest.Nodes)]
		if o.Invoke > c.Time && o.Complete < c.healed && slices.Contains(c.Nodes, home) != slices.Contains(c.Nodes, o.Server()) {
			t.Fatalf("%s of %v: a client at %s crossed it: %+v", c, c.Nodes, home, o)
		}
	}
}

func TestComparisonIsolatesEachNodeIfNoneLeads(t *testing.T) {
	t.Parallel()
	var isolated []string
	for _, c := range playedCases(compareStores(t, time.Hour, comparedStore{routing: leaderless})[0].Run) {
		if c.Of().Cuts && c.NoLeader {
			isolated = append(isolated, c.Nodes...)
		}
	}
	slices.Sort(isolated)
	if !slices.Equal(isolated, cluster.Names(3)) {
		t.Errorf("isolated %v, want each node once", isolated)
	}
}

// The store elects so quickly that a cut of the search deposes its leader.
func TestComparisonDoesNotAimAtALeaderThatItDeposed(t *testing.T) {
	t.Parallel()
	store := comparedStore{routing: forwarded, detection: 100 * time.Millisecond}
	run := compareStores(t, time.Hour, store)[0].Run
	played := playedCases(run)
	if len(played) < 3 {
		t.Fatalf("played only %v", played)
	}
	for _, c := range played {
		if c.Case == cases.Leader && !c.NoLeader && c.firstWrite(run) < store.detection {
			t.Errorf("%s hit the follower %v", c, c.Nodes)
		}
	}
}

func TestASlowSearchDoesNotShortenACase(t *testing.T) {
	t.Parallel()
	faults, err := nemesis.Parse("partition:leader,cases:for=3s:rest=1s:search=750ms", 0)
	if err != nil {
		t.Fatal(err)
	}
	store := comparedStore{routing: forwarded, detection: 2 * time.Second, adjust: func(trial *harness.Trial) { trial.Nemesis = faults }}
	played := playedCases(compareStores(t, time.Hour, store)[0].Run)
	if len(played) != 1 || played[0].NoLeader || played[0].healed-played[0].Time != 3*time.Second {
		t.Errorf("played %#v, want the leader cut off for 3 s", played)
	}
}

func TestComparisonHasAReaderAtEachNode(t *testing.T) {
	t.Parallel()
	const workers = 9
	store := comparedStore{routing: leaderless, adjust: func(trial *harness.Trial) { trial.Concurrency, trial.Target.NoFailover = workers, true }}
	writers := map[cluster.Node][]int{}
	for o := range compareStores(t, time.Hour, store)[0].Run.History.Each() {
		if o.Kind == history.Write {
			writers[o.Node] = xslices.Distinct(append(writers[o.Node], o.Process%workers))
		}
	}
	for _, node := range cluster.Names(3) {
		if len(writers[node]) != 2 {
			t.Errorf("workers %v wrote at %s, want two of its three", writers[node], node)
		}
	}
}

func TestComparisonMeetsItsDeadline(t *testing.T) {
	t.Parallel()
	store := comparedStore{routing: forwarded, detection: 10 * time.Second, namesLeader: true}
	run := compareStores(t, 90*time.Second, store)[0].Run // which fails if a trial is interrupted
	played := playedCases(run)
	leftOut := xslices.Count(run.Events, func(e history.Event) bool { return e.Type == history.Skip && strings.Contains(e.Reason, "-timeout") })
	if leftOut == 0 || len(played) == 0 || len(played)+leftOut != 3 || played[0].firstWrite(run) < store.detection {
		t.Errorf("played %v and left out %d; want the first case in full, and the missing ones listed", played, leftOut)
	}
}

func TestComparisonKeepsTheUsersTiming(t *testing.T) {
	t.Parallel()
	store := comparedStore{routing: forwarded, detection: 5 * time.Second, namesLeader: true, adjust: func(trial *harness.Trial) {
		schedule := nemesis.Partitions()
		schedule.Interval = 2 * time.Second
		trial.Nemesis, trial.Duration, trial.Timeout = schedule, 13*time.Second, 100*time.Millisecond
	}}
	run := compareStores(t, time.Hour, store)[0].Run
	played, m := playedCases(run), run.Manifest
	if len(played) != 4 || played[1].Planned-played[0].Planned != 2*time.Second || m.Faults != 13*time.Second || m.Timeout != 100*time.Millisecond || m.RatePerSecond != 60 {
		t.Errorf("played %v in %+v", played, m)
	}
}

func TestComparisonKeepsWhatOnlyTheMeasurementShowed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		store := comparedStore{routing: forwarded, detection: time.Second, namesLeader: true}
		lucky, broken := store.system(t), store.system(t)
		store.unsafe = true
		lucky.Measure = store.system(t).Measure
		broken.Measure = func(context.Context, spec.Trial) experiment.Outcome { return experiment.Outcome{Err: io.EOF} }
		got := experiment.Run(t.Context(), []experiment.System{lucky, broken}, experiment.Options{Seed: 1, Seeds: 1, Progress: io.Discard}).Outcomes
		if len(got[0]) != 2 || !got[0][1].Measuring || got[0][1].Result.AsClaimed != checker.NotAsClaimed {
			t.Errorf("%d outcomes; want the pass, and the violation in the measuring trial", len(got[0]))
		}
		if len(got[1]) != 1 || !errors.Is(got[1][0].Err, io.EOF) {
			t.Errorf("a system that could not be measured was compared: %v", got[1])
		}
	})
}

func TestShortFaultsAimAtEveryLeaderOrAtNone(t *testing.T) {
	testtier.Full(t, "simulates trials")
	t.Parallel()
	named := comparedStore{routing: forwarded, detection: 500 * time.Millisecond, namesLeader: true}
	for other, want := range map[routing]bool{leaderOnly: true, forwarded: false} { // only the first shows its leader at every moment
		for i, o := range compareStores(t, time.Hour, named, comparedStore{routing: other, detection: 500 * time.Millisecond}) {
			aimed := slices.ContainsFunc(o.Run.Events, func(e history.Event) bool {
				return e.Type == history.Inject && e.Case == cases.Mixed && strings.HasPrefix(e.Shape, "leader")
			})
			if aimed != want {
				t.Errorf("beside a %s system, the short faults of system %d aim at the leader: %t, want %t", other, i, aimed, want)
			}
		}
	}
}
