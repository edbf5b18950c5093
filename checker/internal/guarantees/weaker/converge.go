package weaker

import (
	"context"
	"fmt"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/loss"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
	"github.com/rashomon-io/rashomon/internal/analysis/calm"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// healthyAfter is the least calm time after which replicas that still differ break "linearizable when healthy". It is
// twice the time after which common replicas connect again.
const healthyAfter = 2 * time.Minute

// Converges checks that the final reads agree. With a bound, every read must agree with the others about the updates
// that are that much older, once the run has been calm for as long.
func (j *judge) Converges(ctx context.Context, g guarantee.Guarantee) Finding {
	if j.Converged != nil && g.Time == 0 {
		f := j.withObservers(*j.Converged)
		if round, ok := loss.FinalRound(j.Run); ok && f.Clean() { // The model lets each read choose among the unknown updates.
			if report := loss.Compare(ctx, j.Run, account.Rules{}, round, nil); report.Disputed() {
				f.refute(j.renamed(g, report.Disagreement()))
			} else if ctx.Err() != nil {
				f.doubt(outOfTime)
			}
		}
		return f
	}
	if j.Model.Has(history.Dequeue) {
		return Finding{Inapplicable: "a queue's replicas cannot be compared"}
	}
	report, f := j.finalReport(ctx, nil)
	if f.Inapplicable != "" {
		return f
	}
	timed := g.Time > 0 && !j.Run.History.Untimed
	if g.Time > 0 && !timed {
		f.doubt(untimed)
	}
	if report != nil {
		f.Evidence = report.Asked
		switch v := report.Disagreement(); {
		case v == nil:
		case !timed || !report.EndedWithin(g.Time) || j.Policy.Allows(anomaly.Diverged):
			f.refute(j.renamed(g, v))
		default:
			f.doubt(endedEarly(report.Difference(), g.Time))
		}
		if report.Asked == 0 {
			f.Unexercised, f.Needed = "no key was read via two different nodes in the final phase, after an acknowledged update", true
			return f
		}
	}
	if !timed || f.Broken {
		return f
	}
	rules, _ := loss.RulesOf(j.Model, j.Balances)
	tested, v := loss.Late(ctx, j.Run, rules, calm.Of(j.Run), g.Time)
	f.refute(j.renamed(g, v))
	if ctx.Err() != nil {
		f.doubt(outOfTime)
	}
	f.countInTime(tested, fmt.Sprintf("no read came after %v without a fault, so none could have broken it; lengthen the recovery phase (--recovery)", g.Time))
	return f
}

// endedEarly returns why a run in which updates are missing does not decide a guarantee with a bound.
func endedEarly(missing string, bound time.Duration) string {
	return fmt.Sprintf("%s, but the run ended before the bound of %v had passed; raise --settle-timeout beyond it", missing, bound)
}

// WhenHealthy checks linearizability before the first fault and after the recovery. It also applies to the final reads
// of a system that has long been calm, whatever their keys.
func (j *judge) WhenHealthy(ctx context.Context, g guarantee.Guarantee) Finding {
	if j.Healthy == nil {
		return Finding{Inapplicable: "only checker.Check can check it"}
	}
	f := j.healthy()
	mayDiffer := j.Policy.AllowsByName(anomaly.Diverged) || j.Policy.OnlyExceptions().Allows(anomaly.StaleRead) || len(j.Policy.Levels()) > 0
	if f.Broken || f.Inapplicable != "" || mayDiffer {
		return f
	}
	report, _ := j.finalReport(ctx, nil)
	if report == nil || report.Waited() == 0 || report.EndedWithin(max(healthyAfter, j.Run.Manifest.Timeouts.Recovery)) {
		return f
	}
	if v := report.Disagreement(); v != nil {
		v.Sentence = fmt.Sprintf("%s after the last fault, %s", timespan.InSeconds(v.At()-min(j.Run.Healed(), v.At())), v.Sentence)
		f.refute(j.renamed(g, v))
	}
	return f
}
