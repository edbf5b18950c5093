package containerrules

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

func TestCompanionFollowsItsPolicy(t *testing.T) {
	const failure, endless = "exited: status 1", 100
	for name, test := range map[string]struct {
		policy, exit     string
		limit            int
		runs             time.Duration
		healthy, awaited bool
		starts           int
		said             string
	}{
		"a healthy worker fails":  {policy: "on-failure", exit: failure, runs: time.Second, healthy: true, starts: endless},
		"a healthy worker ends":   {policy: "always", runs: time.Second, healthy: true, starts: endless},
		"a long run ends":         {policy: "always", runs: time.Minute, starts: endless},
		"only failures count":     {policy: "on-failure", runs: time.Minute, starts: 1},
		"a limit":                 {policy: "on-failure:3", limit: 3, exit: failure, starts: 4, said: "start 4, the last allowed"},
		"a short job":             {policy: "always", runs: time.Second, starts: 1, said: "Docker would repeat it"},
		"a job that others await": {policy: "always", runs: time.Minute, awaited: true, starts: 1, said: "Docker would repeat it"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var said strings.Builder
				spec := cluster.Spec{Lost: func(_, how string) { said.WriteString(how) }, Services: cluster.Services{
					Companions: map[string]cluster.Program{"other": {Restart: test.policy}},
					Restarts:   map[string]int{"other": cmp.Or(test.limit, math.MaxInt32)},
				}}
				if test.healthy {
					spec.Services.Checks = map[string]cluster.Check{"other": {Command: []string{"true"}}}
				}
				if test.awaited {
					spec.Services.After = map[string]map[string]cluster.Stage{"n1": {"other": cluster.Completed}}
				}
				starts := 0
				var s *Startup
				s = NewStartup(spec, World{
					RunCompanion: func(ctx context.Context, _ string, start int, started func()) (string, bool) {
						if starts = start; start == endless {
							s.Dismiss()
						}
						started()
						concurrently.Sleep(ctx, test.runs)
						return test.exit, true
					},
					Execute: func(context.Context, string, []string) error { return nil },
					Report:  func(format string, args ...any) { fmt.Fprintf(&said, format, args...) },
				})
				s.StartCompanions()
				s.Wait()
				if starts != test.starts || !strings.Contains(said.String(), test.said) {
					t.Errorf("got %d starts and %q, want %d and %q", starts, &said, test.starts, test.said)
				}
			})
		})
	}
}

func TestOptionalCompanionMayKeepFailing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewStartup(cluster.Spec{Services: cluster.Services{
			Companions: map[string]cluster.Program{"other": {Restart: "always"}},
			Restarts:   map[string]int{"other": math.MaxInt32},
			After:      map[string]map[string]cluster.Stage{"n1": {"other": cluster.Completed}},
			Optional:   map[string]bool{"other": true},
		}}, World{
			RunCompanion: func(_ context.Context, _ string, _ int, started func()) (string, bool) {
				started()
				return "exited: status 1", true
			},
			Report: func(string, ...any) {},
		})
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		s.StartCompanions()
		if err := cmp.Or(s.Await(ctx, "n1"), s.AwaitCompanions(ctx)); err != nil {
			t.Error(err)
		}
		s.Dismiss()
		s.Wait()
	})
}

func TestHealthChecksAreCounted(t *testing.T) {
	// Docker begins checks of 3 s at 1, 5, 9 and 13 s, although four intervals are over at 4 s.
	check := cluster.Check{Command: []string{"slow"}, Patience: 4 * time.Second, Interval: time.Second, Retries: 4}
	for ready, want := range map[time.Duration]string{
		12 * time.Second: "<nil>",
		20 * time.Second: "other is not healthy after 4 failed checks: not yet",
	} {
		synctest.Test(t, func(t *testing.T) {
			var up atomic.Bool
			defer time.AfterFunc(ready, func() { up.Store(true) }).Stop()
			s := NewStartup(cluster.Spec{Services: cluster.Services{
				Checks: map[string]cluster.Check{"other": check},
				After:  map[string]map[string]cluster.Stage{"n1": {"other": cluster.Healthy}},
			}}, World{Execute: func(context.Context, string, []string) error {
				defer time.Sleep(3 * time.Second)
				if !up.Load() {
					return errors.New("not yet")
				}
				return nil
			}})
			s.Started("other")
			if got := fmt.Sprint(s.Await(t.Context(), "n1")); got != want {
				t.Errorf("ready after %v: got %s, want %s", ready, got, want)
			}
			s.Dismiss()
			s.Wait()
		})
	}
}

func TestNodeIsRestartedThroughoutTheStartup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const exits = 30
		var s *Startup
		s = NewStartup(cluster.Spec{Services: cluster.Services{Restarts: map[string]int{"n1": math.MaxInt32}}}, World{
			StartNode: func(_ context.Context, node cluster.Node) error {
				if n, _ := s.RestartsOf(node); n < exits {
					time.AfterFunc(time.Second, func() { s.NodeExited(node, "exit status 1") })
				}
				return nil
			},
			Report: func(string, ...any) {},
		})
		s.NodeExited("n1", "exit status 1")
		time.Sleep(time.Hour)
		if n, status := s.RestartsOf("n1"); n != exits || status != "exit status 1" {
			t.Errorf("got %d restarts, the last after %q", n, status)
		}
		s.Dismiss()
		s.Wait()
	})
}
