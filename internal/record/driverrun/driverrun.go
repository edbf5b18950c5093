// Package driverrun defines how a history records the runs of drivers, the programs with which a team tests its own system.
//
// Each run is one operation of its own process, whose key is the driver's name:
//
//	ok                      it succeeded
//	fail, with an output    it failed
//	fail, with an error     it could not be started, or was left out
//	info                    it was interrupted or timed out
package driverrun

import (
	"fmt"
	"path"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
)

// Workload is the name of the workload of a trial that has only drivers.
const Workload = "drivers"

// HistoryFile is the file of a run directory that holds the history which a driver has written.
const HistoryFile = "driver-history"

// LogsDir is the directory among a run's logs that has the drivers' output.
const LogsDir = "drivers"

// A Purpose says why a driver was run.
type Purpose string

// The purposes of a run.
const (
	Load     Purpose = "load"     // before and during the faults
	Recovery Purpose = "recovery" // after the faults, until one succeeds
	Check    Purpose = "check"    // once, at the end
)

// An Input is what a run was to do.
type Input struct {
	Purpose Purpose `json:"purpose"`
	// Number counts the trial's runs from 1.
	Number int `json:"run,omitempty"`
	// Checks means that a failure is a violation.
	Checks bool `json:"checks,omitempty"`
	// Records means that it writes a history, and Model names the model of that, unless it is to be detected.
	Records bool   `json:"records,omitempty"`
	Model   string `json:"model,omitempty"`
}

// An Output describes a failure.
type Output struct {
	Failure string   `json:"failure"`
	Lines   []string `json:"lines,omitempty"` // the last that the driver wrote
}

// A Run is a decoded operation.
type Run struct {
	history.Operation
	Input
	Output
}

// Of decodes an operation, and reports whether it is a driver's.
func Of(o history.Operation) (run Run, ok bool) {
	if o.Kind != history.DriverRun || o.Input.Decode(&run.Input) != nil {
		return run, false
	}
	run.Operation = o
	return run, o.Output.IsNone() || o.Output.Decode(&run.Output) == nil
}

// Succeeded reports whether the driver ran to its end without a failure.
func (r Run) Succeeded() bool { return r.Outcome == history.OK }

// Failed reports whether the driver ran and failed.
func (r Run) Failed() bool { return r.Failure != "" }

// LogName returns the name of the file in LogsDir that has the run's output.
func (r Run) LogName() string { return fmt.Sprintf("%04d-%s.log", r.Number, path.Base(r.Key)) }

// Problem says what went wrong, as in `exit status 1, after printing "3 rows are missing"`.
func (r Run) Problem() string {
	switch {
	case !r.Failed():
		return r.Error
	case len(r.Lines) == 0:
		return r.Failure
	}
	return r.Failure + `, after printing "` + strings.TrimSpace(r.Lines[len(r.Lines)-1]) + `"`
}

// Separate returns a run without the operations of its drivers, and those. The history must not be packed.
func Separate(run *history.Run) (clients *history.Run, drivers []Run) {
	if run.Manifest.Drivers == "" {
		return run, nil
	}
	rest := *run
	rest.History.Operations = nil
	for _, o := range run.History.Operations {
		if driven, ok := Of(o); ok {
			drivers = append(drivers, driven)
		} else {
			rest.History.Operations = append(rest.History.Operations, o)
		}
	}
	return &rest, drivers
}
