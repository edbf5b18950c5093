package mix

import (
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/nemesis"
)

func TestStretchWord(t *testing.T) {
	for want, f := range map[string]fault{
		"kill:n2":                               named("kill:n2"),
		"partition:link:reset:for=8ms:every=6s": named("partition:link").inMode("reset").timed(2*ms, 1500*ms),
		"latency:all:delay=20ms:for=always":     {family: "latency", shape: "all", delay: 5 * ms, always: true},
		`kill:after=1.2s@log:"a:for=1s"`:        named("kill").waiting(300*ms, "a:for=1s"),
	} {
		if got := expression([]fault{f}, 4); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestOnlyUnmodifiedServersAreStretched(t *testing.T) {
	c := raftConfig()
	stretched := []string{"--duration 16s", "--duration 48s", "--timeout 4s"}
	wantDrawn(t, drawAll(t, c, 500, 1, nil), nil, stretched)

	c.Trial.Target.Program = func(cluster.Place) cluster.Program {
		return cluster.Program{Main: func(cluster.Place) error { select {} }}
	}
	trials := drawAll(t, c, 500, 1, nil)
	wantDrawn(t, trials, append(stretched, "--duration 4s"), nil)
	for _, trial := range trials {
		if _, err := nemesis.Parse(trial.Nemesis, trial.Interval); err != nil {
			t.Errorf("%v: %v", trial.Flags(), err)
		}
	}

	c.Fixed = spec.Trial{Rate: 7, Duration: time.Second, Timeout: time.Minute}
	for _, trial := range drawAll(t, c, 100, 1, nil) {
		if trial.Rate != c.Fixed.Rate || trial.Duration != c.Fixed.Duration || trial.Timeout != c.Fixed.Timeout {
			t.Errorf("a fixed field changed: %v", trial.Flags())
		}
	}
}
