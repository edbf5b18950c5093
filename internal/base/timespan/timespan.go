// Package timespan parses the durations that users write in files and flags.
package timespan

import (
	"fmt"
	"math"
	"strings"
	"time"
	"unicode"
)

const day = 24 * time.Hour

// longUnits are those that package time lacks.
var longUnits = map[string]time.Duration{"d": day, "w": 7 * day, "y": 365 * day}

// symbols has the symbol of each unit that is written as a word, in the singular.
var symbols = map[string]string{
	"nanosecond": "ns", "microsecond": "us", "millisecond": "ms", "msec": "ms", "second": "s", "sec": "s",
	"minute": "m", "min": "m", "hour": "h", "hr": "h", "day": "d", "week": "w", "year": "y",
}

// Parse is like [time.ParseDuration], with these additions. The text may begin with years, weeks and days of 24 hours, as
// in 1d12h. Units may be in any letter case. Spaces may stand around them, as in "1 m 30 s", and after a space a unit
// may be a word, as in "5 seconds".
func Parse(text string) (time.Duration, error) {
	if length, err := time.ParseDuration(text); err == nil {
		return length, nil
	}
	rest, negative := strings.CutPrefix(strings.ToLower(strings.TrimSpace(text)), "-")
	if !negative {
		rest = strings.TrimPrefix(rest, "+")
	}
	total, ok := sum(rest)
	if !ok {
		return 0, fmt.Errorf("invalid duration %.40q", text)
	}
	if negative {
		return -total, nil
	}
	return total, nil
}

// sum adds up the terms of a duration without a sign.
func sum(text string) (total time.Duration, ok bool) {
	previous := time.Duration(math.MaxInt64) // unit
	for rest := text; rest != "" && text != "0"; {
		var number, unit string
		number, unit, rest = cutTerm(rest)
		hours, long := time.Duration(1), longUnits[unit]
		if long >= previous {
			return 0, false
		}
		previous = max(long, time.Hour)
		if long > 0 {
			hours, unit = long/time.Hour, "h"
		}
		length, err := time.ParseDuration(number + unit)
		if unit == "" || err != nil || length > (math.MaxInt64-total)/hours {
			return 0, false
		}
		total += hours * length
	}
	return total, text != ""
}

// cutTerm splits off a number and the symbol of its unit. Either is empty if it is missing.
func cutTerm(text string) (number, unit, rest string) {
	rest = strings.TrimLeft(text, "0123456789.")
	number = text[:len(text)-len(rest)]
	text = strings.TrimSpace(rest)
	spaced := len(text) < len(rest)
	rest = strings.TrimLeftFunc(text, unicode.IsLetter)
	unit = text[:len(text)-len(rest)]
	if symbol, isWord := symbols[strings.TrimSuffix(unit, "s")]; isWord && spaced {
		unit = symbol
	}
	return number, unit, strings.TrimSpace(rest)
}

// Usual returns a duration as every release reads it, as "5s" for "5 S". It returns any other text unchanged.
func Usual(text string) string {
	length, err := Parse(text)
	if _, unusual := time.ParseDuration(text); err != nil || unusual == nil {
		return text
	}
	var terms strings.Builder
	for rest := strings.ToLower(strings.TrimSpace(text)); rest != ""; {
		number, unit, after := cutTerm(rest)
		if number == "" || longUnits[unit] > day { // a sign, weeks or years
			return length.String()
		}
		terms.WriteString(number + unit)
		rest = after
	}
	return terms.String()
}

// A Flag is a duration as the value of a flag, for the packages flag and pflag.
type Flag time.Duration

// NewFlag stores a default in a variable, and returns the value of a flag that sets the variable.
func NewFlag(variable *time.Duration, value time.Duration) *Flag {
	*variable = value
	return (*Flag)(variable)
}

// Set parses the text with [Parse].
func (f *Flag) Set(text string) error {
	length, err := Parse(text)
	if err == nil {
		*f = Flag(length)
	}
	return err
}

// String returns 0 for zero, by which pflag knows not to show a default.
func (f *Flag) String() string {
	if *f == 0 {
		return "0"
	}
	return time.Duration(*f).String()
}

// Type returns the name of pflag's own type, so that GetDuration works.
func (*Flag) Type() string { return "duration" }

// Get implements [flag.Getter].
func (f *Flag) Get() any { return time.Duration(*f) }
