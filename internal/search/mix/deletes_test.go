package mix

import (
	"context"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/nemesis"
	"github.com/rashomon-io/rashomon/workloads"
)

// A deletingClient has no CompareAndSet, and is never called.
type deletingClient struct {
	capability.ReadWriter
	capability.Deleter
	workloads.SetRemover
}

func (deletingClient) Close() error { return nil }

func leaderlessConfig() Config {
	c := raftConfig()
	c.Trial.Target = harness.Target{
		Program: c.Trial.Target.Program,
		Open: func(context.Context, cluster.Cluster, cluster.Node) (harness.Client, error) {
			return deletingClient{}, nil
		},
		Claim: history.Claim{Workloads: map[string]history.WorkloadClaim{"register": {Guarantees: []string{history.LastWriterWins}}}},
	}
	return c
}

func hasDeletes(trial spec.Trial) bool { return trial.Deletes > 0 }

func TestSeedsDeleteEarlyAndOften(t *testing.T) {
	trials := drawAll(t, leaderlessConfig(), 48, 1, nil)
	if n := xslices.Count(trials, hasDeletes); !hasDeletes(trials[0]) || !hasDeletes(trials[1]) || n < 24 || n == 48 {
		t.Errorf("%d seeds delete:\n%s", n, flagsOf(trials))
	}
	long := xslices.Filter(trials[:16], func(trial spec.Trial) bool { return trial.Duration > 2*time.Minute })
	if len(long) == 0 || !hasDeletes(long[0]) || long[0].Rate > 5 {
		t.Errorf("no early seed has a long and cheap absence:\n%s", flagsOf(trials))
	}
	if n := strings.Count(flagsOf(trials), "clock"); n == 0 || n > 20 {
		t.Errorf("%d of 48 seeds have wrong clocks", n)
	}
}

func TestKVHasLongAbsences(t *testing.T) {
	c := raftConfig()
	c.Fixed.Workload = "kv"
	trials := drawAll(t, c, 48, 1, nil)
	absences := xslices.Filter(trials, hasDeletes)
	if len(absences) == 0 || len(absences) > 8 || absences[0].Duration < 40*time.Second {
		t.Errorf("%d seeds delete old keys:\n%s", len(absences), flagsOf(trials))
	}
}

func TestAnAbsenceTakesNoWorkloadsTurn(t *testing.T) {
	for first := range uint64(20) {
		m, dealt := New(t.Context(), leaderlessConfig()), map[string]uint64{}
		m.workloads = append(m.workloads, option[string]{"counter", 1})
		counted := false
		for index := range uint64(len(m.workloads) + 1) {
			p := m.draw(newDraw(index, first+index, knowledge{}, dealt), m.fixed, 0)
			counted = counted || p.Workload == "counter"
		}
		if !counted {
			t.Errorf("a hunt from seed %d does not begin with every workload", first)
		}
	}
}

func TestAFixedMixGetsNoDeletes(t *testing.T) {
	for name, fix := range map[string]func(*Config){
		"flag":     func(c *Config) { c.Fixed.Deletes = -1 },
		"file":     func(c *Config) { c.Fixed.Workload = "reads.yaml" },
		"workload": func(c *Config) { c.KeepTrial, c.Trial.Workload = true, workloads.Register{ReadPercent: 90} },
		"lacks":    func(c *Config) { c.Trial.Target.Lacks = []history.Kind{history.Delete, history.Remove} },
	} {
		c := leaderlessConfig()
		fix(&c)
		if n := xslices.Count(drawAll(t, c, 16, 1, nil), hasDeletes); n > 0 {
			t.Errorf("%s: %d seeds delete", name, n)
		}
	}
}

func TestNoAbsenceOutlastsTombstones(t *testing.T) {
	const lifetime = 12 * time.Second
	overlaps := regexp.MustCompile(`overlap|(kill|pause|partition|powerloss)[^,]*:for=`)
	for _, duration := range []time.Duration{0, time.Minute} {
		c := leaderlessConfig()
		c.Trial.Target.TombstoneLifetime, c.Fixed.Duration = lifetime, duration
		for _, trial := range drawAll(t, c, 100, 1, nil) {
			_, err := nemesis.Parse(trial.Nemesis, trial.Interval)
			outlasts := trial.Duration >= lifetime && (overlaps.MatchString(trial.Nemesis) || trial.Interval > lifetime/4)
			jumps := strings.Count(trial.Nemesis, "clock") > strings.Count(trial.Nemesis, "drift")
			if err != nil || outlasts || jumps && hasDeletes(trial) {
				t.Errorf("%v: %v", trial.Flags(), err)
			}
		}
	}
}
