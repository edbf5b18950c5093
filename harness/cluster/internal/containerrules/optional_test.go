package containerrules

import (
	"cmp"
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

func TestOnlyAnOptionalServiceMayFail(t *testing.T) {
	for _, stage := range []cluster.Stage{cluster.Completed, cluster.Healthy} {
		for _, optional := range []bool{false, true} {
			synctest.Test(t, func(t *testing.T) {
				reported := false
				s := NewStartup(cluster.Spec{Services: cluster.Services{
					Companions: map[string]cluster.Program{"other": {}},
					Checks:     map[string]cluster.Check{"other": {Command: []string{"false"}, Patience: time.Minute}},
					After:      map[string]map[string]cluster.Stage{"n1": {"other": stage}},
					Optional:   map[string]bool{"other": optional},
				}}, World{
					RunCompanion: func(ctx context.Context, _ string, _ int, started func()) (string, bool) {
						started()
						if stage == cluster.Healthy {
							<-ctx.Done()
						}
						return "exited: status 1", true
					},
					Execute: func(context.Context, string, []string) error { return errors.New("not yet") },
					Report:  func(string, ...any) { reported = true },
				})
				s.StartCompanions()
				err := cmp.Or(s.Await(t.Context(), "n1"), s.AwaitCompanions(t.Context()))
				s.Dismiss()
				s.Wait()
				if (err == nil) != optional || reported != optional {
					t.Errorf("never %s, optional %v: got the error %v, reported %v", stage, optional, err, reported)
				}
			})
		}
	}
}
