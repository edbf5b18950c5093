package roletest

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

func (s service) storeProgram() cluster.Program {
	program := cluster.Program{Run: s.runStore}
	if s.has(patient) {
		program.StopGracePeriod = time.Minute
	}
	return program
}

func (s service) serverProgram() cluster.Program {
	program := cluster.Program{Run: s.runUntilExit}
	if s.has(supervised) {
		program.Restart = "on-failure"
	}
	if s.has(limited) {
		program.Restart += ":1"
	}
	return program
}

// runUntilExit runs a server until ctx ends, or its options make it exit.
func (s service) runUntilExit(ctx context.Context, e cluster.Env) error {
	if poison, err := e.Disk.Open("poison", os.O_RDONLY); err == nil {
		return errors.Join(errors.New("the migration is half done"), poison.Close())
	}
	serving, exit := context.WithCancel(ctx)
	defer exit()
	var calls atomic.Int64
	err := s.runServer(serving, e, func(err error) {
		if err != nil && s.has(exits) || s.has(tires) && calls.Add(1) > 200 {
			exit()
		}
	})
	if err != nil || ctx.Err() != nil {
		return err
	}
	if s.has(panics) {
		fmt.Fprintln(e.Log, "panic: no store")
	}
	if s.has(poisoned) {
		if poison, err := e.Disk.Open("poison", os.O_RDWR|os.O_CREATE); err == nil {
			poison.Close()
		}
	}
	return errors.New("giving up")
}

func exitsIn(run *history.Run) []history.Event {
	return xslices.Filter(run.Events, func(e history.Event) bool { return e.Type == history.Crash })
}

func TestSupervisedServersComeBack(t *testing.T) {
	inEachWorld(t, func(t *testing.T, world cluster.World) {
		trial := newTrial(t, "exits supervised", "stop:role=db:for=1s")
		trial.World, trial.Nodes, trial.Duration = world, 2, 3*time.Second
		recorded, result := run(t, trial, checker.AsClaimed)
		want := "n2 " + plural.Count(len(exitsIn(recorded)), "time") + ", by the restart policy"
		if text := summary.Of(recorded, result).ForTest(); !strings.Contains(text, want) {
			t.Errorf("want %q in:\n%s", want, text)
		}
		if stored, err := history.ReadManifest(recorded.Dir); err != nil || stored.Version != fileversion.Trial {
			t.Errorf("trial.json has version %d, which earlier releases would misread (%v)", stored.Version, err)
		}
	})
}

func TestExitsThatNoPolicyAllows(t *testing.T) {
	testtier.Full(t, "simulates long trials")
	for _, test := range []struct {
		service service
		faults  string
		want    anomaly.Name
		says    string
	}{
		{"exits", "stop:role=db", anomaly.NodeCrashed, `set its Restart to "on-failure"`},
		{"exits panics supervised", "stop:role=db", anomaly.NodeCrashed, "panic: no store"},
		{"tires supervised", "none", anomaly.NodeCrashed, "does not allow this exit"},
		{"tires supervised", "partition:role=api:to=api", anomaly.NodeCrashed, "does not allow this exit"},
		{"exits supervised limited", "stop:role=db", anomaly.NodeCrashed, "had used up the restarts"},
		{"exits poisoned supervised", "stop:role=db", anomaly.NoRecovery, "exited"},
	} {
		t.Run(string(test.service)+" "+test.faults, func(t *testing.T) {
			_, result := run(t, newTrial(t, test.service, test.faults), checker.NotAsClaimed)
			if !slices.ContainsFunc(result.Violations, func(v anomaly.Violation) bool {
				return v.Anomaly == test.want && strings.Contains(v.Sentence, test.says)
			}) {
				t.Errorf("got %+v, want %s with %q", result.Violations, test.want, test.says)
			}
		})
	}
}

// addWorker adds a supervised node that has no port.
func addWorker(trial *harness.Trial, work func(context.Context, cluster.Env) error) {
	trial.Target.Roles[1].Serves, trial.Target.Ready = true, func(context.Context, cluster.Cluster) error { return nil }
	trial.Target.Roles = append(trial.Target.Roles, harness.Role{Name: "worker", Count: func(int) int { return 1 }})
	others := trial.Target.Program
	trial.Target.Program = func(place cluster.Place) cluster.Program {
		if place.Roles[place.Node] == "worker" {
			return cluster.Program{Run: work, Restart: "always"}
		}
		return others(place)
	}
}

// A worker gets no requests, so only its exits show that it has not recovered.
func TestLoopingWorkerHasNotRecovered(t *testing.T) {
	testtier.Full(t, "simulates trials")
	for loops, want := range map[bool]checker.Conformance{true: checker.NotAsClaimed, false: checker.AsClaimed} {
		trial := newTrial(t, "", "stop:role=db")
		var broken atomic.Bool
		addWorker(&trial, func(ctx context.Context, e cluster.Env) error {
			for !broken.Load() && concurrently.Sleep(ctx, 100*time.Millisecond) {
				if _, err := ask(ctx, e.Network.Dial, e.Place.Public["n1"][storePort], "worker 0"); err != nil {
					broken.Store(loops)
					return err
				}
			}
			return errors.New("no work")
		})
		if _, result := run(t, trial, want); loops && result.Violations[0].Anomaly != anomaly.NoRecovery {
			t.Errorf("got %+v", result.Violations)
		}
	}
}

// The first exit comes while the store is away, and so says nothing yet.
func TestSlowLoopOfExitsFails(t *testing.T) {
	testtier.Full(t, "simulates long trials")
	for _, lifetime := range []time.Duration{15 * time.Second, 25 * time.Second, 50 * time.Second} {
		trial := newTrial(t, "", "stop:role=db:every=1s")
		trial.Duration = lifetime + time.Second
		addWorker(&trial, func(ctx context.Context, _ cluster.Env) error {
			concurrently.Sleep(ctx, lifetime)
			return errors.New("out of memory")
		})
		if recorded, _ := run(t, trial, checker.NotAsClaimed); len(exitsIn(recorded)) < 2 {
			t.Errorf("%v: the first exit has failed the trial", lifetime)
		}
	}
}

func TestSupervisionShortensNoFault(t *testing.T) {
	testtier.Full(t, "simulates long trials")
	for _, family := range []string{"kill", "stop"} {
		trial := newTrial(t, "exits supervised", "stop:role=db:for=2s:every=3s,"+family+":role=api:for=4s:every=1s,overlap")
		trial.Duration = time.Minute
		recorded, _ := run(t, trial, checker.AsClaimed)
		faults := xslices.Filter(incident.Until(recorded.Events, history.Never), func(f incident.Incident) bool { return f.Family == family })
		if len(faults) == 0 || len(exitsIn(recorded)) == 0 {
			t.Fatalf("%s: the trial had %d such faults and %d exits", family, len(faults), len(exitsIn(recorded)))
		}
		for _, f := range faults {
			for o := range recorded.History.Each() {
				if o.Answered() && slices.Contains(f.Nodes, o.Server()) && f.Time < o.Invoke && o.Complete < f.End {
					t.Fatalf("%s answered at %v, during the %s", o.Node, o.Invoke, f)
				}
			}
		}
	}
}
