package cause

import (
	"slices"

	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// stepRows names the steps of a scenario that have injected the faults before the violation. It lists the last ones if there
// are many.
func (s *scene) stepRows(faults []Fault) []Row {
	steps := xslices.Filter(driverrun.StepsOf(s.run.Events), func(step driverrun.Step) bool {
		return slices.ContainsFunc(faults, func(f Fault) bool { return step.Node == "" && step.From <= f.Begin && f.Time <= step.To })
	})
	if len(faults) == 0 {
		return []Row{{named, "the scenario's steps, which had injected no fault"}}
	}
	rows := []Row{{named, "the scenario's steps"}}
	if len(steps) > 0 {
		rows[0].Text += ", whose last faults were:"
	}
	for _, step := range steps[max(len(steps)-maxEvents, 0):] {
		rows = append(rows, Row{Text: step.String()})
	}
	return rows
}
