package runreport

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/reports/internal/comparison"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// WriteComparison compares run directories. It writes report.html and comparison.json in dir, and returns a summary
// in plain text. Runs of the same target count as one system, and a run without a result as one that did not finish.
// The page shows command as the way to repeat the comparison.
//
// If runs with the same seed had different schedules of faults, it returns the summary together with an error.
func WriteComparison(dir, command string, runs []string) (summary string, err error) {
	var systems []comparison.Tried
	for _, path := range runs {
		manifest, err := history.ReadManifest(path)
		if err != nil {
			return "", err
		}
		i := slices.IndexFunc(systems, func(s comparison.Tried) bool { return s.Name == manifest.System() })
		if i < 0 {
			i, systems = len(systems), append(systems, comparison.Tried{Name: manifest.System()})
		}
		switch entry, err := readEntry(path); {
		case errors.Is(err, fs.ErrNotExist):
			systems[i].Untried = append(systems[i].Untried, comparison.Untried{Seed: manifest.Seed, Reason: "the trial did not finish; see " + path})
		case err != nil:
			return "", err
		default:
			entry.Run.History = history.History{} // to save memory; it is read again when needed
			systems[i].Runs = append(systems[i].Runs, entry)
		}
	}
	c := comparison.New(command, systems)
	if err := comparison.Write(dir, c); err != nil {
		return "", err
	}
	var text strings.Builder
	c.Summary(&text)
	if i := slices.IndexFunc(c.Schedules, func(s comparison.Schedule) bool { return s.Differs > 0 }); i >= 0 {
		err = fmt.Errorf("with seed %d, fault #%d was not the same for every system", c.Schedules[i].Seed, c.Schedules[i].Differs)
	}
	return text.String(), err
}

func readEntry(dir string) (entry view.Entry, err error) {
	if entry.Result, err = view.ReadResultFile(filepath.Join(dir, history.ResultFile)); err == nil {
		entry.Run, err = history.ReadOptions{Pack: true, LeaveSteps: true}.ReadRun(dir)
	}
	return entry, err
}
