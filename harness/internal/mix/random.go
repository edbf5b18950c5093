package mix

import (
	"math"
	"math/rand/v2"
	"time"
)

// A stream is an independent sequence of a seed's random numbers. Each mechanism has its own, so that it
// changes nothing in the seeds that it leaves alone. Reordering the constants changes what every seed draws.
type stream uint64

const (
	ordinaryStream stream = iota
	diskStream
	maintenanceStream
	siteStream
	oneNodeStream
	siteTableStream
	heavyStream
	agedStream
	valueSizeStream
	reachStream
	clientStream
)

func (s stream) of(seed uint64) *rand.Rand { return rand.New(rand.NewPCG(seed, uint64(s))) }

// An option is a value and its weight relative to the other options in its list.
type option[T any] struct {
	value  T
	weight int
}

// choose returns a random value, or the zero value if there are no options.
func choose[T any](random *rand.Rand, options []option[T]) (value T) {
	total := 0
	for _, o := range options {
		if total += o.weight; random.IntN(total) < o.weight {
			value = o.value
		}
	}
	return value
}

func percent(random *rand.Rand, share int) bool { return random.IntN(100) < share }

// A span is a range of durations.
type span struct{ low, high time.Duration }

// choose returns a log-uniformly distributed duration with two significant digits.
func (s span) choose(random *rand.Rand) time.Duration {
	return rounded(time.Duration(float64(s.low) * math.Pow(float64(s.high)/float64(s.low), random.Float64())))
}

// rounded rounds d to two significant digits, and to at least whole milliseconds.
func rounded(d time.Duration) time.Duration {
	unit := time.Millisecond
	for d >= 100*unit {
		unit *= 10
	}
	return max(d.Round(unit), time.Millisecond)
}
