package failedrun

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/internal/runfiles"
)

const (
	// maxSamples limits the continuations of one search.
	maxSamples = 1000
	// A search begins with startSamples continuations from the start of the run, and then surveySamples from all over it.
	startSamples  = 6
	surveySamples = 12
	// sideSamples is the number of passing continuations just before the jump, and of failing ones just after it,
	// that the ranking of lines compares.
	sideSamples = 16
	// abridgedSamples is the number of abridged runs.
	abridgedSamples = 24
	// The search locates the jump to within this share of the run, and the window reaches that far on each side of it.
	resolutionShare = 0.001
	marginShare     = 0.02
	maxMargin       = 500 * time.Millisecond
	// Violations are at the same time if they are no further apart than this share of the run.
	sameTimeShare = 0.001
	// There is no clear answer if the window would be a larger share than this, or if the odds for a jump are lower.
	maxWindowShare = 0.045
	minOdds        = 100
)

// A search chooses the times at which continuations branch off. It runs none itself.
type search struct {
	length time.Duration // of the run
	end    time.Duration // when the violation was complete
	random *rand.Rand

	method  method
	started int      // with that method
	samples []sample // sorted

	abridged        []sample
	startedAbridged int
	justAbridged    bool // the last continuation was an abridged run
}

// A method says how the continuations of the curve go on, and which of them fail. A search takes the next method if too many
// fail even before the jump.
type method int

const (
	asPlanned method = iota
	healing          // see runfiles.Explanation.Healed
	sameTime         // see runfiles.Explanation.SameTime
)

// A continuation is what a search asks for.
type continuation struct {
	at, end  time.Duration // as in inspect.Plan, or as in abridge
	method   method
	abridged bool
}

// minAftermath is the least time for which a continuation that does not heal keeps its faults after the original's violation.
const minAftermath = time.Second

func (s *search) share(share float64) time.Duration { return time.Duration(share * float64(s.length)) }

func (s *search) margin() time.Duration { return min(s.share(marginShare), maxMargin) }

// next returns the next continuation, or false if no more are needed.
func (s *search) next() (continuation, bool) {
	j := locateJump(s.samples, s.end)
	from, to := j.interval()
	// Later faults cannot have caused this violation, and would only add others.
	end := s.end + max(minAftermath, s.length/10)
	// Abridged runs get all turns once the jump is located. Before that they get some, in case the time runs out.
	located, soon := to-from <= s.share(resolutionShare), to-from <= s.share(maxWindowShare) && !s.justAbridged
	s.justAbridged = j.logOdds >= math.Log(minOdds) && s.startedAbridged < abridgedSamples && (located || soon)
	if s.justAbridged {
		s.startedAbridged++
		if s.method == healing {
			end = to + s.margin()
		}
		return continuation{to, end, s.method, true}, true
	}
	at, needed := s.nextTime(j)
	if s.method == healing {
		end = max(at, 1)
	}
	return continuation{at, end, s.method, false}, needed
}

// nextTime returns when the next continuation of the curve should branch off, or false if no more are needed.
func (s *search) nextTime(j jump) (at time.Duration, ok bool) {
	s.started++
	switch i := s.started - 1 - startSamples; {
	case i < 0:
		return 0, true
	case i < surveySamples:
		return s.end * time.Duration(i+1) / surveySamples, true
	case s.started > maxSamples:
		return 0, false
	}
	from, to := j.interval()
	if j.logOdds < math.Log(minOdds) && s.started%3 == 0 { // bisection alone would never correct a wrong first guess
		switch late := j.quantile(0.99); { // where failures are most likely, whose number decides the odds
		case s.started%2 == 1:
			return s.random.N(s.end + 1), true
		case s.started > 2*surveySamples && s.count(0, s.end-1).Failed == 0: // the violation may have followed its cause at once
			return s.end, true
		default:
			return late, true
		}
	} else if j.logOdds < math.Log(minOdds) || to-from > s.share(resolutionShare) {
		if s.started%2 == 0 && to-from > s.share(maxWindowShare) { // an unlikely but long tail would otherwise remain
			return (from + to) / 2, true
		}
		return j.bisect(s.random), true
	}
	near := s.random.N(s.margin()/4 + 1)
	passing, failing := s.sides(from, to, s.margin())
	switch {
	case len(passing) >= sideSamples && len(failing) >= sideSamples:
		return 0, false
	case len(passing) <= len(failing):
		return max(from-near, 0), true
	}
	return min(to+near, s.end), true
}

// add takes the result of a continuation: the times of its violations, and the code that it ran.
func (s *search) add(c continuation, violated []time.Duration, ran code) {
	result := sample{at: c.at, failed: len(violated) > 0, ran: ran}
	switch {
	case c.abridged:
		s.abridged = append(s.abridged, result)
		return
	case c.method != s.method:
		return
	case s.method == sameTime:
		result.failed = slices.ContainsFunc(violated, func(at time.Duration) bool { return (at - s.end).Abs() <= s.share(sameTimeShare) })
	}
	i, _ := slices.BinarySearchFunc(s.samples, result.at, func(s sample, at time.Duration) int { return cmp.Compare(s.at, at) })
	s.samples = slices.Insert(s.samples, i, result)
	if s.method == asPlanned && s.failsAnyway(0.25) || s.method == healing && s.failsAnyway(0.5) {
		s.method, s.started, s.samples = s.method+1, 0, nil
	}
}

// failsAnyway reports whether at least that share of the continuations fail from the start, or before the jump.
func (s *search) failsAnyway(share float64) bool {
	from, _ := locateJump(s.samples, s.end).interval()
	fromStart, before := s.count(0, 0), s.count(0, from)
	return float64(fromStart.Failed) >= share*startSamples || before.Runs >= surveySamples && float64(before.Failed) >= share*float64(before.Runs)
}

