// Package driverrun defines how a history records the runs of drivers, the programs with which a team tests its own system.
//
// Each run is one operation of its own process, whose key is the driver's name:
//
//	ok                      it succeeded
//	fail, with an output    it failed
//	fail, with an error     it could not be started, or was left out
//	info                    it was interrupted, which its output says, or timed out, or failed and is no check
package driverrun

import (
	"cmp"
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
	Check    Purpose = "check"    // at the end
	Scenario Purpose = "scenario" // once, as the source of the faults
	// EarlyCheck is a Check that release 0.7.0 repeated if it failed. Its failure was recorded as an unknown outcome.
	EarlyCheck Purpose = "early-check"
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
	Traits
}

// Traits describe the load. Most are what the runs before the trial have shown of a repeated one.
type Traits struct {
	// Background means that it has started with the cluster, and reports no outcomes.
	Background bool `json:"background,omitempty"`
	// Quick means that it ends so often that its outcomes show when the system serves.
	Quick bool `json:"quick,omitempty"`
	// Shared means that it runs at several nodes, and Everywhere that it has worked at each one that serves.
	Shared     bool `json:"shared,omitempty"`
	Everywhere bool `json:"everywhere,omitempty"`
	// Spread means that its parallel runs go to all nodes throughout the trial.
	Spread bool `json:"spread,omitempty"`
	// Confined means that they all go to one node instead, because it does not work at the others.
	Confined bool `json:"confined,omitempty"`
	// Pinned means that it has used only the node that it was given, so it should work while others are away.
	Pinned bool `json:"pinned,omitempty"`
}

// NodesTried counts, in a Coverage event, the nodes that got traffic from a repeated load from the first fault onward.
const NodesTried history.Counter = "nodes_tried"

// WaitMode is the Mode of an Unserved event that is about the drivers.
const WaitMode = "drivers"

// Kinds makes a run count as an update.
var Kinds = history.Kinds{history.DriverRun: {Updates: true}}

// An Output describes a failure.
type Output struct {
	Failure string   `json:"failure,omitempty"`
	Lines   []string `json:"lines,omitempty"` // the last that the driver wrote
	// EarlyFailure stands for Failure in the record of an EarlyCheck.
	EarlyFailure string `json:"early_failure,omitempty"`
	// Interrupted means that the harness or a fault has ended the run.
	Interrupted bool `json:"interrupted,omitempty"`
	// Recorded means that the run has left a history, although it has failed.
	Recorded bool `json:"recorded,omitempty"`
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
	if run.Purpose == EarlyCheck {
		run.Purpose = Check
	}
	ok = o.Output.IsNone() || o.Output.Decode(&run.Output) == nil
	run.Failure = cmp.Or(run.Failure, run.EarlyFailure)
	return run, ok
}

// Succeeded reports whether the driver ran to its end without a failure.
func (r Run) Succeeded() bool { return r.Outcome == history.OK }

// Failed reports whether the driver ran and failed.
func (r Run) Failed() bool { return r.Failure != "" }

// ShowsService reports whether the run's outcome says if the system served it. A failed check says something else.
func (r Run) ShowsService() bool {
	return !r.Interrupted && (r.Purpose == Recovery || r.Purpose == Load && !r.Failed())
}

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

// AsRequests returns a trial as if its only requests had been the runs that show service, and the traits of its load.
func AsRequests(run *history.Run) (_ *history.Run, load Traits) {
	view := *run
	view.Manifest.Drivers, view.Manifest.Kinds, view.History = history.DrivenAlone, Kinds, history.History{}
	for o := range run.History.Each() {
		if d, ok := Of(*o); ok && d.ShowsService() {
			d.Node, load = d.Server(), d.Traits
			view.History.Operations = append(view.History.Operations, d.Operation)
		}
	}
	return &view, load
}

// NoLoad is the name of the workload of a trial that has neither clients nor drivers.
const NoLoad = "none"

// IsUnloaded reports whether a trial only observed its nodes.
func IsUnloaded(m history.Manifest) bool {
	return m.Workload == NoLoad && m.Drivers == history.DrivenAlone
}
