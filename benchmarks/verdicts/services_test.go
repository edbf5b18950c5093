package verdicts

import (
	"context"
	"errors"
	"io"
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
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/workloads"
)

// A service has an election, a queue of jobs and a lock. Its fields say what a fault does to them.
type service struct {
	// A second after the fault has begun, n2 leads. Overlap is for how much longer n1 says so too.
	overlap time.Duration
	unled   bool // n2 never leads
	shards  bool // n3 leads another shard throughout
	// While n1 is deposed, its status hangs for that long in every other second, or fails at once.
	hangs time.Duration
	fails bool
	// After that long, n1 leads again instead of n2. With errorForNo, a follower's status is an error.
	returns    time.Duration
	errorForNo bool
	// The jobs of the fault's first second take delay, and are repeated after repeat if that is set.
	delay, repeat time.Duration
	// A lock expires after lease. With anyRelease, a release does not compare the owner.
	lease      time.Duration
	anyRelease bool
}

type serviceCell struct {
	service
	workload, guarantee, fault string
	want                       checker.Conformance
	says                       string
}

const (
	pass, fail, undecided = checker.AsClaimed, checker.NotAsClaimed, checker.Undecided
	forever               = 1000 * time.Hour
)

var serviceCells = map[string]serviceCell{
	"handover":                {service{overlap: -time.Second / 2}, "none", "one leader", "", pass, "kept is 0.000 s"},
	"handover of one shard":   {service{shards: true}, "none", "one leader", "", pass, "the leader never changed (other)"},
	"overlap":                 {service{overlap: 2 * time.Second}, "none", "one leader", "", fail, "n1 and n2 both said"},
	"overlap within bound":    {service{overlap: 2 * time.Second}, "none", "one leader within 3s", "", pass, "kept is 1."},
	"overlap beyond bound":    {service{overlap: 4 * time.Second}, "set", "one leader within 3s", "", fail, "for 3."},
	"overlap beyond run":      {service{overlap: forever}, "set", "one leader within 50s", "", fail, "both said"},
	"overlap not claimed":     {service{overlap: forever}, "none", "", "partition:leader:for=2s", pass, `as a deposed leader may`},
	"no successor":            {service{unled: true}, "set", "one leader", "", fail, "no node said that it led"},
	"only a deposed leader":   {service{unled: true, overlap: 20 * time.Second}, "none", "one leader within 30s", "", fail, "no node said that it led"},
	"no successor, unclaimed": {service{unled: true}, "none", "", "", fail, "no recovery"},
	"no fault, no change":     {service{unled: true, overlap: forever}, "none", "one leader", "none", undecided, "cannot check one leader"},

	"overlap, status fails":      {service{overlap: 7 * time.Second, fails: true}, "none", "one leader within 5s", "", undecided, "may both have led"},
	"overlap, status hangs":      {service{overlap: 8 * time.Second, hangs: 1500 * time.Millisecond}, "none", "one leader within 5s", "", undecided, "may both have led"},
	"short overlap, fails":       {service{overlap: 3 * time.Second, fails: true}, "none", "one leader within 5s", "", pass, "kept is 2."},
	"handover, status hangs":     {service{hangs: time.Minute}, "none", "one leader", "", undecided, "the leader query failed at one of them"},
	"return, no is an error":     {service{returns: 8 * time.Second, errorForNo: true}, "none", "one leader within 5s", "", pass, "kept is 0.000 s"},
	"return, status was slow":    {service{returns: 8 * time.Second, hangs: 1500 * time.Millisecond}, "none", "one leader within 5s", "", pass, "kept is 0."},
	"return, after being killed": {service{returns: 8 * time.Second, hangs: time.Minute}, "none", "one leader within 1s", "kill:n1:for=4s", pass, "kept is 0."},

	"prompt":             {service{}, "set", "exactly once", "", pass, "no violations"},
	"late":               {service{delay: time.Minute}, "set", "at least once", "", pass, "no violations"},
	"later":              {service{delay: time.Hour}, "set", "at least once", "", fail, "claim a bound"},
	"later, with bound":  {service{delay: time.Hour}, "set", "at least once within 2h", "", pass, "no violations"},
	"never":              {service{delay: forever}, "set", "exactly once within 1m", "", fail, "never done"},
	"never, small skew":  {service{delay: forever}, "set", "at least once within 1m", "clock:n1:jump", fail, "never done"},
	"put off by a clock": {service{delay: forever}, "set", "at least once", "clock:n1:offset=100d", undecided, "wrong clock on n1"},
	"twice, allowed":     {service{repeat: time.Second}, "set", "at least once", "", pass, "ran more than once"},
	"twice":              {service{repeat: time.Minute}, "set", "exactly once", "", fail, "done twice"},
	"twice, much later":  {service{repeat: time.Hour}, "set", "exactly once within 2h", "", fail, "done twice"},
	"twice, not claimed": {service{repeat: time.Nanosecond}, "set", "converges", "", fail, `Allow: []string{"duplicate elements"}`},

	"lease":               {service{lease: time.Second}, "lock", "lock lease of 1s", "", pass, "no violations"},
	"lease not declared":  {service{lease: time.Second}, "lock", "", "", fail, "claim its lease"},
	"lease is shorter":    {service{lease: time.Second}, "lock", "lock lease of 3s", "", fail, "held twice"},
	"lease is longer":     {service{lease: time.Hour}, "lock", "lock lease of 1s", "", fail, `Allow: []string{"no expiry"}`},
	"longer, wrong clock": {service{lease: time.Hour}, "lock", "lock lease of 1s", "clock:n1:jump", fail, `Allow: []string{"no expiry"}`},
	"late release":        {service{lease: time.Second, anyRelease: true}, "lock", "lock lease of 1s", "", fail, "after its own lease had ended"},
	"late release, later": {service{lease: 7 * time.Second, anyRelease: true}, "lock", "lock lease of 7s", "", fail, "held twice"},
}