// between returns the samples within an interval, including its ends.
func (s *search) between(from, to time.Duration) []sample {
	index := func(at time.Duration) int {
		i, _ := slices.BinarySearchFunc(s.samples, at, func(s sample, at time.Duration) int { return cmp.Compare(s.at, at) })
		return i
	}
	return s.samples[index(from):max(index(to+1), index(from))]
}

// sides returns the passing and the failing samples within a distance of the jump.
func (s *search) sides(from, to, distance time.Duration) (passing, failing []sample) {
	return partition(s.between(from-distance, to+distance))
}

func partition(samples []sample) (passing, failing []sample) {
	for _, one := range samples {
		if one.failed {
			failing = append(failing, one)
		} else {
			passing = append(passing, one)
		}
	}
	return passing, failing
}

// minSide is the least number of passing and of failing samples with which lines are ranked.
const minSide = 4

// evidence returns what the ranking compares: the abridged runs, and the continuations nearest to the jump of which there are enough.
func (s *search) evidence(e runfiles.Explanation) evidence {
	all := evidence{jump: e.After.From, window: runfiles.Interval{From: e.From, To: e.To}}
	all.abridged.passing, all.abridged.failing = partition(s.abridged)
	for distance, near := max(s.margin(), 1), &all.near; ; distance *= 2 {
		near.passing, near.failing = s.sides(e.Before.To, e.After.From, distance)
		if min(len(near.passing), len(near.failing)) >= minSide || distance > s.end {
			return all
		}
	}
}

func (s *search) count(from, to time.Duration) runfiles.Continuations {
	samples := s.between(from, to)
	return runfiles.Continuations{From: from, To: to, Runs: len(samples), Failed: countFailed(samples)}
}

// conclude returns what the samples show, without lines.
func (s *search) conclude() runfiles.Explanation {
	e := runfiles.Explanation{Length: s.length, Healed: s.method == healing, SameTime: s.method == sameTime}
	j := locateJump(s.samples, s.end)
	from, to := j.interval()
	all, before, after := s.count(0, s.end), s.count(0, from), s.count(to, s.end)
	rises := after.Failed*before.Runs > before.Failed*after.Runs
	cuts := []time.Duration{0, s.end + 1}
	switch {
	case all.Runs < surveySamples:
		e.Unclear = fmt.Sprintf("only %d continuations were run; allow more time", all.Runs)
	case all.Failed == all.Runs:
		e.Unclear = fmt.Sprintf("all %d continuations failed, so the violation needs neither faults nor a particular timing, or was decided while the cluster started", all.Runs)
	case j.logOdds < math.Log(minOdds) && s.started <= maxSamples:
		e.Unclear = fmt.Sprintf("%d of %d continuations failed, and their share does not jump so far; more time may show where it does", all.Failed, all.Runs)
	case j.logOdds < math.Log(minOdds) || !rises:
		e.Unclear = fmt.Sprintf("%d of %d continuations failed, and their share does not jump at any time", all.Failed, all.Runs)
	case to-from > s.share(maxWindowShare):
		e.Unclear = fmt.Sprintf("the violation became likely somewhere between %.3f s and %.3f s; more time may narrow that down", from.Seconds(), to.Seconds())
	default:
		e.Before, e.After = before, after
		s.setWindow(&e, nil, 0)
		cuts = append(cuts, j.quantile(0.5))
	}
	for i := range time.Duration(surveySamples / 2) {
		cuts = append(cuts, (s.end+1)*i/(surveySamples/2))
	}
	slices.Sort(cuts)
	for i := range cuts[1:] {
		if part := s.count(cuts[i], cuts[i+1]-1); part.Runs > 0 {
			e.Curve = append(e.Curve, part)
		}
	}
	return e
}

// maxMoments limits the parts of a window besides the jump, and firstLines the lines whose moments are considered.
const (
	maxMoments = 3
	firstLines = 5
)

// setWindow sets the decisive window: the jump, and the slots of the first lines. The jump gets the margin that is left.
func (s *search) setWindow(e *runfiles.Explanation, lines []runfiles.SuspectLine, slot time.Duration) {
	from, to := e.Before.To, e.After.From
	left, moments := s.share(maxWindowShare)-(to-from), []runfiles.Interval(nil)
	for _, l := range lines[:min(len(lines), firstLines)] {
		moment := runfiles.Interval{From: l.Time, To: l.Time + slot}
		if len(moments) < maxMoments && slot <= left && !slices.Contains(moments, moment) {
			moments, left = append(moments, moment), left-slot
		}
	}
	margin := min(s.margin(), left/2)
	e.From, e.To, e.Moments = max(from-margin, 0), min(to+margin, s.length), nil
	slices.SortFunc(moments, func(a, b runfiles.Interval) int { return cmp.Compare(a.From, b.From) })
	for _, m := range moments {
		switch last := len(e.Moments) - 1; {
		case m.From <= e.To && m.To >= e.From:
			e.From, e.To = min(e.From, m.From), max(e.To, m.To)
		case last >= 0 && e.Moments[last].To == m.From:
			e.Moments[last].To = m.To
		default:
			e.Moments = append(e.Moments, m)
		}
	}
}

func (s *search) status() string {
	text := fmt.Sprintf("%d of %d continuations have failed", countFailed(s.samples), len(s.samples))
	if j := locateJump(s.samples, s.end); j.logOdds >= math.Log(minOdds) {
		from, to := j.interval()
		text += fmt.Sprintf("; the jump is between %.3f s and %.3f s", from.Seconds(), to.Seconds())
	}
	return text
}
