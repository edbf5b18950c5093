package comparison

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// setup returns what a reader must know before the figures: what each system was, and whether the machine kept up.
func (c Comparison) setup() []view.Fact {
	ran, warnings := c.ran(), c.sizeWarning()
	for _, s := range ran {
		if len(s.stalls) > 0 {
			warnings = append(warnings, fmt.Sprintf("the machine was overloaded while %s ran (%s of up to %s), so its outages and lag may be too long",
				s.Name, view.Counted(len(s.stalls), "stall"), brief(slices.Max(s.stalls))))
		}
	}
	warnings = append(warnings, c.overloadNote()...)
	return xslices.Filter([]view.Fact{
		{Label: "systems", Lines: xslices.Map(ran, System.description)},
		{Label: "note", Lines: warnings},
	}, func(f view.Fact) bool { return len(f.Lines) > 0 })
}

// overloadNote says how much time the figures leave out.
func (c Comparison) overloadNote() []string {
	left := xslices.FilterMap(c.Systems, func(s System) (string, bool) {
		return brief(s.overloaded) + " of " + s.Name, s.overloaded >= service.Noticeable
	})
	if len(left) == 0 {
		return nil
	}
	return []string{"outages that began under overload count as not measured (" + view.Foremost(left, ", ") + "); lower --rate, or use a quieter machine"}
}

func (c Comparison) sizeWarning() []string {
	if sizes := xslices.Distinct(xslices.Map(c.ran(), func(s System) int { return s.Nodes })); len(sizes) > 1 {
		return []string{"the clusters differ in size; --nodes gives them the same"}
	}
	return nil
}

func (s System) description() string {
	return s.Name + ": " + s.cluster() + "; claims " + view.Claim(s.shown)
}

func (s System) cluster() string {
	var parts []string
	if s.Nodes > 0 {
		parts = append(parts, view.Counted(s.Nodes, "node"))
	}
	for _, software := range s.shown.Run.Manifest.Software {
		parts = append(parts, software.String())
	}
	lag := "lag unmeasured"
	if len(s.lags) > 0 {
		lag = "lag up to " + brief(s.Lag)
	}
	if len(s.lags) > 0 && s.Lag == 0 {
		lag = "no lag"
	}
	return strings.Join(append(xslices.Distinct(parts), lag), ", ")
}

func (s *System) addStalls(events []history.Event) {
	for _, e := range events {
		if e.Type == history.Stall {
			s.stalls = append(s.stalls, e.Took)
		}
	}
}

// addLags keeps the lags of the run with the greatest.
func (s *System) addLags(lags service.Lags) {
	if _, longest := lags.Longest(service.Span{To: history.Never}); s.lags == nil || longest.Lag > s.Lag {
		s.lags, s.Lag = lags, longest.Lag
	}
}

func (c Comparison) lagPlots() []view.Plot {
	return xslices.FilterMap(c.Systems[:min(len(c.Systems), maxDrawn)], func(s System) (view.Plot, bool) {
		return view.LagPlot(s.Name, s.lags), s.Lag > 0
	})
}

// withoutMeasurement leaves out a measuring trial beside other runs, unless it alone has broken the claim.
func withoutMeasurement(runs []view.Cleaned) []view.Cleaned {
	failed := func(e view.Cleaned) bool { return e.Result.AsClaimed == checker.NotAsClaimed }
	others := slices.DeleteFunc(slices.Clone(runs), isMeasurement)
	comparedFailed := slices.ContainsFunc(others, func(e view.Cleaned) bool { return failed(e) && !isClockCase(e) })
	measurementFailed := slices.ContainsFunc(runs, func(e view.Cleaned) bool { return failed(e) && isMeasurement(e) })
	if len(others) == 0 || measurementFailed && !comparedFailed {
		return runs
	}
	return others
}

// withoutClockCase returns the runs that count for the verdict. A clock case beside other runs does so only if it has
// broken the claim.
func withoutClockCase(runs []view.Cleaned) []view.Cleaned {
	others := slices.DeleteFunc(slices.Clone(runs), isClockCase)
	if len(others) == 0 {
		return runs
	}
	return append(others, xslices.Filter(runs, func(e view.Cleaned) bool {
		return isClockCase(e) && e.Result.AsClaimed == checker.NotAsClaimed
	})...)
}

// missingClockCase returns a line for the list of what was not tested, unless the system had that case.
func (s System) missingClockCase(runs []view.Cleaned) []string {
	hadClocks := slices.ContainsFunc(runs, func(e view.Cleaned) bool {
		for name, count := range e.Result.Statistics.Faults {
			if count > 0 && isOnClocks(name) {
				return true
			}
		}
		return false
	})
	if len(s.Cases) == 0 || hadClocks || slices.ContainsFunc(s.Cases, func(c Case) bool { return isOnClocks(c.Family) }) {
		return nil
	}
	return []string{"a wrong clock"}
}
