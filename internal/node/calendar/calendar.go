// Package calendar chooses the date at which the wall clocks of simulated programs start.
//
// The date is 1 January 2026, unless the programs read a certificate that was issued later. It depends only on what they
// read, and never on the real date, so a seed repeats even after its certificates have expired. The certificates are
// known only once the programs run. A clock that jumped then would be a fault, so the harness starts the cluster again.
package calendar

import (
	"context"
	"fmt"
	"slices"
	"time"
)

// Default is the date of a simulation without later certificates.
var Default = time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC)

// maxMoves limits how often the date of one trial changes.
const maxMoves = 8

// A Calendar has the date of one trial. The zero value stays at [Default]. It has no lock, because only one goroutine of a
// simulation runs at a time.
type Calendar struct {
	date    time.Time
	periods []period // of all certificates that have been read
	moves   int
	onMove  func(reason string)
}

// At returns a calendar that stays at a date.
func At(date time.Time) *Calendar { return &Calendar{date: date} }

type key struct{}

// Carry returns a context from which [Of] returns c.
func Carry(ctx context.Context, c *Calendar) context.Context { return context.WithValue(ctx, key{}, c) }

// Of returns the calendar of a context, or else a new one.
func Of(ctx context.Context) *Calendar {
	if c, ok := ctx.Value(key{}).(*Calendar); ok {
		return c
	}
	return new(Calendar)
}

// Date returns the time at which the clocks of the next cluster start.
func (c *Calendar) Date() time.Time {
	if c.date.IsZero() {
		return Default
	}
	return c.date
}

// OnMove lets the date change, and sets the function that then ends the present cluster. Nil fixes the date.
func (c *Calendar) OnMove(abandon func(reason string)) { c.onMove = abandon }

// Move changes the date unless that is fixed, and reports whether the calendar has the given date.
func (c *Calendar) Move(date time.Time, reason string) bool {
	if date.Equal(c.Date()) {
		return true
	}
	if c.onMove == nil || c.moves == maxMoves {
		return false
	}
	c.date = date.UTC()
	c.moves++
	c.onMove(reason)
	return true
}

// Admit moves the date to where the certificates in a file are valid. It returns an error if it is too late for that.
// The time of the last modification may be zero.
func (c *Calendar) Admit(name string, contents []byte, modified time.Time) error {
	found := periodsIn(contents, modified)
	for _, p := range found {
		if !slices.Contains(c.periods, p) {
			c.periods = append(c.periods, p)
		}
	}
	if len(found) == 0 {
		return nil
	}
	common, date := intersect(c.periods), c.Date().Unix()
	if common.from <= Default.Unix() || common.from <= date && date <= common.from+common.length()/2 {
		return nil
	}
	if c.Move(common.roundStart(), "the certificate in "+name) {
		return nil
	}
	if own := intersect(found); own.from <= date && date < own.until {
		return nil
	}
	return fmt.Errorf("the certificate in %s is not valid at the simulated date, %s; have a node read it when it starts", name, c.Date().Format(time.DateTime))
}

// A period is when a certificate is valid, in Unix seconds.
type period struct{ from, until int64 }

func (p period) length() int64 { return p.until - p.from }

// intersect returns the time that the newest period shares with all those that have not ended before it.
func intersect(periods []period) period {
	common := periods[0]
	for _, p := range periods {
		if p.from > common.from {
			common = p
		}
	}
	for _, p := range periods {
		if p.until > common.from {
			common.until = min(common.until, p.until)
		}
	}
	return common
}

// roundStart returns a round time early in the period. Certificates that were issued a moment later are valid then too.
func (p period) roundStart() time.Time {
	from := time.Unix(p.from, 0)
	for _, unit := range []time.Duration{24 * time.Hour, time.Hour, 10 * time.Minute, time.Minute, 5 * time.Second} {
		if int64(unit.Seconds()) <= p.length()/8 {
			return from.Add(unit + min(unit, time.Minute)).Truncate(unit)
		}
	}
	return from
}
