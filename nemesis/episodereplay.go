package nemesis

import (
	"context"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/requested"
)

// An episodeReplay repeats the faults of a run that had cues, and gives those at the recorded times.
type episodeReplay struct {
	replay
	cues []history.Event // with their times since the faults phase began
}

// withCues returns the replay of some faults and of the cues among the events, if there are any.
func withCues(faults replay, events []history.Event, began time.Duration) harness.Nemesis {
	cues := xslices.FilterMap(events, func(e history.Event) (history.Event, bool) {
		e.Time -= began
		return e, cue.Of(e) != ""
	})
	if len(cues) == 0 {
		return faults
	}
	return episodeReplay{faults, cues}
}

// Requested returns what a trial must know of the replay.
func (r episodeReplay) Requested() requested.Faults {
	return requested.Faults{Cues: true, Episodes: xslices.Count(r.cues, func(e history.Event) bool { return cue.Of(e) == cue.End })}
}

// Play implements harness.Nemesis. A cue may take its time, so the cues have a goroutine of their own.
func (r episodeReplay) Play(ctx context.Context, stage harness.Stage) error {
	if r.Requested().Episodes > 0 { // Their cues set the load.
		stage.Announce = nil
	}
	began := time.Now()
	defer concurrently.Start(ctx, func(ctx context.Context) {
		for _, e := range r.cues {
			if !concurrently.Sleep(ctx, e.Time-time.Since(began)) {
				return
			}
			e.Time = 0
			stage.Record(e)
		}
	})()
	return r.replay.Play(ctx, stage)
}
