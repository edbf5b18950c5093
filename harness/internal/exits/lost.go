package exits

import (
	"context"
	"errors"
	"fmt"

	"github.com/rashomon-io/rashomon/internal/trial/guard"
)

// A Lost error is of a companion or a node, and why a trial has ended.
type Lost struct{ error }

// Lost is a cluster.Spec's Lost.
func (w *Watch) Lost(name, how string) {
	said := w.Logs.Excerpt(name)
	if _, companion := w.Services.Companions[name]; companion {
		name = "auxiliary service " + name
	}
	w.Guard.Fail(Lost{fmt.Errorf("%s %s: %s", name, how, said)})
}

// WhyNot returns the error, or the panic or the lost companion that led to it.
func WhyNot(ctx context.Context, err error) error {
	cause := context.Cause(ctx)
	if errors.As(cause, new(*guard.Panic)) || errors.As(cause, new(Lost)) {
		return fmt.Errorf("trial: %w", cause)
	}
	return err
}
