package driving

import (
	"context"
	"errors"
	"testing"

	"github.com/rashomon-io/rashomon/internal/execution/drivers"
)

func TestRecoveredIsTheHealthCheckOfEveryNode(t *testing.T) {
	down := errors.New("down")
	r := Runner{plan: drivers.Plan{Recovered: func(context.Context) error { return down }}}
	if check := r.Health("n2"); check == nil || !errors.Is(check(t.Context()), down) {
		t.Error("the plan's Recovered is ignored")
	}
}
