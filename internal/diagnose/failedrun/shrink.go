package failedrun

import (
	"encoding/json"
	"errors"
	"path/filepath"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/internal/diagnose/shrink"
	"github.com/rashomon-io/rashomon/internal/trial/fixcheck"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// A Shrunk is the smallest run that [Run.Shrink] has found.
type Shrunk struct {
	shrink.Result
	Anomaly anomaly.Name // the one that was kept
	Similar fixcheck.Record
}

// Shrink saves the smallest run that shows the same violation in a new directory in parent, with its evidence and the
// counts of its similar runs. The limit and the errors are those of [shrink.Finding.Shrink], so the evidence takes further time.
func (r *Run) Shrink(limit time.Duration, parent string) (Shrunk, error) {
	return r.shrink(limit, parent, func(small *Run, searched time.Duration) error {
		small.Warn("trace", small.Trace())
		return small.Count(searched/2, min(fixcheck.MaxCountTime, small.timeLeft()-small.timeLeft()/reportShare))
	})
}

// shortLimit is the least time limit that holds. A shorter one would rarely leave enough failed runs to confirm a fix,
// so tracing and counting may each use the difference.
const shortLimit = 30 * time.Second

// ShrinkWithin is like [Run.Shrink], but gives the search only half of the limit, and the evidence what remains. Builds
// and aging do not count, and the first replay always finishes.
func (r *Run) ShrinkWithin(limit time.Duration, parent string) (Shrunk, error) {
	if _, err := r.Finding(); err != nil || !r.Manifest.Virtual {
		return r.Shrink(limit, parent)
	}
	if err := r.Build(); err != nil {
		return Shrunk{}, err
	}
	began := time.Now()
	return r.shrink(limit/2, parent, func(small *Run, searchLimit time.Duration) error {
		used := time.Since(began)
		if r.Manifest.Age > 0 { // used includes the aging
			used = min(used, searchLimit)
		}
		return small.addEvidenceWithin(limit, used)
	})
}

// addEvidenceWithin traces the run and counts its similar runs in what remains of a time limit.
func (r *Run) addEvidenceWithin(limit, used time.Duration) error {
	replayers, err := r.start()
	if err == nil {
		_, err = replayers.pool.Prepare(spec.Trial{Replay: r.Dir})
	}
	if err != nil {
		return err
	}
	end := time.Now().Add(limit - limit/reportShare - used)
	if limit >= shortLimit {
		defer r.stopReplaysAt(end)()
	}
	left := func() time.Duration { return max(time.Until(end), shortLimit-limit) }
	err = r.trace(budget{replays: briefBudget.replays, time: min(briefBudget.time, left()/2)})
	if err != nil && replayers.outOfTime() {
		err = errOutOfTime
	}
	r.Warn("trace", err)
	return r.Count(time.Until(end)/2, left())
}

// shrink searches for as long as the limit. If the run is simulated, it then passes the result to addEvidence.
func (r *Run) shrink(limit time.Duration, parent string, addEvidence func(small *Run, searched time.Duration) error) (shrunk Shrunk, err error) {
	finding, err := r.Finding()
	if err == nil {
		shrunk.Anomaly, err = finding.Violation.Anomaly, r.Build()
	}
	if err != nil {
		return shrunk, err
	}
	shrunk.Result, err = finding.Shrink(r.ctx, r.options.Worker, shrink.Options{For: limit, Parent: parent, Command: r.replayCommand, Progress: r.options.Progress})
	if err != nil {
		return shrunk, err
	}
	small, err := Open(r.ctx, shrunk.Run.Dir, r.options)
	if err != nil {
		return shrunk, err
	}
	defer small.Close()
	if r.replayers != nil {
		small.inherited = r.replayers.found
	}
	small.Similar.Trial, small.Similar.Hunt = r.Similar.Trial, r.Similar.Hunt
	if origin := r.redrawn(); small.Similar.Trial == nil && origin != nil && !r.Manifest.Virtual {
		small.Similar.Trial, err = json.Marshal(origin)
	}
	err = errors.Join(err, small.Similar.Write(small.Dir))
	r.Similar.Shrunk, _ = filepath.Rel(r.Dir, small.Dir) // Both are absolute.
	r.Warn("note the shrunk run in", r.Similar.Write(r.Dir))
	if r.Manifest.Virtual && r.ctx.Err() == nil { // in real time, the final replays of the search are the counts
		err = errors.Join(err, addEvidence(small, shrunk.Limit), small.report())
	}
	shrunk.Similar = small.Similar
	return shrunk, err
}

// Finding reads the run as [Run.Shrink] does.
func (r *Run) Finding() (_ *shrink.Finding, err error) {
	err = r.refuseSaved()
	if err == nil && r.finding == nil {
		r.finding, err = shrink.Load(r.name, r.options.Anomaly)
	}
	return r.finding, err
}
