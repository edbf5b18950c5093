package roletest

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/examine"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/reports"
	"github.com/rashomon-io/rashomon/workloads"
)

func TestDefaultFaultsReachEveryRole(t *testing.T) {
	testtier.Full(t, "simulates trials")
	for seed := range uint64(5) {
		trial := newTrial(t, "", "partition,kill")
		trial.Seed = seed + 1
		recorded, _ := run(t, trial, checker.AsClaimed)
		did := xslices.Map(injected(recorded), func(e history.Event) string { return e.Role + " " + e.Family })
		for _, want := range []string{"db stop", "db partition", "api kill", "api partition"} {
			if !slices.Contains(did, want) {
				t.Errorf("seed %d has no %s, only %q", trial.Seed, want, did)
			}
		}
		if slices.ContainsFunc(recorded.Events, func(e history.Event) bool { return e.Type == history.Waited && e.Detail == history.ForFailover }) {
			t.Errorf("seed %d has waited for a failover", trial.Seed)
		}
	}
}

func TestDependencyIsHarmedOnlyIfNamed(t *testing.T) {
	testtier.Full(t, "simulates trials")
	harmed := func(faults string) bool {
		trial := newTrial(t, "", faults)
		trial.Target.Claim.Allow = xslices.Map(anomaly.All, func(name anomaly.Name) string { return string(name) })
		recorded, _, err := harness.Run(t.Context(), trial)
		if err != nil || len(injected(recorded)) == 0 {
			t.Fatalf("%s: no faults, %v", faults, err)
		}
		return slices.ContainsFunc(injected(recorded), func(e history.Event) bool { return slices.Contains(e.Nodes, "n1") && e.Family != "stop" })
	}
	for faults, want := range map[string]bool{
		"kill,powerloss,clock,eio,rollback,wipe": false, "kill:all,powerloss:all,clock:all": false, "kill:majority,kill:leader": false,
		"kill:role=db": true, "powerloss:n1": true,
	} {
		if harmed(faults) != want {
			t.Errorf("%s harms the dependency: %v, want %v", faults, !want, want)
		}
	}
}

func TestLossAcrossRestartOfDependency(t *testing.T) {
	recorded, result := run(t, newTrial(t, volatile, "stop:role=db"), checker.NotAsClaimed)
	brief := summary.Of(recorded, result)
	brief.Verbose = true
	text := strings.Join(strings.Fields(brief.ForTest()), " ")
	for _, want := range []string{"finding lost commit after db restarted", "advice The dependency db restarted", "check that it persists", "db: n1 (dependency); api: n2 n3 n4"} {
		if !strings.Contains(text, want) {
			t.Errorf("the summary lacks %q:\n%s", want, text)
		}
	}
}

func TestKnownFindingMayNameTheRole(t *testing.T) {
	for needs, want := range map[string]checker.Conformance{"db restarted": checker.AsClaimed, "restart": checker.AsClaimed, "api restarted": checker.NotAsClaimed} {
		trial := newTrial(t, volatile, "stop:role=db:for=100ms")
		trial.Duration = time.Second
		trial.Target.Claim.Known = map[string]string{"lost commit after " + needs: "a cache", "stale read after " + needs: "a cache"}
		run(t, trial, want)
	}
}

func TestCrashOfDependencyIsNoViolation(t *testing.T) {
	_, result, err := harness.Run(t.Context(), newTrial(t, crashes, "latency"))
	if err == nil || !strings.Contains(err.Error(), "db is a dependency") || result.AsClaimed == checker.NotAsClaimed {
		t.Errorf("got %q and the error %v", result.AsClaimed, err)
	}
}

func TestStandbyMustTakeOver(t *testing.T) {
	for s, want := range map[service]checker.Conformance{standby: checker.AsClaimed, standby + " " + eternal: checker.NotAsClaimed} {
		trial := newTrial(t, s, "kill:leader,liveness")
		trial.Duration, trial.Timeouts.Recovery, trial.Target.Claim.Available = 2*time.Second, 5*time.Second, history.WithMajority
		trial.Target.Leader = func(ctx context.Context, c cluster.Cluster) (cluster.Node, error) {
			for _, node := range c.Nodes()[1:] {
				if _, err := ask(ctx, c.Dial, c.Address(node), "0"); err == nil {
					return node, nil
				}
			}
			return "", errors.New("no server has the lease")
		}
		recorded, _ := run(t, trial, want)
		check := xslices.Find(recorded.Events, func(e history.Event) bool { return e.Type == history.Liveness })
		if len(check.Nodes) != 3 || check.Nodes[0] != "n1" || check.Reason != "" {
			t.Errorf("%s: the quorum is %q (%s), want the store and two servers", s, check.Nodes, check.Reason)
		}
	}
}

