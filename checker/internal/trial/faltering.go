package trial

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// lateShares returns the shares of the second half of a span, or of all of it where that half has few requests.
func lateShares(run *history.Run, span service.Span) []service.Share {
	const few = 60
	late := service.SharesOf(run, service.Span{From: span.From + span.Length()/2, To: span.To})
	return xslices.Map(service.SharesOf(run, span), func(whole service.Share) service.Share {
		if share := shareOf(late, whole.Scope); share.Requests >= few {
			return share
		}
		return whole
	})
}

func shareOf(shares []service.Share, scope service.Scope) service.Share {
	return xslices.Find(shares, func(s service.Share) bool { return s.Scope == scope })
}

// checkShares checks the nodes that served some requests, and failed many, when the harness stopped waiting.
func (r *recovery) checkShares(lapses []service.Lapse) {
	for _, l := range lapses {
		if l.Falters == 0 || isOfOneKind(l, lapses) {
			continue
		}
		share := shareOf(lateShares(r.run, service.Span{From: r.since, To: r.wait.Time}), l.Scope)
		if share.Requests < minUnanswered {
			continue
		}
		stopped := share.Failures == share.Requests
		keepsFailing := l.Intermittent && share.Unrecovered() // Otherwise it may have come back at the last moment.
		if !stopped && !keepsFailing {
			continue
		}
		text := fmt.Sprintf("%s did not recover%s: %s", cmp.Or(l.Node, "The system"), r.when(), describeShare(share, "it"))
		mayBeRole := stopped && l.Last.Reply == opclass.Refused
		if mayBeRole || r.excused(l.Node) {
			r.gaps = append(r.gaps, text+".")
		} else {
			r.violate("%s", text)
		}
	}
}

// isOfOneKind reports whether a node's failures are those of a kind of request that has a lapse of its own.
func isOfOneKind(share service.Lapse, lapses []service.Lapse) bool {
	return share.Kind == "" && slices.ContainsFunc(lapses, func(l service.Lapse) bool {
		fails := l.Kind != "" && l.Falters == 0 && l.State == service.NotServed
		atNode := l.Node == "" || l.Node == share.Node
		return fails && atNode && l.Group == share.Group
	})
}

// describeShare returns a clause about a node, for which subject stands.
func describeShare(s service.Share, subject string) string {
	return fmt.Sprintf("%s served nearly all %ss before the faults, but %d of %d (%.0f %%) failed from %s to %s; example error: %s",
		subject, s.Group, s.Failures, s.Requests, 100*s.Failed(), timespan.InSeconds(s.From), timespan.InSeconds(s.To), sentence.OneLine(s.Error))
}

// longFaltering returns a node that failed many requests for longer than the limit at the end of a window.
func longFaltering(run *history.Run, window service.Span, limit time.Duration) (service.Share, bool) {
	last := service.Span{From: window.To - limit, To: window.To}
	ledger := service.LedgerOf(run, window.To)
	share := xslices.Find(service.SharesOf(run, last), func(s service.Share) bool {
		lapse, falters := ledger.Faltering(s.Node, window.From)
		throughout := falters && lapse.Falters <= last.From
		return throughout && s.Unrecovered() && s.Alternated()
	})
	return share, share.Requests > 0
}
