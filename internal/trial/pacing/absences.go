package pacing

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
)

const (
	// maxExcused limits the time that an absence is extended by, because another fault explains an outage.
	maxExcused = 2 * time.Minute
	// maxExcusedHolds is how many holds may reach that limit before the trial stops trying.
	maxExcusedHolds = 2
	// MaxExtension limits all such time in a run: that of those holds, and of the absence that tests a bound.
	MaxExtension = (maxExcusedHolds + 1) * maxExcused
)

// noteBeside takes note of a fault that takes no node away.
func (p *Pacer) noteBeside(now time.Duration, fault history.Event) {
	if !fault.Of().Instant {
		fault.Time = now
		p.beside = append(p.beside, fault)
	}
}

// healBeside takes note that such a fault has ended.
func (p *Pacer) healBeside(now time.Duration, heal history.Event) {
	i := slices.IndexFunc(p.beside, func(fault history.Event) bool { return fault.Fault == heal.Fault })
	if i < 0 {
		return
	}
	ended := incident.Incident{Event: p.beside[i], Begin: p.beside[i].Time, End: now}
	p.beside = slices.Delete(p.beside, i, i+1)
	for _, d := range p.active {
		d.excused = max(d.excused, ended.ClockSettled())
	}
}

// noteExcuses takes note of anything that would explain an outage now, apart from the absence itself.
func (p *Pacer) noteExcuses(now time.Duration, d *disruption) {
	if len(p.beside) > 0 || p.config.Aftereffects != nil && p.config.Aftereffects() {
		d.excused = max(d.excused, now)
	}
}

// mayNotFailOver reports whether the other nodes serve nothing although they must, and no hold has yet shown that this lasts.
func (p *Pacer) mayNotFailOver(now time.Duration, d *disruption) bool {
	undecided := !p.stoodStill && p.excusedHolds < maxExcusedHolds
	return undecided && d.mustSurvive && d.standsStill(now)
}

// outlastStandstill extends a hold until the other nodes have had the whole failover timeout. A system may fail over quickly
// under one fault, and never under a similar one. In a phase of fixed length, the hold has only the allowed time.
func (p *Pacer) outlastStandstill(now time.Duration, d *disruption, w *wait, allowed time.Duration) {
	p.noteExcuses(now, d)
	if now < w.began+w.limit {
		return
	}
	if p.config.Extends {
		allowed = p.config.Limit + maxExcused
	}
	needed := max(w.began, d.updated, d.excused) + p.config.Limit - w.began
	switch {
	case needed <= w.limit:
		p.stoodStill = true
	case needed <= allowed:
		w.limit = needed
		w.reason = p.timedOut(forFailover)
	default:
		p.excusedHolds++
	}
}

// outlastBound returns the wait that makes one absence long enough to break the claimed bound on outages, or nil.
func (p *Pacer) outlastBound(now time.Duration, heal history.Event) *wait {
	isDue := p.config.Outlast > 0 && !p.testedBound
	faultIsAlone := len(p.active) == 1 && len(p.beside) == 0
	if !isDue || !faultIsAlone {
		return nil
	}
	d := p.active[0]
	if d.fault.Fault != heal.Fault || !d.mustSurvive {
		return nil
	}
	end := func() time.Duration { return d.excused + p.config.Outlast }
	limit := p.config.Outlast + maxExcused
	if !p.config.Extends {
		limit = p.left(now, forFailover, true)
	}
	if end() > now+limit {
		return nil
	}
	p.testedBound = true
	done := func(now time.Duration, _ bool) bool {
		p.noteExcuses(now, d)
		return now >= end()
	}
	always := func() bool { return true }
	return &wait{cause: forFailover, began: now, limit: limit, end: end, done: done, quiet: always, met: always, announced: true}
}
