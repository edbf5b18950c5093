package failedrun

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A reduction finds few events with which a run still fails. It is probabilistic delta debugging (Wang et al., ESEC/FSE 2021),
// extended to runs that may pass by chance: it samples hypotheses that fit all attempts so far, and next leaves out the events
// with the greatest expected gain under those.
//
// An attempt with the randomness of the last failing run is exact until the first event that it leaves out. If the needed
// events are over by then, it will probably fail again. So even a rare failure can be traced to its last needed event.
type reduction struct {
	events []weight
	kept   []int // indexes of events, in ascending order

	tried    []attempt
	current  int // the attempts from this one on started from the last failing run
	controls int
	hunches  [][]int  // sets of events that may suffice, which are tried first
	untried  []string // the families that no attempt has left out as a whole, the least suspect first
	finished bool     // all kept events are certain
	random   *rand.Rand

	// The last failing run is the original until faithfulUntil. droppedAt has that time for the moment at which each
	// event was dropped.
	faithfulUntil time.Duration
	droppedAt     map[int]time.Duration
}

// A weight is what a reduction knows of an event beforehand.
type weight struct {
	prior float64 // the probability that it is needed
	worth float64 // of removing it
	// A run without the event differs from begins on. If the event is needed, it is at about the time acts.
	begins, acts time.Duration
	// family is a noun for events that can be ruled out together. It is empty for one that is part of another.
	family string
}

// An attempt leaves out some of the kept events. A control leaves out none, and shows how often the others fail by themselves.
type attempt struct {
	omitted []int // in ascending order
	// exactUntil is positive if the attempt has the randomness of the last failing run, and says from when it differs.
	exactUntil time.Duration
	failed     bool
}

// A hypothesis says which events are needed, and how often a run fails that has them and new randomness.
type hypothesis struct {
	needed []int
	rate   float64
}

const (
	// certain is the probability from which an event counts as needed.
	certain = 0.98
	// undisturbedRate is how often an attempt fails that differs only after the needed events, and strayRate how often one does
	// that lacks a needed event.
	undisturbedRate, strayRate = 0.85, 0.005
	// One attempt in controlGap is a control, up to maxControls.
	controlGap, maxControls = 5, 10
	// The sampler takes a hypothesis after each sampleGap steps, once it has taken burnIn of them.
	samples, sampleGap, burnIn = 300, 10, 30
)

var rates = [...]float64{0.02, 0.1, 0.25, 0.5, 0.75, 0.95}

func newReduction(events []weight, hunches ...[]int) *reduction {
	r := &reduction{events: events, kept: xslices.Indices[int](len(events)), random: rand.New(rand.NewPCG(1, 0))}
	r.faithfulUntil, r.droppedAt = math.MaxInt64, map[int]time.Duration{}
	r.hunches = xslices.Filter(hunches, func(hunch []int) bool { return len(hunch) < len(events) })
	suspicion := func(family string) float64 {
		return slices.Max(xslices.Map(r.members(family), func(i int) float64 { return events[i].prior }))
	}
	r.untried = xslices.Distinct(xslices.FilterMap(events, func(e weight) (string, bool) { return e.family, e.family != "" }))
	slices.SortStableFunc(r.untried, func(a, b string) int { return cmp.Compare(suspicion(a), suspicion(b)) })
	return r
}

// members returns the kept events of a family.
func (r *reduction) members(family string) []int {
	return xslices.Filter(r.kept, func(i int) bool { return r.events[i].family == family })
}

// withoutFamily returns an attempt that leaves out the next untried family, or a zero one. A run has only a few families, so
// these attempts say much even if there is time for no others.
func (r *reduction) withoutFamily() (a attempt) {
	for len(a.omitted) == 0 && len(r.untried) > 0 {
		a.omitted, r.untried = r.members(r.untried[0]), r.untried[1:]
	}
	if len(a.omitted) == 0 {
		return attempt{}
	}
	a.exactUntil = slices.Min(xslices.Map(a.omitted, func(i int) time.Duration { return r.events[i].begins }))
	return a
}

// fails returns the probability that an attempt fails if the hypothesis is true.
func (r *reduction) fails(h hypothesis, a attempt) float64 {
	undisturbed := len(h.needed) > 0
	for _, i := range h.needed {
		if _, omitted := slices.BinarySearch(a.omitted, i); omitted {
			return strayRate
		}
		undisturbed = undisturbed && r.events[i].acts < a.exactUntil
	}
	if undisturbed {
		return max(h.rate, undisturbedRate)
	}
	return h.rate
}

// plausibility is the logarithm of a number that is proportional to the probability of the hypothesis.
func (r *reduction) plausibility(h hypothesis) (sum float64) {
	for _, i := range h.needed {
		sum += math.Log(r.events[i].prior / (1 - r.events[i].prior))
	}
	product := 1.0
	for _, a := range r.tried {
		if p := r.fails(h, a); a.failed {
			product *= p
		} else {
			product *= 1 - p
		}
		if product < 1e-200 {
			sum, product = sum+math.Log(product), 1
		}
	}
	return sum + math.Log(product)
}

