package catalog

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
)

// ErrInherited means that a client has a method that deletes, but may not mean to offer it. It is used only on request.
var ErrInherited = errors.New("the client only inherits its method from an embedded value")

// CanDelete is like harness.Serves, for the workload's optional delete or remove.
func CanDelete(ctx context.Context, target harness.Target, workload harness.Workload) (lack error, known bool) {
	kind := workloadtable.Of(workload.Name()).Removal
	if kind == "" {
		return fmt.Errorf("it applies to %s, not to %s", capability.DeletingWorkloads(), workload.Name()), true
	}
	lack, known = harness.Serves(ctx, target, optionalProbe{workload, kind, target.Lacks})
	if lack != nil && !errors.Is(lack, ErrInherited) {
		lack = fmt.Errorf("the client of %s declares no %s", target, kind)
	}
	return lack, known
}

// An optionalProbe is a workload that binds only to clients with an optional operation.
type optionalProbe struct {
	harness.Workload
	kind  history.Kind
	lacks []history.Kind
}

func (p optionalProbe) Bind(client harness.Client) (harness.Invoke, error) {
	if capability.Inherited(client, p.Name()) && !slices.Contains(p.lacks, p.kind) {
		return nil, ErrInherited
	}
	if !slices.Contains(capability.Optional(client, p.Name(), p.lacks), p.kind) {
		return nil, errors.ErrUnsupported
	}
	return p.Workload.Bind(client)
}
