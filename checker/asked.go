package checker

import (
	"strings"

	"github.com/rashomon-io/rashomon/checker/internal/trial"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// namedFaults returns a promise for each fault and trigger that the user has named.
func namedFaults(run *history.Run, coverage []counts.Coverage) Promises {
	return xslices.Map(trial.NamedFaults(run, coverage), func(f trial.NamedFault) Promise {
		p := Promise{Name: claims.Happens(f.Text), Family: f.Family, Required: true}
		if f.Missing != "" {
			p.Status, p.Detail = NotChecked, f.Missing
			p.Unexercised = true
			return p
		}
		p.Status = Held
		p.Evidence, p.Unit = f.Times, "fault"
		return p
	})
}

// ownPlan returns the promise of a workload that has phases or kinds of operations of its own.
func ownPlan(run *history.Run, s statistics.Statistics) Promises {
	missing, has := trial.NeverBegun(run, s)
	if !has {
		return nil
	}
	p := pending(claims.Planned)
	p.lacks(strings.Join(missing, " "))
	p.hold(s.Operations, "operation")
	p.Required = demandsOf(run).all
	return Promises{p}
}

// optionalOperations returns a promise for each operation that the user has added to the client, and that the trial has used.
func optionalOperations(run *history.Run) Promises {
	return xslices.Map(trial.OptionalOperations(run), func(o trial.OptionalOperation) Promise {
		p := pending(claims.Works(string(o.Kind)))
		p.lacks(o.Failing)
		p.hold(o.Answered, "operation")
		p.Required = true
		return p
	})
}
