package trial

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/checker/statistics"
	"github.com/rashomon-io/rashomon/harness/history"
)

// neverCame warns of phases of the workload's plan, and of kinds of operations that it
// declares, that the load did not come to.
func neverCame(run *history.Run, s statistics.Statistics) (all []string) {
	for _, e := range run.Events {
		if e.Type == history.Unbegun {
			all = append(all, fmt.Sprintf("The load ended before %s of the workload's plan began; shorten the earlier phases or run a longer trial.", e.Reason))
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(run.Manifest.Kinds)) {
		if s.Kinds[kind].Operations == 0 {
			all = append(all, fmt.Sprintf("The workload declares %q operations, but none was invoked.", kind))
		}
	}
	return all
}

// shortFaults warns if faults aimed at the leader, and none lasted until another
// node led: then the schedule was too fast for the system's elections.
func shortFaults(run *history.Run, changes []statistics.LeaderChange) []string {
	if len(changes) == 0 {
		return nil
	}
	begun := map[int]history.Event{}
	for _, e := range run.Events {
		if e.TakesLeader() != "" {
			begun[e.Fault] = e
		}
	}
	longest := time.Duration(0)
	for _, e := range run.Events {
		inject, aimed := begun[e.Fault]
		if e.Type != history.Heal || !aimed {
			continue
		}
		if e.Leader != "" && e.Leader != inject.TakesLeader() {
			return nil
		}
		longest = max(longest, e.Time-inject.Time)
	}
	if longest == 0 || slices.ContainsFunc(changes, func(c statistics.LeaderChange) bool { return c.Took >= 0 }) {
		return nil
	}
	for _, e := range run.Events {
		if e.Type == history.Waited && e.Detail == history.ForFailover && e.Reason != "" {
			return []string{fmt.Sprintf("During %s on the leader, no other node became leader, so failover was not tested: %s.", sentence.Several(len(changes), "fault"), e.Reason)}
		}
	}
	interval := max(4*longest, 6*time.Second).Round(time.Second)
	return []string{fmt.Sprintf("During %s on the leader (longest: %s), no other node became leader. If this system elects leaders, the faults were too short: leave --interval and --duration unset so that faults last until a failover, or run a longer trial with an interval of %v (--interval, Schedule.Interval).",
		sentence.Several(len(changes), "fault"), sentence.Seconds(longest), interval)}
}

// fewAnswers warns if hardly anything was answered during the faults: what is not
// answered cannot be wrong.
func fewAnswers(s statistics.Statistics) []string {
	share := s.During.Availability()
	if len(s.Faults) == 0 || share < 0 || share >= enoughShare {
		return nil
	}
	return []string{fmt.Sprintf("Only %.1f %% of operations got a response during faults, so little was tested; use a longer interval (--interval, Schedule.Interval) or a different fault.", 100*share)}
}
