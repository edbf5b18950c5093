package trial

import (
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/service"
	"github.com/rashomon-io/rashomon/internal/record/serving"
)

// checkShares checks the nodes that had served a few requests, and failed the others, when the harness stopped waiting.
func (r *recovery) checkShares(lapses []service.Lapse) {
	shares := service.SharesOf(r.run, service.Span{From: r.late(), To: r.wait.Time})
	for _, l := range lapses {
		share := xslices.Find(shares, func(s service.Share) bool { return s.Scope == l.Scope })
		if l.Falters == 0 || share.Requests < minUnanswered {
			continue
		}
		stopped := share.Failures == share.Requests
		if !stopped && !share.Unrecovered() {
			continue
		}
		text := fmt.Sprintf("%s did not recover%s: %s", l.Node, r.when(), describeShare(share, "it"))
		mayBeRole := stopped && l.Last.Reply == serving.Refused
		if mayBeRole || r.excused(l.Node) {
			r.gaps = append(r.gaps, text+".")
		} else {
			r.violate("%s", text)
		}
	}
}

// describeShare returns a clause about a node, for which subject stands.
func describeShare(s service.Share, subject string) string {
	return fmt.Sprintf("%s served nearly all %ss before the faults, but %d of %d (%.0f %%) failed from %s to %s; example error: %s",
		subject, s.Group, s.Failures, s.Requests, 100*s.Failed(), sentence.Seconds(s.From), sentence.Seconds(s.To), sentence.OneLine(s.Error))
}

// longFaltering returns a node that failed nearly all requests for longer than the limit at the end of a window.
func longFaltering(run *history.Run, window service.Span, limit time.Duration) (service.Share, bool) {
	last := service.Span{From: window.To - limit, To: window.To}
	ledger := service.LedgerOf(run, window.To)
	share := xslices.Find(service.SharesOf(run, last), func(s service.Share) bool {
		lapse, falters := ledger.Faltering(s.Node, window.From)
		return falters && lapse.Falters <= last.From && s.Unrecovered()
	})
	return share, share.Requests > 0
}

// degradedNodes warns of a node that still failed many requests when the load ended. The harness does not wait for it,
// so it may only have been slow to recover.
func degradedNodes(run *history.Run) []string {
	healed, end := run.Healed(), service.LoadEnd(run)
	if run.Manifest.LeaderOnly || healed >= end {
		return nil
	}
	late := service.Span{From: healed + (end-healed)/2, To: end}
	if !unansweredSince(run, late.From) {
		return nil
	}
	wait, _ := lastUnserved(run, "")
	degraded := xslices.Filter(service.SharesOf(run, late), func(s service.Share) bool {
		reported := s.Unrecovered() && slices.Contains(wait.Nodes, s.Node)
		return s.Degraded() && !reported
	})
	if len(degraded) == 0 {
		return nil
	}
	nodes := xslices.Distinct(xslices.Map(degraded, func(s service.Share) string { return s.Node }))
	return []string{fmt.Sprintf("%s may not have recovered: %s. A longer --recovery shows whether that lasts.",
		plural.And(nodes), describeShare(degraded[0], nodes[0]))}
}
