package nemesis

import (
	"context"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A cuedReplay repeats an ordinary schedule by time, and then reads the same replicas. It does not repeat their promotions by
// time, because another node may lead now, and an election may take longer.
type cuedReplay struct {
	episodeReplay // without the promotions

	read     []cluster.Node // in their order
	failover time.Duration  // the longest fault of their promotions
}

// ReadingAgain returns the replay for a trial that generates its operations, and when its reads of the replicas begin and how long
// they took. It returns nil if the events lack such reads or their promotions.
func (r episodeReplay) ReadingAgain() (_ harness.Nemesis, begins, took time.Duration) {
	first := slices.IndexFunc(r.cues, func(e history.Event) bool { return cue.Of(e) == cue.Light })
	if first < 0 || r.Requested().Episodes > 0 {
		return nil, 0, 0
	}
	begins = r.cues[first].Time
	again := new(cuedReplay)
	again.cues = r.cues[:first]
	for _, e := range r.cues[first:] {
		if cue.Of(e) == cue.Read {
			again.read = append(again.read, e.Nodes...)
			took = e.Time - begins
		}
	}
	isScheduled := func(f fault) bool { return f.begin < begins }
	again.replay = xslices.Filter(r.replay, isScheduled)
	for _, f := range r.replay {
		if !isScheduled(f) && f.end != forever {
			again.failover = max(again.failover, f.end-f.begin)
		}
	}
	if len(again.read) == 0 || again.failover == 0 {
		return nil, 0, 0
	}
	return again, begins, took
}

// ReadReplicas is like [cuedSchedule.ReadReplicas].
func (r *cuedReplay) ReadReplicas(ctx context.Context, stage harness.Stage, reading cue.Reading) (tried bool, err error) {
	reading.Failover = max(reading.Failover, r.failover, usualFailover)
	lastFault := 0
	for _, f := range r.replay {
		lastFault = max(lastFault, f.number)
	}
	return readInTurn(ctx, stage, reading, xslices.Distinct(r.read), lastFault)
}
