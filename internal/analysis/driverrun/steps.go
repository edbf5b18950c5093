package driverrun

import (
	"strconv"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// ScenarioNemesis is the name of the nemesis of a scenario. No fault can have that name.
const ScenarioNemesis = "a scenario"

// IsScenario reports whether a run's faults came from the steps of a function, which was one of its drivers.
func IsScenario(m history.Manifest) bool { return m.Nemesis == ScenarioNemesis && m.Drivers != "" }

// IsFunctionOfScenario reports whether an operation is the run of a scenario's function.
func IsFunctionOfScenario(o history.Operation) bool {
	run, ok := Of(o)
	return ok && run.Purpose == Scenario
}

// OwnKey is the key that shows whether the nodes of a scenario serve. Further ones begin with it and a dot.
const OwnKey = "rashomon"

// IsOwnKey reports whether a key of a scenario's history is Rashomon's, and not one of the steps.
func IsOwnKey(key string) bool { return key == OwnKey || strings.HasPrefix(key, OwnKey+".") }

// The events of a scenario.
const (
	// StepEvent is a step that has ended. Its Detail is the file and line, and its Reason the call and the result. The
	// step of an operation has that operation's node.
	StepEvent history.EventType = "step"
	// EndEvent follows the last step. Its Activity has the counters below.
	EndEvent history.EventType = "steps-end"
)

// The counters of an EndEvent.
const (
	// Steps counts all steps, including those beyond MaxSteps.
	Steps history.Counter = "steps"
	// Checks counts the assertions and waits that the harness has seen, the operations that succeeded, and a workload.
	Checks history.Counter = "checks"
	// Finished is 1 if the function has returned by itself.
	Finished history.Counter = "finished"
	// Addresses counts the addresses that the test has taken for its own clients.
	Addresses history.Counter = "addresses"
)

// MaxSteps limits the steps that a run records.
const MaxSteps = 10_000

// A Step is a decoded StepEvent.
type Step struct {
	From, To    time.Duration
	Place, Call string
	Node        string // empty unless the step is an operation
}

func (s Step) String() string { return s.Place + ": " + s.Call }

// Issued reports whether an operation is the step's.
func (s Step) Issued(o history.Operation) bool {
	return s.Node != "" && s.Node == o.Node && s.From <= o.Invoke && o.Invoke <= s.To && strings.Contains(s.Call, strconv.Quote(o.Key))
}

// StepsOf returns the steps among the events, in the order in which they ended.
func StepsOf(events []history.Event) []Step {
	return xslices.FilterMap(events, func(e history.Event) (Step, bool) {
		step := Step{From: e.Time - e.Took, To: e.Time, Place: e.Detail, Call: e.Reason}
		if len(e.Nodes) > 0 {
			step.Node = e.Nodes[0]
		}
		return step, e.Type == StepEvent
	})
}

// Counted returns a counter of the run's EndEvent, or 0 if it has none.
func Counted(run *history.Run, counter history.Counter) int64 {
	end := xslices.Find(run.Events, func(e history.Event) bool { return e.Type == EndEvent })
	if end.Activity == nil {
		return 0
	}
	return end.Activity.Counts[counter]
}