func TestServices(t *testing.T) {
	testtier.Full(t, "simulates trials")
	for name, c := range serviceCells {
		t.Run(name, func(t *testing.T) {
			result, text := wantVerdict(t, c.trial(t), c.want, c.says)
			if c.workload == "set" && c.guarantee != "converges" && (result.LostCommits.Certain > 0 || strings.Contains(text, "lost commit")) {
				t.Errorf("the result blames the store: %s", text)
			}
		})
	}
}

// wantVerdict runs a trial, whose summary must contain a phrase. It returns the result and the summary.
func wantVerdict(t *testing.T, trial harness.Trial, want checker.Conformance, says string) (checker.Result, string) {
	t.Helper()
	run, result, err := harness.Run(t.Context(), trial)
	if err != nil {
		t.Fatal(err)
	}
	if trial.Workload != nil {
		checkWitnesses(t, trial.Workload, run, result)
	}
	text := strings.Join(strings.Fields(harness.Summary(run, result)), " ")
	if result.AsClaimed != want || !strings.Contains(text, says) {
		t.Errorf("got %s, want %s with %q: %s", result.AsClaimed, want, says, text)
	}
	return result, text
}

func (c serviceCell) trial(t *testing.T) harness.Trial {
	return c.trialOf(t, &runningService{service: c.service, locks: map[string]grant{}})
}

func (c serviceCell) trialOf(t *testing.T, s *runningService) harness.Trial {
	workload, err := workloads.ByName(c.workload)
	if err != nil {
		t.Fatal(err)
	}
	if c.fault == "" {
		c.fault = "partition:n1:for=always"
	}
	faults, err := nemesis.Parse(c.fault, time.Second)
	if err != nil {
		t.Fatal(err)
	}
	target := harness.Target{
		Name: "service", Leaderships: s.leaderships, NoFailover: true,
		Program: func(cluster.Place) cluster.Program { return cluster.Program{Run: exchangeHeartbeats} },
		Ready:   func(context.Context, cluster.Cluster) error { s.fault = time.Now().Add(quiet); return nil },
		Open: func(context.Context, cluster.Cluster, cluster.Node) (harness.Client, error) {
			return &serviceClient{s}, nil
		},
	}
	if c.guarantee != "" {
		target.Claim = history.Claim{Guarantees: []string{c.guarantee}}
	}
	trial := harness.Trial{Target: target, World: sim.World(), Workload: workload, Nemesis: faults, Nodes: len(nodes), Quiet: quiet, Duration: 6 * time.Second, Rate: 30, Seed: 1, Dir: t.TempDir()}
	if c.workload == "lock" {
		trial.Duration, trial.Rate = 200*time.Second, 60
	}
	return trial
}

