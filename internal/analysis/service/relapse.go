package service

import (
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
)

// lastRelapse returns the end of the last outage that began during a rest, or 0 if there was none. That is history.Never
// if the whole cluster was still down at the end of the rest. A single node may stop serving for good, as a deposed leader does.
//
// An outage does not count if overload explains it, or if the warm-up had one of at least half its length.
func (r *Record) lastRelapse(nodes []string, rest Span) (end time.Duration) {
	rest.To = min(rest.To, r.nextInjection(rest.From), r.end)
	if rest.Length() <= 0 {
		return 0
	}
	groups := [][]string{nodes}
	if !r.run.Manifest.LeaderOnly {
		for _, node := range nodes {
			groups = append(groups, []string{node})
		}
	}
	warmUp, overload := Span{0, min(r.run.PhaseBegins(history.Faults), rest.From)}, r.Overload()
	for i, group := range groups {
		for _, class := range opclass.Classes {
			usual := r.Timeline(class, group, warmUp).Longest().Length()
			served := overload.LeaveOut(r.Timeline(class, group, rest))
			for _, outage := range served.Outages {
				switch {
				case outage.From <= rest.From || outage.Length() < max(Noticeable, 2*usual):
				case served.Resumes(outage):
					end = max(end, outage.To)
				case i == 0:
					return history.Never
				}
			}
		}
	}
	return end
}

// nextInjection returns when the first fault after a time began to take effect, or history.Never.
func (r *Record) nextInjection(after time.Duration) time.Duration {
	for _, e := range r.run.Events {
		if began := e.Time - e.Took; e.Type == history.Inject && began > after && e.Of().On != history.OnClocks {
			return began
		}
	}
	return history.Never
}
