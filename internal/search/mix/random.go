package mix

import (
	"math"
	"math/rand/v2"
	"time"
)

func newRandom(seed uint64) *rand.Rand { return rand.New(rand.NewPCG(seed, 0)) }

// An option is a value and its weight relative to the other options in its list.
type option[T any] struct {
	value  T
	weight int
}

// only returns the list that has a single option.
func only[T any](value T) []option[T] { return []option[T]{{value: value, weight: 1}} }

// choose returns a random value, or the zero value if there are no options.
func choose[T any](random *rand.Rand, options []option[T]) (value T) {
	total := 0
	for _, o := range options {
		total += o.weight
		if random.IntN(total) < o.weight {
			value = o.value
		}
	}
	return value
}

// either is true for half of the seeds.
func either(random *rand.Rand) bool { return random.IntN(2) == 0 }

// usually is true for three quarters of the seeds.
func usually(random *rand.Rand) bool { return random.IntN(4) > 0 }

func oneOrTwo(random *rand.Rand) int { return 1 + random.IntN(2) }

// clamp returns the value that is closest to x within two bounds.
func clamp(x, least, most float64) float64 { return min(max(x, least), most) }

// A span is a range of durations.
type span struct{ low, high time.Duration }

// choose returns a log-uniformly distributed duration with two significant digits.
func (s span) choose(random *rand.Rand) time.Duration {
	factor := math.Pow(float64(s.high)/float64(s.low), random.Float64())
	return rounded(time.Duration(float64(s.low) * factor))
}

// rounded rounds d to two significant digits, and to at least whole milliseconds.
func rounded(d time.Duration) time.Duration {
	unit := time.Millisecond
	for d >= 100*unit {
		unit *= 10
	}
	return max(d.Round(unit), time.Millisecond)
}
