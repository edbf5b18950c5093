package trial

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
)

// NeverBegun returns a sentence for each phase of the workload's plan, and each kind of operation that it declares, that
// the load did not come to. Has reports whether the trial had any such to come to.
func NeverBegun(run *history.Run, s statistics.Statistics) (missing []string, has bool) {
	if !run.IsTrial() || EffortOf(run.Manifest) != nil {
		return nil, false
	}
	for _, e := range eventsOf(run, history.Unbegun) {
		missing = append(missing, fmt.Sprintf("The load ended before %s of the workload's plan began; shorten the earlier phases or run a longer trial.", e.Reason))
	}
	for _, kind := range slices.Sorted(maps.Keys(run.Manifest.Kinds)) {
		if run.Manifest.Kinds[kind] == kvop.Kinds[kind] { // the kv checker lists its own
			continue
		}
		has = true
		if s.Kinds[kind].Operations == 0 {
			missing = append(missing, fmt.Sprintf("The workload declares %q operations, but none was invoked.", kind))
		}
	}
	return missing, has || len(missing) > 0
}

// fewAnswers warns if hardly anything was answered during the faults: what is not
// answered cannot be wrong.
func fewAnswers(run *history.Run, s statistics.Statistics) []string {
	share := s.During.Availability()
	if len(s.Faults) == 0 || share < 0 || share >= enoughShare || EffortOf(run.Manifest) != nil {
		return nil
	}
	return []string{fmt.Sprintf("Only %.1f %% of operations got a response during faults, so little was tested; use a longer interval (--interval, Schedule.Interval) or a different fault.", 100*share)}
}

// conflicts warns of refused updates whose outcome had to be taken as unknown.
func conflicts(run *history.Run) []string {
	count, kind := 0, history.Kind("")
	for o := range run.History.Each() {
		if o.Outcome == history.Info && opclass.IsRefused(o) {
			count, kind = count+1, cmp.Or(kind, o.Kind)
		}
	}
	if count == 0 {
		return nil
	}
	outcome := "fail"
	if run.Manifest.Kinds.Of(kind).Compares {
		outcome = "no"
	}
	return []string{fmt.Sprintf("%s got HTTP status 409, and may have taken effect. If 409 means that nothing changed, add to the %s step: answer: '{{if eq .Status 409}}%s{{end}}'",
		sentence.Several(count, "update"), kind, outcome)}
}
