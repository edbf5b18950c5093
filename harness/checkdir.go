package harness

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/execution/gotest"
)

// checkDir is where Check keeps the run directories of failed trials.
const checkDir = gotest.RunsDir

// createCheckDir makes a directory that a failing test leaves: where a test finds its
// own files or, if nobody may write there, among temporary ones.
func createCheckDir(t testing.TB, trial Trial) (string, error) {
	name := trial.Target.String() + "-" + trial.Workload.Name()
	if gotest.Artifacts() {
		return history.CreateRunDir(t.ArtifactDir(), name, time.Now())
	}
	beside, err := filepath.Abs(checkDir)
	if err != nil {
		return "", err
	}
	const tries = 10 // as a parallel test may remove what seems to be empty
	for range tries {
		dir, err := history.CreateRunDir(beside, name, time.Now())
		if err == nil {
			return dir, nil
		}
		if !errors.Is(err, fs.ErrNotExist) {
			break
		}
	}
	return history.CreateRunDir(filepath.Join(os.TempDir(), checkDir), name, time.Now())
}

// leftNothing returns whether the trial did not begin, and no node said why.
func (t *trialPlan) leftNothing() bool {
	_, err := os.Stat(filepath.Join(t.Dir, history.HistoryFile))
	return errors.Is(err, fs.ErrNotExist) && logsIn(t.Dir).Empty()
}
