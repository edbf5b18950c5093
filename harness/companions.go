package harness

import (
	"context"
	"errors"
	"fmt"

	"github.com/rashomon-io/rashomon/internal/trial/guard"
)

// A lost error is of a companion or a node, and why a trial has ended.
type lost struct{ error }

// lost is a cluster.Spec's Lost.
func (w *watch) lost(name, how string) {
	said := w.logs.Excerpt(name)
	if _, companion := w.trial.Target.Services.Companions[name]; companion {
		name = "auxiliary service " + name
	}
	w.guard.Fail(lost{fmt.Errorf("%s %s: %s", name, how, said)})
}

// whyNot returns the error, or the panic or the lost companion that led to it.
func whyNot(ctx context.Context, err error) error {
	cause := context.Cause(ctx)
	if errors.As(cause, new(*guard.Panic)) || errors.As(cause, new(lost)) {
		return fmt.Errorf("trial: %w", cause)
	}
	return err
}
