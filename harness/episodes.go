package harness

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/harness/internal/guests"
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
)

var errEpisodesEnded = errors.New("the episodes have ended")

// hasEpisodes reports whether the nemesis directs the load with cues.
func (t *trialPlan) hasEpisodes() bool { return t.faults.requested.Episodes > 0 }

// An episodeLoad follows the cues of episodes, or those that an ordinary schedule borrows from them.
type episodeLoad struct {
	load   *clientload.Load
	guests *guests.Guests // nil if the trial issues only recorded operations, or has no harmless ones
	// endsPhase means that the faults phase ends with the last episode, because nobody has chosen its length.
	endsPhase bool
	// ofSchedule means that the cues are those of an ordinary schedule or of its replay.
	ofSchedule bool
	cued       *cuedPlan // nil if the trial's nemesis is played as it is

	hasFollowed atomic.Bool // some cue
}

// newEpisodeLoad returns nil unless the trial may have cues. The load must not have started.
func newEpisodeLoad(w *workers) *episodeLoad {
	t := w.trial
	e := &episodeLoad{load: w.load, endsPhase: t.automatic.duration, ofSchedule: !t.hasEpisodes()}
	heartbeat := t.heartbeat()
	deletes := t.Deletes > 0 && slices.Contains(w.clients.optional, history.Delete)
	if heartbeat != nil {
		e.cued = cmp.Or(t.cuedReplay(), t.cuedSchedule(deletes && heartbeat.Registers))
	}
	if e.ofSchedule && e.cued == nil && !t.faults.requested.Cues {
		return nil
	}
	if heartbeat == nil { // as in a replay of recorded operations
		return e
	}
	heartbeats := func(node cluster.Node) (reads []history.Operation) {
		for slot := range t.layout.serving {
			if read := heartbeat.Read(slot, node); slot == 0 || heartbeat.OwnKeys {
				reads = append(reads, read)
			}
		}
		return reads
	}
	e.guests = guests.New(guests.Config{
		Do:        w.load.Do,
		Now:       w.load.Recorder.Now,
		Registers: heartbeat.Registers,
		Keys:      heartbeat.Keys,
		Deletes:   deletes,
		ReadAll:   heartbeats,
		Spares:    func(key string) bool { return t.leavesKeysUnread() && w.unread.Has(key) },
	})
	completed := w.load.Completed
	w.load.Completed = func(o *history.Operation) {
		completed(o)
		e.guests.Observe(o)
	}
	return e
}

// follow records the event of a cue, and acts on it.
func (e *episodeLoad) follow(ctx context.Context, event history.Event, endPhase func(cause error)) {
	e.load.Note(event)
	e.hasFollowed.Store(true)
	if cue.Of(event) == cue.Read && e.ofSchedule && e.guests != nil {
		for _, node := range event.Nodes {
			e.guests.ReadReplica(ctx, node)
		}
		return
	}
	switch cue.Of(event) {
	case cue.Full:
		e.load.Focus.Expect(0)
	case cue.Light:
		e.load.Focus.Expect(history.Never)
	case cue.Over:
		if e.endsPhase {
			endPhase(errEpisodesEnded)
		}
	default:
		if e.guests != nil {
			e.guests.Follow(ctx, event)
		}
	}
}

// wait returns when the operations that cues have asked for are over. The load may be nil.
func (e *episodeLoad) wait() {
	if e != nil && e.guests != nil {
		e.guests.Wait()
	}
}
