package trial

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/analysis/leadership"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// unobserved names the kinds of requests that were served, and that the load did not send again after the faults.
func unobserved(run *history.Run) (untested counts.NotTested) {
	healed, last := run.Healed(), map[history.Kind]time.Duration{}
	if healed == history.Never || len(eventsOf(run, history.Inject)) == 0 || !run.IsTrial() {
		return nil
	}
	for o := range run.History.Each() {
		if o.Outcome == history.OK || o.Invoke >= healed {
			last[o.Kind] = max(last[o.Kind], o.Invoke)
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(last)) {
		if last[kind] < healed && !kvop.IsLocal(kind) {
			untested = append(untested, counts.Untested{Text: "some operations were not tried after the faults", Feature: string(kind)})
		}
	}
	return untested
}

// EffortOf returns the function that says why a trial tested nothing, or "", and what it could not observe. It returns nil
// if the workload's operations decide that.
func EffortOf(m history.Manifest) func(*history.Run, []driverrun.Run) (string, counts.NotTested) {
	switch {
	case driverrun.IsScenario(m):
		return effortOfScenario
	case driverrun.IsUnloaded(m):
		return effortWithoutLoad
	case m.Drivers == history.DrivenAlone:
		return effortOfDrivers
	}
	return nil
}

// effortOfScenario requires no number of operations, but that something was checked and that every fault happened.
func effortOfScenario(run *history.Run, runs []driverrun.Run) (vacuous string, untested counts.NotTested) {
	switch {
	case driverrun.Counted(run, driverrun.Finished) == 0: // Its own result says why.
		return "", nil
	case driverrun.Counted(run, driverrun.Checks) > 0:
	case driverrun.Counted(run, driverrun.Addresses) > 0: // An if statement that has not failed leaves no trace.
		untested = append(untested, counts.Untested{Text: "no assertion of the scenario was seen, and no history was checked"})
	default:
		return "The scenario checked nothing: no Read or Write succeeded, and it has neither an Await nor an assertion that takes the Scenario.", nil
	}
	if run.Manifest.Drivers != history.DrivenAlone {
		untested = append(untested, unobserved(run)...)
	} else if len(runs) == 1 && len(eventsOf(run, history.Inject)) > 0 && len(leadership.SpansOf(run.Events)) == 0 {
		untested = append(untested, counts.Untested{Text: "whether the nodes serve after the last step, which needs a client or a load"})
	}
	for _, e := range run.Events {
		if e.Fault > 0 && (e.Type == history.Skip || e.Type == history.Trouble) {
			return fmt.Sprintf("A %s fault of the scenario did not happen: %s.", e.Family, sentence.OneLine(e.Reason)), untested
		}
	}
	if why, wholly := unlinked(run, statistics.Measure(run)); wholly {
		return why, untested
	}
	return "", untested
}

// effortWithoutLoad requires that the nodes have shown some sign of work, unless only their logs were to be searched.
func effortWithoutLoad(run *history.Run, _ []driverrun.Run) (vacuous string, untested counts.NotTested) {
	probes := cmp.Or(run.Probes, new(history.Probes))
	reached := slices.ContainsFunc(probes.Assertions, func(a history.Assertion) bool { return a.Held+a.Failed > 0 })
	if len(leadership.SpansOf(run.Events))+len(probes.Samples) > 0 {
		return NoFault(run), nil
	} else if len(probes.Assertions) > 0 && !reached {
		return "The system has no client, and reached none of its assertions.", nil
	}
	return NoFault(run), counts.NotTested{{Text: "whether the nodes work after the faults, which needs a client, a leader query or a probe"}}
}

func effortOfDrivers(run *history.Run, runs []driverrun.Run) (vacuous string, untested counts.NotTested) {
	note := func(text string) { untested = append(untested, counts.Untested{Text: text}) }
	if !slices.ContainsFunc(runs, func(d driverrun.Run) bool { return d.Records }) {
		note("only the drivers' own checks were applied, not linearizability")
	}
	_, load := driverrun.AsRequests(run)
	if policy.Of(run.Manifest.Claim).Available() != "" && !load.Pinned {
		note("the load cannot show whether the system is available without some nodes")
	}
	coverage, faults := eventsOf(run, history.Coverage), eventsOf(run, history.Inject)
	if len(faults) > 0 && slices.ContainsFunc(runs, func(d driverrun.Run) bool { return d.Background }) {
		note("the workload is an entry point, so it may have stalled or ended without testing the faults and the recovery")
		return cmp.Or(endedBefore(runs, faults[0]), NoFault(run)), untested
	}
	if len(faults) == 0 || len(coverage) == 0 || coverage[0].Activity == nil {
		return NoFault(run), untested
	}
	if !load.Everywhere && !run.Manifest.LeaderOnly && xslices.Count(run.Nodes(), topology.Of(run.Manifest).Serves) > 1 {
		note("the load was not tried at each node after the faults")
	}
	if load.Confined {
		note("races between nodes, because the parallel runs of the load all used one node")
	}
	switch tried, counted := coverage[0].Activity.Counts[driverrun.NodesTried]; {
	case !counted:
		note("the drivers' traffic during the faults was not observed")
	case tried == 0:
		return "The load connected to no node from the first fault onward. Make every run send requests; go test needs -count=1 for that.", untested
	}
	return NoFault(run), untested
}

// endedBefore returns a sentence if a load in the background had ended before a fault, and otherwise "".
func endedBefore(runs []driverrun.Run, fault history.Event) string {
	if !slices.ContainsFunc(runs, func(d driverrun.Run) bool { return d.Purpose == driverrun.Load && d.Complete <= fault.Time }) {
		return ""
	}
	return "The workload had exited before the first fault. Make it run for longer."
}
