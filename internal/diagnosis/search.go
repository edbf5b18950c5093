package diagnosis

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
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
	// The search locates the jump to within this share of the run, and the window reaches that far on each side of it.
	resolutionShare = 0.001
	marginShare     = 0.02
	maxMargin       = 500 * time.Millisecond
	// There is no clear answer if the window would be a larger share than this, or if the odds for a jump are lower.
	maxWindowShare = 0.045
	minOdds        = 100
)

// A search chooses the times at which continuations branch off. It runs none itself.
type search struct {
	length time.Duration // of the run
	end    time.Duration // when the violation was complete
	random *rand.Rand

	healed  bool     // see history.Explanation
	started int      // since healed was last set
	samples []sample // sorted

	// Continuations that heal at once before the jump lack the fault that causes it, so all code that reacts to any such
	// fault would look suspect. Controls branch off there too, but keep the faults of the window. They are not on the curve.
	controls        []sample
	startedControls int
}

// A continuation is what a search asks for.
type continuation struct {
	at, end         time.Duration // as in inspect.Plan
	healed, control bool
}

// minAftermath is the least time for which a continuation that does not heal keeps its faults after the original's violation.
const minAftermath = time.Second

func (s *search) share(share float64) time.Duration { return time.Duration(share * float64(s.length)) }

func (s *search) margin() time.Duration { return min(s.share(marginShare), maxMargin) }

// next returns the next continuation, or false if no more are needed.
func (s *search) next() (continuation, bool) {
	j := locateJump(s.samples, s.end)
	from, to := j.interval()
	located := j.logOdds >= math.Log(minOdds) && to-from <= s.share(resolutionShare)
	if s.healed && located && s.wantsControls() {
		s.startedControls++
		at := max(from-time.Duration(s.random.Int64N(int64(s.margin())+1)), 0)
		return continuation{at: at, end: to + s.margin(), healed: true, control: true}, true
	}
	at, needed := s.nextTime(j)
	if s.healed {
		return continuation{at: at, end: max(at, 1), healed: true}, needed
	}
	// Later faults cannot have caused this violation, and would only add others.
	return continuation{at: at, end: s.end + max(minAftermath, s.length/10)}, needed
}

// wantsControls reports whether more controls are needed, and have a chance of passing.
func (s *search) wantsControls() bool {
	passed := len(s.controls) - countFailed(s.controls)
	return passed < sideSamples && s.startedControls < sideSamples/2*(1+min(passed, 6))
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
		if s.started%2 == 0 {
			return j.quantile(0.99), true // where failures are most likely, whose number decides the odds
		}
		return time.Duration(s.random.Int64N(int64(s.end) + 1)), true
	} else if j.logOdds < math.Log(minOdds) || to-from > s.share(resolutionShare) {
		return j.bisect(s.random), true
	}
	near := time.Duration(s.random.Int64N(int64(s.margin()/4) + 1))
	passing, failing := s.sides(from, to, s.margin())
	switch {
	case len(passing) >= sideSamples && len(failing) >= sideSamples:
		return 0, false
	case len(passing) <= len(failing):
		return max(from-near, 0), true
	}
	return min(to+near, s.end), true
}

// add takes the result of a continuation.
func (s *search) add(c continuation, failed bool, ran []execution) {
	result := sample{at: c.at, failed: failed, ran: ran}
	if c.control {
		s.controls = append(s.controls, result)
	}
	if c.control || c.healed != s.healed {
		return
	}
	i, _ := slices.BinarySearchFunc(s.samples, result.at, func(s sample, at time.Duration) int { return cmp.Compare(s.at, at) })
	s.samples = slices.Insert(s.samples, i, result)
	if !s.healed && s.failsAnyway() {
		s.healed, s.started, s.samples = true, startSamples-1, nil
	}
}

// failsAnyway reports whether the planned faults make a failure likely from the start, or at least before the jump.
func (s *search) failsAnyway() bool {
	from, _ := locateJump(s.samples, s.end).interval()
	fromStart, before := s.count(0, 0), s.count(0, from)
	return fromStart.Failed >= startSamples/3 || before.Runs >= surveySamples && 4*before.Failed >= before.Runs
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

// compared returns the samples that the ranking compares: the nearest to the jump of which there are enough.
func (s *search) compared(from, to time.Duration) (passing, failing []sample) {
	for distance := max(s.margin(), 1); ; distance *= 2 {
		if passing, failing = s.sides(from, to, distance); min(len(passing), len(failing)) >= minSide || distance > s.end {
			break
		}
	}
	passed, failed := partition(s.controls)
	if len(passed) >= minSide {
		passing = passed
	}
	return passing, append(failing, failed...)
}

func (s *search) count(from, to time.Duration) history.Continuations {
	samples := s.between(from, to)
	return history.Continuations{From: from, To: to, Runs: len(samples), Failed: countFailed(samples)}
}

// conclude returns what the samples show, without lines.
func (s *search) conclude() history.Explanation {
	e := history.Explanation{Length: s.length, Healed: s.healed}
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
		margin := min(s.margin(), (s.share(maxWindowShare)-(to-from))/2)
		e.From, e.To = max(from-margin, 0), min(to+margin, s.length)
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

func (s *search) status() string {
	text := fmt.Sprintf("%d of %d continuations have failed", countFailed(s.samples), len(s.samples))
	if j := locateJump(s.samples, s.end); j.logOdds >= math.Log(minOdds) {
		from, to := j.interval()
		text += fmt.Sprintf("; the jump is between %.3f s and %.3f s", from.Seconds(), to.Seconds())
	}
	return text
}
