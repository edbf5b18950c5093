package experiment

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/nemesis"
)

func TestSimulatedCasesAreRepeated(t *testing.T) {
	faults, err := nemesis.Parse("partition,kill", 0)
	if err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]struct {
		virtual             bool
		duration, available time.Duration
		want                int
	}{
		"simulated":       {virtual: true, available: unlimited, want: 9},
		"in real time":    {available: unlimited, want: 3},
		"with a duration": {virtual: true, duration: 20 * time.Second, available: unlimited, want: 3},
		"near a deadline": {virtual: true, available: time.Minute, want: 3},
	} {
		m := measurement{failover: time.Second}
		m.Run = &history.Run{Manifest: history.Manifest{Nodes: cluster.Names(5), Virtual: test.virtual}}
		m.Result.Verdict = checker.Valid
		system := System{Example: harness.Trial{Nemesis: faults, Duration: test.duration}}
		p := newPlan([]System{system}, []measurement{m}, budget{test.available, test.available})
		if p.cases.Count != test.want || p.Duration < time.Duration(test.want)*(p.cases.Hold+p.cases.Rest) {
			t.Errorf("%s: %v in %v, want %d cases and time for them", name, p.cases, p.Duration, test.want)
		}
	}
}
