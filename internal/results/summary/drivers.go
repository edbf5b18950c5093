package summary

import (
	"fmt"
	"path"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// work counts a trial's operations, its steps or the runs of its drivers.
func work(run *history.Run, figures statistics.Statistics) string {
	m := run.Manifest
	steps := plural.Count(driverrun.Counted(run, driverrun.Steps), "step")
	switch {
	case driverrun.IsScenario(m) && m.Drivers == history.DrivenAlone:
		return steps
	case driverrun.IsScenario(m):
		return fmt.Sprintf("%s, %s (%s answered)", steps, plural.Count(figures.Operations, "operation"), plural.Digits(figures.OK))
	case driverrun.IsUnloaded(m):
		return "no requests"
	case m.Drivers == history.DrivenAlone:
		return fmt.Sprintf("%s of drivers (%s finished)", plural.Count(figures.Operations, "run"), plural.Digits(figures.OK))
	}
	return fmt.Sprintf("%s (%s answered)", plural.Count(figures.Operations, "operation"), plural.Digits(figures.OK))
}

// addDriverOutput ends the witness with what a failed driver has printed last.
func (s *Summary) addDriverOutput(v anomaly.Violation) {
	for _, o := range v.Witness {
		run, ok := driverrun.Of(o)
		if !ok || len(run.Lines) == 0 {
			continue
		}
		for _, line := range run.Lines {
			s.Witness = append(s.Witness, "| "+oneline.Line(line))
		}
		s.Keep("output", path.Join(history.LogsDir, driverrun.LogsDir, run.LogName())+" in the run's directory")
	}
}

// addSteps names the steps of a scenario that have issued the operations of a witness. If the scenario itself has failed,
// its last steps say more than that operation, or than the faults near it.
func (s *Summary) addSteps(run *history.Run, v anomaly.Violation) {
	const lastSteps = 5
	steps := driverrun.StepsOf(run.Events)
	if len(v.Witness) == 1 && driverrun.IsFunctionOfScenario(v.Witness[0]) {
		s.Cause, s.Witness = nil, xslices.Map(steps[max(len(steps)-lastSteps, 0):], func(step driverrun.Step) string {
			return fmt.Sprintf("%.3f s  %s", step.From.Seconds(), oneline.Line(step.String()))
		})
	}
	for _, step := range steps {
		if slices.ContainsFunc(v.Witness, step.Issued) {
			s.Keep("step", step.String())
		}
	}
}
