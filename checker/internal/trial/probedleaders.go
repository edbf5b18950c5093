package trial

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A reign is a sequence of consecutive samples in which one process says that it leads one term.
type reign struct {
	samples []history.Sample
	// before and after are the adjacent samples of that process, or zero.
	before, after history.Sample
}

// mayHaveOldTerm reports whether the node may really have led a later term. Some servers, such as etcd, report the term of
// their last applied entry, so a new leader shows its predecessor's term until it has committed an entry of its own.
func (r reign) mayHaveOldTerm() bool {
	first, last := r.samples[0], r.samples[len(r.samples)-1]
	stoodStill := first.Applied > 0 && last.Applied == first.Applied
	if len(r.samples) > 1 && !stoodStill {
		return false
	}
	followedInTerm := r.before.Term == first.Term
	ledLaterTerm := r.after.Leader && r.after.Term > first.Term
	return followedInTerm || ledLaterTerm
}

// reignsIn returns the reigns in the order of their first samples.
func reignsIn(samples []history.Sample) []*reign {
	type process struct {
		node, group string
		incarnation int
	}
	var all []*reign
	previous, current := map[process]history.Sample{}, map[process]*reign{}
	for _, s := range samples {
		if s.Term == 0 {
			continue
		}
		p := process{s.Node, s.Group, s.Incarnation}
		if r := current[p]; r != nil && (!s.Leader || s.Term != previous[p].Term) {
			r.after = s
			delete(current, p)
		}
		if s.Leader && current[p] == nil {
			current[p] = &reign{before: previous[p]}
			all = append(all, current[p])
		}
		if r := current[p]; r != nil {
			r.samples = append(r.samples, s)
		}
		previous[p] = s
	}
	return all
}

// checkLeaders returns the number of terms in which a node reported that it leads.
func (c *probeCheck) checkLeaders() (terms int) {
	var order []groupNumber
	byTerm := map[groupNumber][]*reign{}
	for _, r := range reignsIn(c.samples) {
		key := groupNumber{r.samples[0].Group, r.samples[0].Term}
		if byTerm[key] == nil {
			order = append(order, key)
		}
		byTerm[key] = append(byTerm[key], r)
	}
	var doubt string
	for _, key := range order {
		certain := xslices.Filter(byTerm[key], func(r *reign) bool { return !r.mayHaveOldTerm() })
		if first, second, found := rivalsIn(certain); found {
			restarted := restartedBefore(c.run, second.Node, second.Time) || restartedAtEnd(c.run, second.Time)
			if !restarted || !c.run.Manifest.VolatileTerm {
				c.report(anomaly.ElectionSafety, second.Time, "%s.%s", bothLed(first, second), termAdvice(c.run, anomaly.ElectionSafety, restarted))
			}
		} else if first, second, found := rivalsIn(byTerm[key]); found {
			doubt = cmp.Or(doubt, bothLed(first, second))
		}
	}
	if doubt != "" {
		c.Notes = append(c.Notes, doubt+", but one had just been elected, so its probe may still have had the old term.")
	}
	return len(order)
}

// rivalsIn returns the first samples of the first two nodes that have one of the reigns.
func rivalsIn(reigns []*reign) (first, second history.Sample, found bool) {
	i := slices.IndexFunc(reigns, func(r *reign) bool { return r.samples[0].Node != reigns[0].samples[0].Node })
	if i < 0 {
		return first, second, false
	}
	return reigns[0].samples[0], reigns[i].samples[0], true
}

func bothLed(first, second history.Sample) string {
	return fmt.Sprintf("%s (at %s) and %s (at %s) both reported that they led term %d",
		first.Node, timespan.InSeconds(first.Time), second.Node, timespan.InSeconds(second.Time), first.Term)
}

// restartedAtEnd reports whether the restart of all nodes had begun by a time.
func restartedAtEnd(run *history.Run, at time.Duration) bool {
	return slices.ContainsFunc(eventsOf(run, history.Restart), func(e history.Event) bool { return e.Took > 0 && e.Time-e.Took <= at })
}
