package summary

import (
	"fmt"
	"path"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/statistics"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/record/driverrun"
)

// work counts a trial's operations, or the runs of its drivers.
func work(m history.Manifest, figures statistics.Statistics) string {
	if m.Drivers == history.DrivenAlone {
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
		s.Add("output", path.Join(history.LogsDir, driverrun.LogsDir, run.LogName())+" in the run's directory")
	}
}
