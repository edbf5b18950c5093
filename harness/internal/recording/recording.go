// Package recording is the way by which text enters a run's history and events. It masks the trial's secrets there, so a
// component has to do that itself only before it shortens a text, which could leave a part of one.
package recording

import (
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/secrets"
	"github.com/rashomon-io/rashomon/internal/runfiles"
)

// A Recorder is a [runfiles.Recorder] that masks secrets in free text. It leaves keys, values and names as they are,
// because verdicts and replays depend on them.
type Recorder struct {
	*runfiles.Recorder
	secrets *secrets.Set
}

// New is like [runfiles.NewRecorder]. The set may be nil, and may grow during the recording.
func New(dir string, set *secrets.Set) (*Recorder, error) {
	recorder, err := runfiles.NewRecorder(dir)
	if err != nil {
		return nil, err
	}
	return &Recorder{recorder, set}, nil
}

// Event records an event.
func (r *Recorder) Event(e history.Event) {
	e.Reason = r.secrets.Mask(e.Reason)
	e.Detail = r.secrets.Mask(e.Detail)
	if e.Moment != nil {
		moment := *e.Moment
		moment.Line = r.secrets.Mask(moment.Line)
		e.Moment = &moment
	}
	r.Recorder.Event(e)
}

// Lane returns a new lane.
func (r *Recorder) Lane() *Lane { return &Lane{r.Recorder.Lane(), r.secrets} }

// A Lane records the operations of one worker.
type Lane struct {
	*runfiles.Lane
	secrets *secrets.Set
}

// Complete masks the operation's error, and records its completion.
func (l *Lane) Complete(o *history.Operation) {
	o.Error = l.secrets.Mask(o.Error)
	l.Lane.Complete(o)
}
