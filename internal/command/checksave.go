package command

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/reports/runreport"
)

// prepareCheckDir makes the directory in which the check of the paths is saved.
func prepareCheckDir(dir string, paths []string) error {
	if len(paths) > 1 {
		return errors.New("--dir holds one run; give only one path")
	}
	from, _ := filepath.Abs(paths[0]) // Reading the run reports an error.
	to, _ := filepath.Abs(dir)
	if inside, err := filepath.Rel(from, to); err == nil && filepath.IsLocal(inside) {
		return fmt.Errorf("--dir %s is inside the run, which is never changed; choose another directory", dir)
	}
	return makeEmptyDir(dir)
}

// hasReportOf reports whether a run's own result has the same verdict and anomalies, so that its report and other commands show those.
func hasReportOf(dir string, result checker.Result) bool {
	var stored checker.Result
	err := fileversion.Read(filepath.Join(dir, history.ResultFile), fileversion.Result, &stored)
	return err == nil && stored.AsClaimed == result.AsClaimed && len(anomalyDifferences(stored, result)) == 0
}

// saveChecked makes dir a copy of a run, with a new result and report. An imported history gets only those two.
func saveChecked(dir string, run *history.Run, result checker.Result, hasOtherClaim bool) error {
	if run.Dir != "" {
		if err := os.CopyFS(dir, records{os.DirFS(run.Dir)}); err != nil {
			return err
		}
		if hasOtherClaim {
			if err := runfiles.WriteManifest(dir, run.Manifest); err != nil {
				return err
			}
		}
	}
	run.Dir = dir
	if err := runfiles.WriteJSON(filepath.Join(dir, history.ResultFile), result); err != nil {
		return err
	}
	return runreport.WriteRun(run, result)
}

// records lists what a trial has recorded in a run directory, without its results, its reports and the nodes' data.
type records struct{ fs.FS }

// ReadDir implements fs.ReadDirFS.
func (r records) ReadDir(name string) ([]fs.DirEntry, error) {
	entries, err := fs.ReadDir(r.FS, name)
	return slices.DeleteFunc(entries, func(entry fs.DirEntry) bool {
		isSpecial := !entry.IsDir() && !entry.Type().IsRegular()
		return isSpecial || name == "." && !isRecord(entry.Name())
	}), err
}

func isRecord(name string) bool {
	isDerived := strings.HasPrefix(name, "result.") || strings.HasPrefix(name, "report.") || name == history.PorcupineFile
	return !isDerived && name != history.DataDir
}
