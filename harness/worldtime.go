package harness

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/world/inspect"
	"github.com/rashomon-io/rashomon/internal/world/worldrules"
)

// inWorldTime calls do in virtual time if the world has that. After an error, do may not have returned.
func (r *run) inWorldTime(ctx context.Context, do func(context.Context)) error {
	virtual, isVirtual := r.World.(cluster.Virtual)
	if !isVirtual {
		r.aside = func(f func(context.Context)) { f(ctx) }
		do(ctx)
		return nil
	}
	defer r.progress.start()()
	warmCaches()
	return virtual.Live(inspect.Carry(ctx, r.inspection), r.Seed, r.Dir, func(inner context.Context, dir string, aside func(func())) {
		r.files = dir
		r.aside = func(f func(context.Context)) { aside(func() { f(ctx) }) }
		do(inner)
	})
}

// services returns the target's services. A simulation gives programs addresses of their own only if they have a fixed
// port, as they have in the netns world.
func (r *run) services() cluster.Services {
	services := r.withRolePorts(r.Target.Services)
	if own := r.Target.World; r.isVirtual() && own != nil && own.Name() == worldrules.Netns {
		services.Port = cmp.Or(services.Port, worldrules.UsualPort)
	}
	return services
}

// visit is onCluster in the world's own time. It then removes the secrets from the run directory.
func (r *run) visit(ctx context.Context, do func(context.Context) error) (left, err error) {
	told := make(chan [2]error, 1)
	standstill := r.inWorldTime(ctx, func(ctx context.Context) {
		left, err := r.onDatedCluster(ctx, do)
		told <- [2]error{left, err}
	})
	unredacted := r.redactor.Redact(r.Dir)
	if unredacted != nil {
		unredacted = fmt.Errorf("remove the secrets from %s: %w", r.Dir, unredacted)
	}
	select {
	case errs := <-told:
		return errors.Join(errs[0], standstill, unredacted), r.secrets.MaskError(errs[1])
	default:
		return nil, unfinished{errors.Join(standstill, unredacted)}
	}
}

// An unfinished error means that virtual time stopped while the visit was still running.
type unfinished struct{ error }

func (u unfinished) Unwrap() error { return u.error }