// exchangeHeartbeats gives faults something to hit.
func exchangeHeartbeats(ctx context.Context, env cluster.Env) error {
	listener, err := env.Network.Listen(env.Place.Listen)
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	var group sync.WaitGroup
	defer group.Wait()
	group.Go(func() {
		for began := time.Now(); time.Since(began) < time.Minute && sleep(ctx, time.Second) == nil; env.Now() {
			if conn, err := env.Network.Dial(ctx, env.Place.Peers[nodes[n1]]); err == nil {
				_ = conn.Close()
			}
		}
	})
	for {
		conn, err := listener.Accept()
		if err != nil {
			return nil
		}
		context.AfterFunc(ctx, func() { _ = conn.Close() })
		group.Go(func() { _, _ = io.Copy(io.Discard, conn) })
	}
}

type runningService struct {
	service
	fault time.Time // when it begins

	mu      sync.Mutex
	effects []effectOfJob
	locks   map[string]grant
}

type effectOfJob struct {
	job int64
	due time.Time
}

type grant struct {
	owner   *serviceClient
	expires time.Time
}

var errNoStatus = errors.New("no status")

// leaderships is the leader query. If it is for n1 alone, it may fail.
func (s *runningService) leaderships(ctx context.Context, c cluster.Cluster) ([]harness.Leadership, error) {
	since, asked := time.Since(s.fault)-time.Second, c.Nodes()
	deposed := since >= 0 && !s.hasReturned(since)
	if deposed && slices.Equal(asked, []string{nodes[n1]}) {
		troubled := since/time.Second%2 == 1
		if troubled && s.fails {
			return nil, errNoStatus
		}
		if troubled || s.hangs > 2*time.Second {
			if err := sleep(ctx, s.hangs); err != nil {
				return nil, err
			}
		}
	}
	claims := filter(s.claims(), func(claim harness.Leadership) bool { return slices.Contains(asked, claim.Node) })
	return claims, errorIf(s.errorForNo && len(claims) == 0, errNoStatus)
}

func (s *runningService) hasReturned(since time.Duration) bool {
	return s.returns > 0 && since >= s.returns
}

func (s *runningService) claims() (claims []harness.Leadership) {
	since := time.Since(s.fault) - time.Second
	if since < s.overlap || s.hasReturned(since) {
		claims = append(claims, harness.Leadership{Node: nodes[n1]})
	}
	if since >= 0 && !s.unled && !s.hasReturned(since) {
		claims = append(claims, harness.Leadership{Node: nodes[n2]})
	}
	if s.shards {
		claims = append(claims, harness.Leadership{Node: nodes[n3], Shard: "other"})
	}
	return claims
}

type serviceClient struct{ *runningService }

func (c *serviceClient) Close() error { return nil }

func (c *serviceClient) Add(_ context.Context, job int64) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	if since := now.Sub(c.fault); since < 0 || since > time.Second {
		c.effects = append(c.effects, effectOfJob{job, now})
		return nil
	}
	c.effects = append(c.effects, effectOfJob{job, now.Add(c.delay)})
	if c.repeat > 0 {
		c.effects = append(c.effects, effectOfJob{job, now.Add(c.repeat)})
	}
	return nil
}

func (c *serviceClient) Elements(context.Context) (done []int64, _ error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range c.effects {
		if !e.due.After(time.Now()) {
			done = append(done, e.job)
		}
	}
	return done, nil
}

func (c *serviceClient) Acquire(_ context.Context, lock string) (token int64, acquired bool, _ error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Now().Before(c.locks[lock].expires) {
		return 0, false, nil
	}
	c.locks[lock] = grant{c, time.Now().Add(c.lease + time.Millisecond)}
	return 0, true, nil
}

func (c *serviceClient) Release(_ context.Context, lock string) (released bool, _ error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.locks[lock].owner != c && !c.anyRelease {
		return false, nil
	}
	delete(c.locks, lock)
	return true, nil
}
