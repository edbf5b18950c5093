package hunting

import (
	"context"
	"time"

	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/diagnose/failedrun"
)

// examineTime is the time after a hunt for the causes and the similar runs of all its findings. The time that the options
// allow for shrinking and explaining each is added.
const examineTime = 2 * time.Minute

// The steps that follow a hunt.
const (
	causeStep   = "the search for the cause"
	explainStep = "the explanation"
	shrinkStep  = "shrinking"
	countStep   = "counting similar runs"
)

// examine finds the cause of each unexpected finding, and shrinks and explains its run if the options allow time for that.
// The findings share one budget, of which each gets an equal part of what the earlier ones have left.
func (s *search) examine(ctx context.Context, all []Finding) {
	s.examineWithin(ctx, all, examineTime, nil)
}

// announceAndExamine is like examine, but first prints the verdict and the witness if that takes a while.
func (s *search) announceAndExamine(ctx context.Context, result *Result) {
	if s.options.Announce == nil {
		s.examine(ctx, result.Findings)
		return
	}
	s.examineWithin(ctx, result.Findings, examineTime, func() { result.announced = s.options.Announce(Describe(*result).Brief()) })
}

// examineWithin calls announce before any replay. If that is nil, it prints only where the first finding's report is.
func (s *search) examineWithin(ctx context.Context, all []Finding, shared time.Duration, announce func()) {
	findings := xslices.FilterMap(xslices.Indices[int](len(all)), func(i int) (*Finding, bool) {
		return &all[i], !all[i].Expected && all[i].Checked
	})
	if len(findings) == 0 || ctx.Err() != nil {
		return
	}
	budget := shared + time.Duration(len(findings))*(max(s.options.Shrink, 0)+max(s.options.Explain, 0))
	if s.workers.Binary.Repeats || s.options.Shrink > 0 {
		if announce != nil {
			announce()
		} else if !s.options.KeepGoing {
			s.announce(findings[0].Example)
		}
		oneline.Fprintf(s.urgent, "examining %s for at most %v\n", plural.Count(len(findings), "finding"), budget)
	}
	end := time.Now().Add(budget)
	for i, finding := range findings {
		share, release := failedrun.Within(ctx, time.Until(end)/time.Duration(len(findings)-i))
		unfinished := s.examineFinding(share, finding)
		release()
		if ctx.Err() == nil && len(unfinished) > 0 {
			finding.unfinished = plural.And(unfinished) + ", because the " + budget.String() + " after the hunt were used up"
		}
		finding.identify()
	}
}

// examineFinding returns the steps that the end of the context has prevented or cut short.
func (s *search) examineFinding(ctx context.Context, finding *Finding) (unfinished []string) {
	failed, err := s.open(ctx, finding.Dir)
	if err != nil {
		oneline.Fprintf(s.options.Progress, "could not replay %s: %s\n", finding.Dir, oneline.Error(err))
		return nil
	}
	defer failed.Close()
	if s.mix != nil {
		failed.Warn("record the hunt of", failed.FoundByHunt(s.config.Fixed))
	}
	step := func(name string, run func()) {
		if ctx.Err() == nil {
			run()
		}
		if ctx.Err() != nil {
			unfinished = append(unfinished, name)
		}
	}
	if s.options.Explain > 0 {
		step(explainStep, func() { s.explain(failed, finding) })
	} else {
		step(causeStep, func() { failed.Warn("trace", failed.Trace()) })
	}
	switch isScenario := driverrun.IsScenario(failed.Manifest); {
	case isScenario && s.counts && s.workers.Virtual: // It cannot be shrunk.
		step(countStep, func() {
			failed.Warn("count the similar runs of", failed.Count(countTime, checkShrink))
			finding.similar = failed.Similar
		})
	case !isScenario && s.options.Shrink > 0:
		step(shrinkStep, func() { s.shrink(failed, finding) })
	}
	return unfinished
}

func (s *search) explain(failed *failedrun.Run, finding *Finding) {
	explanation, err := failed.Explain(s.options.Explain)
	failed.Warn("explain", err)
	if err == nil {
		finding.Explanation, finding.similar = &explanation, failed.Similar
	}
}

func (s *search) shrink(failed *failedrun.Run, finding *Finding) {
	shrunk, err := failed.Shrink(s.options.Shrink, s.options.Dir)
	failed.Warn("shrink", err)
	if shrunk.Run != nil {
		finding.shrunk, finding.ShrunkDir, finding.similar = &shrunk.Result, shrunk.Run.Dir, shrunk.Similar
	}
}
