package versions

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/internal/loss"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/harness/history"
)

// markLosses marks the reads that miss only lost updates. An update is lost if all final reads have
// older versions or, with blameLoss, if nobody sees it again.
func (v *versions) markLosses(end *loss.Ending, final time.Duration, blameLoss bool) {
	finalReads := end.Reads()
	kept := int64(history.NoVersion) // the newest version that one of them has
	newest := kept
	for _, s := range v.steps {
		if v.phantom(s) && !s.updates() {
			continue
		}
		newest = max(newest, s.version)
		if len(finalReads) > 0 && s.Invoke >= final && (s.updates() || slices.Contains(finalReads, s.Operation)) {
			kept = max(kept, s.version)
		}
	}
	if !blameLoss && (kept == history.NoVersion || kept == newest) {
		return
	}
	lastSeen := map[int64]time.Duration{} // by version
	for _, s := range v.steps {
		if !s.updates() && !v.phantom(s) {
			lastSeen[s.version] = max(lastSeen[s.version], s.Complete)
		}
	}
	var visible model.Visible[*step]
	returned := v.byReturn()
	newest = history.NoVersion
	for _, s := range v.steps {
		for ; len(returned) > 0 && returned[0].Complete < s.Invoke; returned = returned[1:] {
			r, until := returned[0], history.Never
			if r.version != kept && blameLoss || r.version > kept {
				until = lastSeen[r.version]
			}
			if kept != history.NoVersion && r.version > kept {
				until = min(until, final-1)
			}
			visible.Add(r, r.version, until)
			newest = max(newest, r.version)
		}
		if !s.updates() && s.version != history.NoVersion && s.version < newest {
			survivor := visible.Newest(s.Invoke)
			s.missesLost = survivor == nil || survivor.version <= s.version
		}
	}
}

// withLostUpdates returns the history in which a compare-and-set may ignore updates, unless
// another one has replaced the same value.
func (v *versions) withLostUpdates() *versions {
	swaps := map[int64]int{}
	for _, s := range v.steps {
		if value, ok := s.seen(); ok && s.updates() {
			swaps[value]++
		}
	}
	relaxed := *v
	relaxed.steps = nil
	for _, s := range v.steps {
		changed := *s
		changed.blind = s.blind || s.Kind == history.CompareAndSet && swaps[s.Input.At(0)] <= 1
		relaxed.steps = append(relaxed.steps, &changed)
	}
	return &relaxed
}
