package trials

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/feature/diagnosis"
	"github.com/rashomon-io/rashomon/internal/feature/worker"
)

// A Diagnosis says what to add to a saved run of the simulation, besides its trace.
type Diagnosis struct {
	// Explain and Neighbours, if positive, are the limit of an explanation and the usual time for counting the failing neighbours.
	Explain, Neighbours time.Duration
	// Origin is the trial that found the run. It may be nil.
	Origin *spec.Trial
	// Report, if not nil, writes the run's report again.
	Report   func(dir string) error
	Progress io.Writer
}

// Diagnose replays a saved run, if the workers repeat. It returns what d asks for, as far as that succeeded. It reports errors
// to d.Progress, because the violation stands without them.
func (w *Workers) Diagnose(ctx context.Context, dir string, d Diagnosis) (explanation *history.Explanation, neighbours *diagnosis.Neighbours) {
	if !w.Binary.Repeats && d.Explain > 0 {
		oneline.Fprintf(d.Progress, "could not explain %s, because %s\n", dir, worker.NotDeterministic)
	}
	if !w.Binary.Repeats || ctx.Err() != nil || d.Report == nil && d.Explain <= 0 && d.Neighbours <= 0 {
		return nil, nil
	}
	c, err := diagnosis.Load(dir, "")
	var replayers *diagnosis.Replayers
	if err == nil {
		replayers, err = diagnosis.Start(ctx, w.Binary, c.Run.Manifest, d.Progress)
	}
	if err != nil {
		oneline.Fprintf(d.Progress, "could not replay %s: %s\n", dir, oneline.Error(err))
		return nil, nil
	}
	defer replayers.Close()
	if d.Explain <= 0 {
		err = replayers.Trace(c)
	} else if found, failed := replayers.Explain(c, d.Explain); failed != nil {
		err = failed
	} else {
		explanation = &found
	}
	if d.Neighbours > 0 {
		var failed error
		neighbours, failed = replayers.CountNeighbours(c, d.Origin, d.Neighbours, diagnosis.MaxCountTime)
		err = errors.Join(err, failed)
	}
	if d.Report != nil {
		err = errors.Join(err, d.Report(dir))
	}
	if err != nil && ctx.Err() == nil {
		oneline.Fprintf(d.Progress, "could not collect all evidence for %s: %s\n", dir, oneline.Error(err))
	}
	return explanation, neighbours
}
