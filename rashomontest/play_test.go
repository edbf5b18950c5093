package rashomontest_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/rashomontest"
)

func scripted(caches bool) rashomontest.System {
	system := replicated(caches)
	system.Faults = ""
	return system
}

func must(s *rashomontest.Scenario, err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// readBehindCut reads from a node that cannot have the last write.
func readBehindCut(s *rashomontest.Scenario) {
	must(s, s.Write("n1", "x", 1))
	_, _, err := s.Read("n2", "x")
	must(s, err)
	s.Cut("n2")
	must(s, s.Write("n1", "x", 2))
	_, _, _ = s.Read("n2", "x")
	s.Heal()
}

// played returns what a call of Play has logged and what it has failed with, each in one line.
func played(t *testing.T, system rashomontest.System, steps func(*rashomontest.Scenario)) (logs, failures string) {
	t.Helper()
	r := record(t)
	r.until(func() { rashomontest.Play(r, system, steps) })
	return strings.Join(strings.Fields(r.logs.String()), " "), strings.Join(strings.Fields(r.failures.String()), " ")
}

func TestPlayPassesCorrectStoreForSeveralSeeds(t *testing.T) {
	testtier.Full(t, "builds the test for the simulation")
	logs, failures := played(t, scripted(false), readBehindCut)
	if failures != "" {
		t.Fatal(failures)
	}
	wantMatches(t, logs, "PASS: no violations found in 10 trials")
	page, err := os.ReadFile(report(t, logs))
	if err != nil || !strings.Contains(string(page), "play_test.go:") {
		t.Errorf("the report lacks the steps (%v)", err)
	}
}

func TestPlayFindsStaleRead(t *testing.T) {
	testtier.Full(t, "builds the test for the simulation")
	_, failures := played(t, scripted(true), readBehindCut)
	wantMatches(t, failures, `stale read`, `play_test.go:\d+: Read\(n2, "x"\) = 1`, `saved in testdata`)
	report(t, failures)
}

// register is a model of the store's keys.
var register = rashomontest.Porcupine[client, int64, int64]{
	Model: porcupine.Model{
		Init: func() any { return int64(0) },
		Step: func(state, input, output any) (bool, any) {
			if input.(int64) > 0 {
				return true, input
			}
			return output == state, state
		},
	},
	Input:    func(d rashomontest.Draw) int64 { return int64(d.IntN(2) * d.Unique) },
	ReadOnly: func(value int64) bool { return value == 0 },
	RunKey: func(ctx context.Context, c client, key string, value int64) (int64, error) {
		if value > 0 {
			return 0, c.Write(ctx, key, value)
		}
		value, _, err := c.Read(ctx, key)
		return value, err
	},
}

func TestPlayWithModel(t *testing.T) {
	testtier.Full(t, "builds the test for the simulation")
	setFlag(t, "rashomon.seeds", "1")
	for name, test := range map[string]struct {
		caches         bool
		workload, want string
	}{
		"correct": {false, "", "PASS"}, "beside": {false, "model", "PASS"}, "stale": {true, "", "FAIL.*disorder"},
	} {
		t.Run(name, func(t *testing.T) {
			system := scripted(test.caches)
			system.Model, system.Workload = register, test.workload
			logs, failures := played(t, system, func(s *rashomontest.Scenario) {
				_, err := register.Do(s, "n1", "x", 1)
				must(s, err)
				if value, err := register.Do(s, "n2", "x", 0); value != 1 {
					s.Fatal(value, err)
				}
				s.Cut("n2")
				_, _ = register.Do(s, "n1", "x", 2)
				_, _ = register.Do(s, "n2", "x", 0)
			})
			wantMatches(t, logs+failures, test.want)
		})
	}
}

// never is like the Done channel of a context in etcd's client.
var never = make(chan struct{})

func TestPlayWithOwnClient(t *testing.T) {
	testtier.Full(t, "builds the test for the simulation")
	setFlag(t, "rashomon.seeds", "1")
	system := scripted(false)
	system.Dial = nil
	logs, failures := played(t, system, func(s *rashomontest.Scenario) {
		own, _ := store.Dial(s.Context(), s.Address("n2")) // It only makes a client.
		s.Cleanup(func() { must(s, own.Close()) })
		write := func() error {
			ctx, cancel := context.WithTimeout(s.Context(), time.Second)
			defer cancel()
			return own.(client).Write(ctx, "x", 1)
		}
		for _, fault := range []func(...string){s.Cut, s.Reset, func(nodes ...string) { s.Delay(time.Second, nodes...) }} {
			s.Await("a write", write)
			fault(rashomontest.Clients, "n2")
			if write() == nil {
				s.Fatal("the fault has missed the client")
			}
			s.Heal()
		}
		s.Pause("n2")
		s.Kill("n2")
		s.Heal()
		s.Await("a write after the restart", write)
		select { // Virtual time must pass meanwhile.
		case <-never:
		case <-time.After(time.Second):
		}
	})
	wantMatches(t, logs+failures, `^PASS.* 5 faults`)
}

func TestPlayEndsWhatHangs(t *testing.T) {
	testtier.Full(t, "builds the test for the simulation")
	setFlag(t, "rashomon.seeds", "1")
	system := scripted(false)
	system.Duration = 3 * time.Second
	_, failures := played(t, system, func(s *rashomontest.Scenario) {
		s.Kill("n2")
		<-never
	})
	wantMatches(t, failures, `^FAIL.*did not end within 3s.*play_test.go:\d+: Kill\(n2\)`)
	report(t, failures)
}

func TestPlayReportsFaultThatTrafficBypassed(t *testing.T) {
	testtier.Full(t, "builds the test for the simulation")
	setFlag(t, "rashomon.seeds", "2")
	system := scripted(false)
	system.Dial = nil
	_, failures := played(t, system, func(s *rashomontest.Scenario) {
		s.Cut("n2")
		s.Await("nothing", func() error { return nil })
	})
	wantMatches(t, failures, `^INCONCLUSIVE.*partition faults could not reach the system`)
}

// A real cluster gets a faulty disk only once a step has asked for one.
func TestPlayStartsAgainForCostlyFault(t *testing.T) {
	testtier.RealTime(t, "runs processes")
	for name, syncs := range map[string]string{"PASS": "-sync=true", "FAIL.*lost commit": "-sync=false"} {
		t.Run(syncs, func(t *testing.T) {
			system := store
			system.World, system.Nodes, system.Timeouts.Settle = process.World(), 1, 100*time.Millisecond
			system.Args = func(n rashomontest.Node) []string { return append(store.Args(n), syncs) }
			if err := system.World.Supports(t.Context(), cluster.DiskFault); err != nil {
				t.Skip(err)
			}
			logs, failures := played(t, system, func(s *rashomontest.Scenario) {
				must(s, s.Write("n1", "x", 1))
				s.Inject("powerloss:n1:unsynced")
			})
			wantMatches(t, logs+failures, name)
			run, err := history.ReadRun(filepath.Dir(report(t, logs+failures)))
			if err != nil || run.History.Torn != "" {
				t.Errorf("the first attempt has damaged the history: %v", err)
			}
		})
	}
}

func TestPlayRefusesSettingsThatDoNotApply(t *testing.T) {
	steps := func(s *rashomontest.Scenario) { s.Fatal(errors.New("unreachable")) }
	for want, change := range map[string]func(*rashomontest.System){
		"Faults does not apply": func(s *rashomontest.System) { s.Faults = "kill" },
		"Rate applies only":     func(s *rashomontest.System) { s.Rate = 10 },
		"needs Dial":            func(s *rashomontest.System) { s.Dial, s.Model = nil, register },
	} {
		system := scripted(false)
		change(&system)
		_, failures := played(t, system, steps)
		wantMatches(t, failures, want)
	}
}
