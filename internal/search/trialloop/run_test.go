package trialloop

import (
	"context"
	"errors"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/internal/worker/pool"
)

func TestCutShort(t *testing.T) {
	for name, test := range map[string]struct {
		outcome pool.Outcome
		want    bool
	}{
		"during the trial": {pool.Outcome{Err: context.Canceled}, true},
		"during the check": {pool.Outcome{Result: checker.Result{Verdict: checker.Unknown}}, true},
		"passed":           {pool.Outcome{Result: checker.Result{Verdict: checker.Valid}}, false},
		"violated":         {pool.Outcome{Result: checker.Result{Verdict: checker.Invalid}}, false},
		"failed":           {pool.Outcome{Err: errors.New("no space left")}, false},
	} {
		if got := (Run{Outcome: test.outcome}).cutShort(context.Canceled); got != test.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