func TestMembersOfOneRoleChange(t *testing.T) {
	trial := newTrial(t, "", "members:renew")
	onlyServers := func(c cluster.Cluster) {
		if slices.Contains(c.Nodes(), "n1") {
			t.Errorf("the members %q include the store", c.Nodes())
		}
	}
	trial.Target.Join = func(ctx context.Context, c cluster.Cluster, node cluster.Node) error {
		onlyServers(c)
		return c.Start(ctx, node)
	}
	trial.Target.Leave = func(_ context.Context, c cluster.Cluster, _ cluster.Node) error {
		onlyServers(c)
		return nil
	}
	trial.Target.Members = func(_ context.Context, c cluster.Cluster, _ cluster.Node) ([]cluster.Node, error) {
		return c.Nodes(), nil
	}
	if _, _, err := harness.Run(t.Context(), trial); err == nil || !strings.Contains(err.Error(), "MembersRole") {
		t.Errorf("without a role to change, got %v", err)
	}

	trial.Target.MembersRole = "api"
	recorded, _ := run(t, trial, checker.AsClaimed)
	members := recorded.Members(history.Never)
	if !slices.Contains(members, "n1") || slices.Contains(members, "n2") {
		t.Errorf("the last members are %q, want the store and new servers", members)
	}
	if !slices.ContainsFunc(recorded.History.Operations, func(o history.Operation) bool { return o.Node == members[len(members)-1] && o.Answered() }) {
		t.Errorf("%s has served no client", members[len(members)-1])
	}
}

func TestComparisonHasCasesForEachRole(t *testing.T) {
	trial := newTrial(t, "", "partition,kill,cases:for=2s:rest=1s:search=2s")
	trial.Duration = 25 * time.Second
	recorded, result := run(t, trial, checker.AsClaimed)
	system := reports.Tried{Name: "service", Runs: []reports.Entry{{Run: recorded, Result: result}}}
	var table strings.Builder
	reports.NewComparison("compare", []reports.Tried{system, system}).Text(&table)
	for title, want := range map[string]bool{
		"db cut off": true, "db stopped": true, "one api cut off": true, "one api killed": true, "leader cut off": false, "follower cut off": false,
	} {
		if strings.Contains(table.String(), title) != want {
			t.Errorf("the comparison has %q: %v, want %v\n%s", title, !want, want, &table)
		}
	}
}

func TestExaminationRestartsEveryRole(t *testing.T) {
	for s, want := range map[service]checker.Verdict{"": checker.Valid, volatile: checker.Invalid} {
		found, err := examine.Target(t.Context(), newTrial(t, s, "none"), []harness.Sampler{workloads.Counter{}})
		if err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(found.Restarted, []cluster.Node{"n1"}) || found.Killed != "n2" || found.Looks[0].Result.Verdict != want {
			t.Errorf("%q: restarted %q and %s, with the verdict %s", s, found.Restarted, found.Killed, found.Looks[0].Result.Verdict)
		}
	}
}

func TestMaintenanceGoesToItsRole(t *testing.T) {
	trial := newTrial(t, "", "compact,snapshot")
	only := func(role string) func(context.Context, cluster.Cluster, cluster.Node) error {
		return func(_ context.Context, c cluster.Cluster, node cluster.Node) error {
			if c.Role(node) != role {
				t.Errorf("an operation of %s went to %s", role, node)
			}
			return nil
		}
	}
	trial.Target.Roles[0].Maintenance.Compact, trial.Target.Maintenance.Snapshot = only("db"), only("api")
	recorded, _ := run(t, trial, checker.AsClaimed)
	hit := xslices.Distinct(xslices.Map(injected(recorded), func(e history.Event) string { return e.Family + " " + e.Role }))
	slices.Sort(hit)
	if !slices.Equal(hit, []string{"compact db", "snapshot api"}) {
		t.Errorf("got the faults %q", hit)
	}
}
