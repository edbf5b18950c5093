package hunt

import (
	"context"
	"errors"
	"fmt"

	"github.com/rashomon-io/rashomon/harness/shrink"
	"github.com/rashomon-io/rashomon/internal/oneline"
)

// shrink shrinks the saved run of each unexpected finding. Failures are reported as progress,
// because the finding stands without a shrunk run.
func (s *search) shrink(ctx context.Context, findings []Finding) {
	for i := range findings {
		finding := &findings[i]
		if finding.Expected || !finding.Checked || ctx.Err() != nil {
			continue
		}
		shrunk, err := s.shrinkRun(ctx, finding.Dir)
		if errors.Is(err, shrink.ErrNotReproduced) {
			err = fmt.Errorf("the violation did not recur within %v", s.options.Shrink)
		}
		if err != nil {
			oneline.Fprintf(s.options.Progress, "could not shrink %s: %s\n", finding.Dir, oneline.Error(err))
			continue
		}
		finding.ShrunkDir, finding.shrunk = shrunk.Run.Dir, &shrunk
	}
}

func (s *search) shrinkRun(ctx context.Context, dir string) (shrink.Result, error) {
	found, err := shrink.Load(dir, "")
	if err != nil {
		return shrink.Result{}, err
	}
	return found.Shrink(ctx, s.binary, shrink.Options{
		For: s.options.Shrink, Parent: s.options.Dir, Command: s.replayCommand, Progress: s.options.Progress,
	})
}