// sample draws hypotheses with the Metropolis algorithm. Each of its moves is as likely as the opposite one.
func (r *reduction) sample() (all []hypothesis) {
	h := hypothesis{rate: rates[0]}
	plausibility := r.plausibility(h)
	for step := range (burnIn + samples) * sampleGap * (1 + len(r.kept)/20) {
		next, event := hypothesis{slices.Clone(h.needed), h.rate}, r.kept[r.random.IntN(len(r.kept))]
		switch at, move := slices.Index(h.needed, event), r.random.IntN(5); {
		case move == 0:
			next.rate = rates[r.random.IntN(len(rates))]
		case move > 2 && at >= 0:
			next.needed = slices.Delete(next.needed, at, at+1)
		case move > 2:
			next.needed = append(next.needed, event)
		case at < 0 && len(h.needed) > 0:
			next.needed[r.random.IntN(len(h.needed))] = event
		}
		if p := r.plausibility(next); math.Log(r.random.Float64()) < p-plausibility {
			h, plausibility = next, p
		}
		if step%(sampleGap*(1+len(r.kept)/20)) == 0 {
			all = append(all, h)
		}
	}
	return all[burnIn:]
}

// need returns a function that gives the probability that one of some kept events is needed. If no attempt has failed, the
// passes may only show that the failure is rare, so the result is then 0.
func (r *reduction) need() func(events ...int) float64 {
	switch {
	case !r.hasFailed():
		return func(...int) float64 { return 0 }
	case len(r.kept) == 0 || r.finished:
		return func(...int) float64 { return 1 }
	}
	hypotheses := r.sample()
	return func(events ...int) float64 {
		return float64(xslices.Count(hypotheses, func(h hypothesis) bool {
			return slices.ContainsFunc(h.needed, func(i int) bool { return slices.Contains(events, i) })
		})) / float64(len(hypotheses))
	}
}

func (r *reduction) hasFailed() bool {
	return slices.ContainsFunc(r.tried, func(a attempt) bool { return a.failed })
}

func (r *reduction) shares(hypotheses []hypothesis) []float64 {
	needs := make([]float64, len(r.events))
	for _, h := range hypotheses {
		for _, i := range h.needed {
			needs[i] += 1 / float64(len(hypotheses))
		}
	}
	return needs
}

// next returns up to n attempts, or none if all kept events are needed. Each is chosen as if the earlier ones had passed.
func (r *reduction) next(n int) []attempt {
	done := len(r.tried)
	for len(r.tried) < done+n && len(r.kept) > 0 {
		if len(r.hunches) > 0 {
			r.tried = append(r.tried, attempt{omitted: r.without(attempt{omitted: r.hunches[0]})})
			r.hunches = r.hunches[1:]
			continue
		}
		if a := r.withoutFamily(); a.omitted != nil {
			r.tried = append(r.tried, a)
			continue
		}
		a := r.best(r.sample())
		if a.omitted == nil {
			if r.controls == 0 && !r.hasFailed() { // Only a control can show that the passes mean something.
				r.tried, r.controls = append(r.tried, attempt{}), 1
			}
			r.finished = len(r.tried) == done
			break
		}
		if r.controls < min((len(r.tried)+1)/controlGap, maxControls) {
			a = attempt{}
			r.controls++
		}
		r.tried = append(r.tried, a)
	}
	batch := slices.Clone(r.tried[done:])
	r.tried = r.tried[:done]
	return batch
}

// best returns the attempt with the greatest expected gain, or a zero one if all events are certain. It considers the least
// suspect events from each time on.
func (r *reduction) best(hypotheses []hypothesis) (best attempt) {
	needs := r.shares(hypotheses)
	open := xslices.Filter(r.kept, func(i int) bool { return needs[i] < certain })
	cost := func(i int) float64 { return (needs[i] + r.events[i].prior/10) / r.events[i].worth } // many are in no sample
	slices.SortStableFunc(open, func(a, b int) int { return cmp.Compare(cost(a), cost(b)) })
	most := 0.0
	for _, cut := range xslices.Distinct(xslices.Map(open, func(i int) time.Duration { return r.events[i].begins })) {
		var omitted []int
		worth := 0.0
		for _, i := range xslices.Filter(open, func(i int) bool { return r.events[i].begins >= cut }) {
			at, _ := slices.BinarySearch(omitted, i)
			omitted, worth = slices.Insert(omitted, at, i), worth+r.events[i].worth
			a, gain := attempt{omitted: omitted}, 0.0
			if !slices.ContainsFunc(r.tried[r.current:], func(old attempt) bool { return slices.Equal(old.omitted, omitted) }) {
				a.exactUntil = cut
			}
			for _, h := range hypotheses {
				gain += worth * r.fails(h, a)
			}
			if gain > most {
				most, best = gain, attempt{omitted: slices.Clone(omitted), exactUntil: a.exactUntil}
			}
		}
	}
	return best
}

// add takes attempts that have been made. It returns the index of the one that is the last failing run from now on, or -1.
func (r *reduction) add(batch []attempt) (accepted int) {
	r.tried, accepted = append(r.tried, batch...), -1
	for i, a := range batch {
		if a.failed && len(a.omitted) > 0 && (accepted < 0 || len(a.omitted) > len(batch[accepted].omitted)) {
			accepted = i
		}
	}
	if accepted >= 0 {
		r.kept, r.current, r.hunches = r.without(batch[accepted]), len(r.tried), nil
		r.faithfulUntil = min(r.faithfulUntil, batch[accepted].exactUntil)
		for _, i := range batch[accepted].omitted {
			r.droppedAt[i] = r.faithfulUntil
		}
	}
	return accepted
}

// without returns the events that an attempt keeps.
func (r *reduction) without(a attempt) []int {
	return xslices.Filter(r.kept, func(i int) bool { return !slices.Contains(a.omitted, i) })
}

// standsIn reports whether a kept event may only have taken the place of a dropped one of its family. That is so if it had
// other randomness than the original in the run that failed without the other.
func (r *reduction) standsIn(kept, dropped int) bool {
	faithfulUntil, isDropped := r.droppedAt[dropped]
	return isDropped && r.events[kept].family == r.events[dropped].family && r.events[kept].acts >= faithfulUntil
}
