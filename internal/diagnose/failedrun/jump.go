package failedrun

import (
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// This file locates a jump of the probability of failure by probabilistic bisection (Horstein, "Sequential transmission
// using noiseless feedback", 1963), in which the probabilities on both sides are unknown too.

// A sample is one continuation.
type sample struct {
	at     time.Duration // when it branched off
	failed bool
	ran    code
}

// The Beta priors of the probability of failure. Before the jump it is probably small. That makes the search prefer the
// moment at which a failure becomes possible to a later one at which it becomes certain.
var (
	priorBefore = beta{1, 6}
	priorAfter  = beta{1.5, 1}
	priorFlat   = beta{1, 1}
)

type beta struct{ a, b float64 }

// logEvidence returns the logarithm of the probability of a sequence of outcomes.
func (p beta) logEvidence(failed, runs int) float64 {
	return logBeta(p.a+float64(failed), p.b+float64(runs-failed)) - logBeta(p.a, p.b)
}

func logBeta(a, b float64) float64 { return logGamma(a) + logGamma(b) - logGamma(a+b) }

func logGamma(x float64) float64 {
	value, _ := math.Lgamma(x)
	return value
}

// A jump is the posterior distribution of the time of the jump.
type jump struct {
	// weights[i] is the probability that it is between bounds[i] and bounds[i+1], and so after i samples.
	bounds  []time.Duration
	weights []float64
	// logOdds compares the evidence for a jump with that for a constant probability.
	logOdds float64
}

// locateJump takes samples that are sorted and not after end, which must be positive.
func locateJump(samples []sample, end time.Duration) jump {
	j, failed := jump{bounds: []time.Duration{0}}, countFailed(samples)
	for _, s := range samples {
		j.bounds = append(j.bounds, s.at)
	}
	j.bounds = append(j.bounds, end)
	earlier := 0 // of the failures
	for i := range len(samples) + 1 {
		prior := math.Log(priorBy(j.bounds[i+1], end) - priorBy(j.bounds[i], end))
		j.weights = append(j.weights, prior+priorBefore.logEvidence(earlier, i)+priorAfter.logEvidence(failed-earlier, len(samples)-i))
		if i < len(samples) && samples[i].failed {
			earlier++
		}
	}
	largest, sum := slices.Max(j.weights), 0.0
	for i := range j.weights {
		j.weights[i] = math.Exp(j.weights[i] - largest)
		sum += j.weights[i]
	}
	for i := range j.weights {
		j.weights[i] /= sum
	}
	j.logOdds = largest + math.Log(sum) - priorFlat.logEvidence(failed, len(samples))
	return j
}

// priorBy returns the prior probability that the jump is before a time. Many violations are decided within milliseconds of
// their end, so a part of it is uniform in the logarithm of the distance from there.
func priorBy(at, end time.Duration) float64 {
	const nearEnd = 0.3
	logDistance := func(at time.Duration) float64 { return math.Log1p(float64(end-at) / float64(time.Millisecond)) }
	return (1-nearEnd)*float64(at)/float64(end) + nearEnd*(1-logDistance(at)/logDistance(0))
}

func countFailed(samples []sample) (failed int) {
	return xslices.Count(samples, func(s sample) bool { return s.failed })
}

// quantile returns the time before which the jump lies with the given probability.
func (j jump) quantile(probability float64) time.Duration {
	for i, weight := range j.weights {
		if weight > 0 && probability <= weight {
			return j.bounds[i] + time.Duration(probability/weight*float64(j.bounds[i+1]-j.bounds[i]))
		}
		probability -= weight
	}
	return j.bounds[len(j.bounds)-1]
}

// interval returns the times between which the jump lies with a probability of 95 %.
func (j jump) interval() (from, to time.Duration) { return j.quantile(0.025), j.quantile(0.975) }

// bisect returns a time near the median. It varies, so that continuations that run at once differ.
func (j jump) bisect(random *rand.Rand) time.Duration { return j.quantile(0.25 + random.Float64()/2) }
