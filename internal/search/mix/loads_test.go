package mix

import (
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

func TestNumberOfClientsVaries(t *testing.T) {
	testtier.Full(t, "plans many seeds")
	c := packageConfig()
	c.Fixed.Nodes = 3
	const few, many = "--concurrency 3 ", "--concurrency 36 "
	wantDrawn(t, drawAll(t, c, 200, 1, nil), []string{few, many}, nil)

	c.Fixed.Concurrency = 7
	wantDrawn(t, drawAll(t, c, 200, 1, nil), []string{"--concurrency 7 "}, []string{few, many})
}

func TestSlowCheckersGetFewClients(t *testing.T) {
	c := packageConfig()
	c.Fixed.Nodes, c.Fixed.Workload = 3, "counter"
	wantDrawn(t, drawAll(t, c, 200, 1, nil), []string{"--concurrency 3 "}, []string{"--concurrency 36 "})
}

func TestPlainLoadComesEarly(t *testing.T) {
	const absence = 1 // the pattern that withAbsence adds
	first := withPatterns(drawAll(t, packageConfig(), 3*(len(patterns)+absence), 1, nil))[:len(patterns)+absence]
	wantDrawn(t, first, []string{"--nemesis none ", "--rate 1000 "}, nil)
	c := raftConfig()
	c.Trial.World, c.Repeats = killingWorld{}, false
	first = withPatterns(drawAll(t, c, 3*(len(untimedPatterns)+absence), 1, nil))[:len(untimedPatterns)+absence]
	wantDrawn(t, first, []string{"--nemesis none ", "--rate 1000 "}, nil)
	c.Fixed.Nemesis = "kill"
	wantDrawn(t, drawAll(t, c, 100, 1, nil), nil, []string{"none"})
}

func TestStretch(t *testing.T) {
	with := func(f fault, options faulttext.Options) fault {
		f.Options = options
		return f
	}
	for want, f := range map[string]fault{
		"kill:n2":                               kill("n2"),
		"partition:link:reset:for=8ms:every=6s": partition("link").in("reset").timed(2*ms, 1500*ms),
		"latency:all:delay=20ms:for=always":     with(latency("all"), faulttext.Options{Delay: 5 * ms}).lasting(),
		"loss:all:cut:quiet=400ms:writes=3":     with(loss("all").in("cut"), faulttext.Options{Quiet: 100 * ms, Writes: 3}),
		`kill:after=1.2s@log:"a:for=1s"`:        kill(anyShape).waiting(300*ms, "a:for=1s"),
	} {
		p := plan{faults: faults{f}}
		p.stretch(4, spec.Trial{})
		if p.faults.String() != want {
			t.Errorf("got %s, want %s", p.faults, want)
		}
	}
}

func TestOnlyUnmodifiedServersAreStretched(t *testing.T) {
	testtier.Full(t, "plans many seeds")
	stretched := []string{"--duration 16s", "--duration 48s", "--timeout 6s"}
	wantDrawn(t, withPatterns(drawAll(t, raftConfig(), 500, 1, nil)), nil, stretched)
	c := packageConfig()
	wantDrawn(t, drawAll(t, c, 500, 1, nil), append(stretched, "--duration 4s"), nil)

	c.Fixed = spec.Trial{Rate: 7, Duration: time.Second, Timeout: time.Minute}
	for _, trial := range drawAll(t, c, 100, 1, nil) {
		if trial.Rate != c.Fixed.Rate || trial.Duration != c.Fixed.Duration || trial.Timeout != c.Fixed.Timeout {
			t.Errorf("a fixed field changed: %v", trial.Flags())
		}
	}
}

func TestClientsOutwaitSlowLinks(t *testing.T) {
	slow := 0
	for _, trial := range drawAll(t, packageConfig(), 200, 1, nil) {
		_, rest, _ := strings.Cut(trial.Nemesis, ":delay=")
		text, _, _ := strings.Cut(rest, ":")
		if delay, _ := time.ParseDuration(text); 6*delay > usualTimeout {
			slow++
			if trial.Timeout < 6*delay {
				t.Errorf("three round trips time out in %v", trial.Flags())
			}
		}
	}
	if slow == 0 {
		t.Error("no seed has slow links")
	}
}
