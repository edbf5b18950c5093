package command

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/base/yamlfile"
	"github.com/rashomon-io/rashomon/internal/formats/load"
	"github.com/rashomon-io/rashomon/reports"
)

// stdinOperand is the path that means standard input.
const stdinOperand = "-"

// inputName is how messages refer to an operand.
func inputName(path string) string {
	if path == stdinOperand {
		return "standard input"
	}
	return path
}

// loadHistory reads the history that an operand names. It returns as soon as the command is
// interrupted, even if a read is blocked.
func loadHistory(command *cobra.Command, path string, options load.Options) (load.Result, error) {
	if info, err := os.Stat(path); err == nil && !info.IsDir() && yamlfile.HasExtension(path) {
		return load.Result{}, fmt.Errorf("%s is not a history; to check a target file, use check-target", path)
	}
	if exists(path, reports.ComparisonFile) && !exists(path, history.TrialFile) {
		return load.Result{}, isComparison(path)
	}
	var result load.Result
	done := make(chan error, 1)
	go func() {
		var err error
		if path == stdinOperand {
			result, err = load.Read(command.InOrStdin(), inputName(path), options)
		} else {
			result, err = load.Path(path, options)
		}
		done <- err
	}()
	select {
	case err := <-done:
		return result, err
	case <-command.Context().Done():
		return load.Result{}, errors.New("interrupted while reading " + inputName(path))
	}
}

// garbagePercent is the garbage collector's target for a large history, which leaves little room
// for garbage. A packed history has no pointers, so frequent collections are cheap.
const garbagePercent = 15

// importGarbagePercent is the target for a large imported history, which has pointers.
const importGarbagePercent = 30

// loadLarge is like loadHistory, but reports progress and keeps a large history of registers packed.
func loadLarge(command *cobra.Command, path string, options load.Options) (load.Result, error) {
	out := command.ErrOrStderr()
	defer live.To(out).Time(reports.Clean(inputName(path), 1000), "reading, %.0f s …")()
	options.Pack = true
	size := fileSize(path)
	if size <= history.PackAbove/2 {
		return loadHistory(command, path, options)
	}
	percent := garbagePercent
	if filepath.Ext(path) != ".jsonl" && !exists(path, history.HistoryFile) {
		percent = importGarbagePercent
	}
	usual := debug.SetGCPercent(percent)
	result, err := loadHistory(command, path, options)
	switch {
	case err != nil:
		debug.SetGCPercent(usual)
	case result.Format == load.Jepsen:
		runtime.GC() // so that the check reuses the memory of the encoded file
	case result.Run.History.Packed == nil:
		debug.SetGCPercent(usual)
	}
	if err == nil && size > history.PackAbove && result.Run.History.Packed == nil && result.Format == load.Rashomon {
		fmt.Fprintf(out, "%s: the check needs about %d MiB of memory, because only register histories can be stored compactly\n",
			reports.Clean(path, 1000), 5*size>>20)
	}
	return result, err
}

// fileSize is the size of a history file, or of the one in a run directory; 0 if there is none.
func fileSize(path string) int64 {
	info, err := os.Stat(path)
	if err == nil && info.IsDir() {
		info, err = os.Stat(filepath.Join(path, history.HistoryFile))
	}
	if err != nil {
		return 0
	}
	return info.Size()
}

func exists(dir, name string) bool {
	_, err := os.Stat(filepath.Join(dir, name))
	return err == nil
}

// isComparison names the first run that a comparison's directory holds.
func isComparison(dir string) error {
	if runs, err := fs.Glob(os.DirFS(dir), "*/"+history.TrialFile); err == nil && len(runs) > 0 {
		return fmt.Errorf("%s is a comparison; give one of its runs, such as %s", dir, filepath.Join(dir, filepath.Dir(runs[0])))
	}
	return fmt.Errorf("%s is a comparison without any recorded run; see its %s for the reason", dir, history.ReportFile)
}
