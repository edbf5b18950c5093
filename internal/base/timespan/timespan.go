// Package timespan parses the durations that users write in files and flags.
package timespan

import (
	"fmt"
	"math"
	"regexp"
	"time"
)

// withDays captures a leading number of days, and the smaller units after it.
var withDays = regexp.MustCompile(`^([0-9.]+)d([0-9.].*)?$`)

// Parse is like [time.ParseDuration], but the text may begin with days of 24 hours, as in 10d or 1d12h.
func Parse(text string) (time.Duration, error) {
	parts := withDays.FindStringSubmatch(text)
	if parts == nil {
		return time.ParseDuration(text)
	}
	hours, daysErr := time.ParseDuration(parts[1] + "h")
	rest, restErr := time.ParseDuration("0s" + parts[2])
	if daysErr != nil || restErr != nil || hours > (math.MaxInt64-rest)/24 {
		return 0, fmt.Errorf("invalid duration %q", text)
	}
	return 24*hours + rest, nil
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
