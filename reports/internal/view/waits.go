package view

import (
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
)

// A wait is a part of the timeline that is drawn shorter than it was.
type wait struct {
	From  time.Duration `json:"from"`
	To    time.Duration `json:"to"`
	Drawn time.Duration `json:"drawn"`
}

// waits returns the long times after the load in which only a few reads were repeated, or none. Each is drawn a
// twelfth as long as the load.
func waits(run *history.Run, end time.Duration) []wait {
	const loadsPerWait, leastCompression = 12, 4
	all, load := []wait{}, service.LoadEnd(run)
	if !run.IsTrial() || load <= 0 {
		return all
	}
	drawn := load / loadsPerWait
	settling := service.Span{From: run.PhaseBegins(history.Settling), To: min(run.PhaseBegins(history.Final), end)}
	add := func(from, to time.Duration) {
		if to-from > leastCompression*drawn && drawn > 0 {
			all = append(all, wait{from, to, drawn})
		}
	}
	var busy time.Duration // until the last operation so far was over
	for o := range run.History.Each() {
		switch {
		case o.Invoke > end || settling.Contains(o.Invoke) && o.Invoke > settling.From+drawn/2:
			continue
		case o.Invoke >= load:
			add(busy, o.Invoke)
		}
		busy = max(busy, o.Complete)
	}
	add(busy, end)
	return all
}
