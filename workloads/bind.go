package workloads

import (
	"context"
	"errors"
	"fmt"
	"reflect"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/corrupt"
	"github.com/rashomon-io/rashomon/internal/base/plural"
)

// An Invoke carries out one operation on a client of the type C, as harness.Invoke does.
type Invoke[C any] func(ctx context.Context, client C, operation history.Operation) (history.Value, error)

// An AnyClient carries out the operations of every workload itself, as harness.Invoke does. It
// needs none of the workloads' own interfaces.
// To declare history.Delete, history.CreateIfAbsent or history.Remove, give it the method
// Implements(history.Kind) bool, which must return false for the kinds that it does not know.
type AnyClient interface {
	// Serves returns nil if the client knows the operations of the workload.
	Serves(workload string) error
	Invoke(context.Context, history.Operation) (history.Value, error)
	Close() error
}

// bind is bindOwn for a workload of this package. It refuses what an AnyClient answers if no
// checker could judge that, and the whole run with it.
func bind[C any](workload string, client harness.Client, invoke Invoke[C]) (harness.Invoke, error) {
	bound, err := bindOwn(workload, client, invoke)
	if _, ok := client.(AnyClient); !ok || err != nil {
		return bound, err
	}
	return func(ctx context.Context, operation history.Operation) (history.Value, error) {
		output, err := bound(ctx, operation)
		if err != nil && !errors.Is(err, harness.ErrPrecondition) {
			return history.Value{}, err
		}
		var want string
		switch most := history.Kinds(nil).Of(operation.Kind).Output; {
		case !output.IsInts():
			want = "integers"
		case most != history.Any && output.Len() > most:
			want = fmt.Sprintf("at most %d values", most)
		default:
			return output, err
		}
		return history.Value{}, malformed(operation, output, want, corrupt.HasValues(operation.Kind, err != nil))
	}, nil
}

// malformed returns the error for an AnyClient's output that does not fit the operation. If the
// output was read from the system, the error reports a corrupt read.
func malformed(operation history.Operation, output history.Value, want string, read bool) error {
	detail := fmt.Sprintf("the client's %s returned %.*s (want %s)", operation.Kind, corrupt.MaxQuoted, output, want)
	if read {
		return &corrupt.Error{Detail: detail}
	}
	return errors.New(detail)
}

// bindOwn has operations carried out on the client, or tells what that lacks.
func bindOwn[C any](workload string, client harness.Client, invoke Invoke[C]) (harness.Invoke, error) {
	c, ok := client.(C)
	if !ok {
		if client, ok := client.(AnyClient); ok {
			return client.Invoke, client.Serves(workload)
		}
		return nil, fmt.Errorf("the %s workload needs %s", workload, wanted(reflect.TypeFor[C](), client))
	}
	return func(ctx context.Context, operation history.Operation) (history.Value, error) {
		return invoke(ctx, c, operation)
	}, nil
}

// wanted says which client is needed: "a client with Add and Elements; *x.client is none
// (see workloads.SetClient)".
func wanted(want reflect.Type, client harness.Client) string {
	if want.Kind() != reflect.Interface {
		return fmt.Sprintf("a client of type %s, not %T", want, client)
	}
	var methods []string
	for i := range want.NumMethod() {
		if name := want.Method(i).Name; name != "Close" {
			methods = append(methods, name)
		}
	}
	return fmt.Sprintf("a client with %s; %T does not implement %s", plural.And(methods), client, want)
}

// noOperation is the error of an operation that a workload does not have.
func noOperation(operation history.Operation) error {
	return harness.Definite(fmt.Errorf("the workload has no operation %q", operation.Kind))
}

// precondition returns the error of a client's call that reports whether it has taken effect.
func precondition(held bool, err error) error {
	if err == nil && !held {
		return harness.ErrPrecondition
	}
	return err
}
