package jepsen

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"time"
)

// A number may be a time since 1970 if it is between 2010 and 2050, in some unit.
const firstEpochSecond, lastEpochSecond = 1_262_304_000, 2_524_608_000

// lateStart is the time of the first event beyond which a clock cannot have been started with the history.
const lateStart = 24 * time.Hour

var unitsByWord = map[string]time.Duration{
	"ns": time.Nanosecond, "nano": time.Nanosecond, "nanos": time.Nanosecond, "nsec": time.Nanosecond,
	"us": time.Microsecond, "micro": time.Microsecond, "micros": time.Microsecond, "usec": time.Microsecond,
	"ms": time.Millisecond, "milli": time.Millisecond, "millis": time.Millisecond, "msec": time.Millisecond,
	"s": time.Second, "sec": time.Second, "secs": time.Second, "seconds": time.Second,
}

var unitNames = map[time.Duration]string{
	time.Nanosecond: "nanoseconds", time.Microsecond: "microseconds", time.Millisecond: "milliseconds", time.Second: "seconds",
}

// timeUnit returns the unit with which the name of the time's field ends, as in t_ms, or 0.
func (m fieldMap) timeUnit() (unit time.Duration) {
	for _, name := range slices.Sorted(maps.Keys(m.meaning)) {
		if words := wordsOf(name); m.meaning[name] == timeField && len(words) > 0 {
			unit = unitsByWord[words[len(words)-1]]
		}
	}
	return unit
}

// A timeRange describes the times of the clients' events.
type timeRange struct {
	first, last stamp
	fractions   bool // some time is not an integer
}

func (t timeRange) span() float64 { return t.last.float() - t.first.float() }

// rangeOfTimes reports false if some client's event has no time.
func (p *pairing) rangeOfTimes() (t timeRange, ok bool) {
	for m := range p.clientMoments {
		now := m.stamp()
		if m.unit == noTime {
			return t, false
		}
		if t.first.unit == noTime || now.compare(t.first) < 0 {
			t.first = now
		}
		if now.compare(t.last) > 0 {
			t.last = now
		}
		t.fractions = t.fractions || m.unit == fraction
	}
	return t, true
}

// rebase turns the times of another clock, such as those since 1970, into nanoseconds from the first event. It never changes
// their order. Named is the unit that the field's name gives, or 0. The result is a note.
func (p *pairing) rebase(named time.Duration) string {
	times, timed := p.rangeOfTimes()
	if !timed {
		return ""
	}
	unit := named
	if unit == 0 {
		unit = p.guessUnit(times)
	}
	switch {
	case unit == 0, times.span()*float64(unit) > latest/2:
		return ""
	case unit == time.Nanosecond && times.first.float() < float64(lateStart):
		return ""
	case unit > time.Nanosecond && p.hasWholeSeconds(unit):
		p.forgetUnit()
		return "The times are whole seconds, which is too coarse to measure operations, so only their order is used."
	}
	for i := range p.moments.len {
		if m := p.moments.at(i); m.unit != noTime {
			m.time, m.unit = times.offset(m.stamp(), unit), nanoseconds
		}
	}
	start := time.UnixMilli(int64(math.Round(times.first.float() * float64(unit) / 1e6)))
	if start.Unix() < firstEpochSecond || start.Unix() > lastEpochSecond {
		return fmt.Sprintf("Times were read as %s, and are shown from the first operation.", unitNames[unit])
	}
	return fmt.Sprintf("Times were read as %s since 1970, and are shown from the first operation, at %s UTC.",
		unitNames[unit], start.UTC().Format("2006-01-02 15:04:05.000"))
}

// offset returns the nanoseconds from the first event to a time. The first is at 1, because 0 is for initial values. The
// times of the nemesis may lie outside the range.
func (t timeRange) offset(s stamp, unit time.Duration) int64 {
	distance := (s.float() - t.first.float()) * float64(unit)
	switch {
	case s.compare(t.first) <= 0:
		return 1
	case distance > latest/2:
		return latest / 2
	case t.fractions || s.unit == fraction:
		return 1 + int64(math.Round(distance))
	}
	return 1 + (s.value-t.first.value)*int64(unit)
}

// guessUnit returns the unit in which the times are recent dates. Otherwise integers are nanoseconds, and fractions have none.
// A clock of nanoseconds passes through the same numbers, so integers must also be too close together for that.
func (p *pairing) guessUnit(times timeRange) time.Duration {
	const longestHistory = 30 * 24 * time.Hour
	// The most that the median operation can take in each unit. As nanoseconds, that would be too short for a request.
	slowest := map[time.Duration]int64{time.Second: 100, time.Millisecond: 5000, time.Microsecond: 20_000}
	for unit := time.Second; unit > time.Nanosecond; unit /= 1000 {
		second := times.first.float() * unit.Seconds()
		if second < firstEpochSecond || second > lastEpochSecond {
			continue
		}
		if times.fractions || times.span()*float64(unit) < float64(longestHistory) && p.medianLength() < slowest[unit] {
			return unit
		}
	}
	if times.fractions {
		return 0
	}
	return time.Nanosecond
}

// medianLength returns how long the first operations take, in the unit of their integer times.
func (p *pairing) medianLength() int64 {
	const sample = 1000
	var lengths []int64
	invoked := map[int32]int64{}
	for m := range p.clientMoments {
		if !m.completes {
			invoked[m.of] = m.time
		} else if start, known := invoked[m.of]; known {
			lengths = append(lengths, m.time-start)
		}
		if len(lengths) == sample {
			break
		}
	}
	if len(lengths) == 0 {
		return math.MaxInt64
	}
	slices.Sort(lengths)
	return lengths[len(lengths)/2]
}

// hasWholeSeconds reports whether every time is a whole second, for a unit of seconds or for dates.
func (p *pairing) hasWholeSeconds(unit time.Duration) bool {
	for m := range p.clientMoments {
		finer := unit < time.Second && m.unit == nanoseconds
		if finer || math.Mod(m.stamp().float(), float64(time.Second/unit)) != 0 {
			return false
		}
	}
	return true
}

// forgetUnit makes every time a fraction, of which only the order counts.
func (p *pairing) forgetUnit() {
	for i := range p.moments.len {
		if m := p.moments.at(i); m.unit == nanoseconds {
			m.time, m.unit = int64(math.Float64bits(float64(m.time))), fraction
		}
	}
}
