package history

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
)

// What a run directory holds, and the link beside it.
const (
	TrialFile   = "trial.json"    // Manifest
	HistoryFile = "history.jsonl" // History
	NemesisFile = "nemesis.jsonl" // Events
	ResultFile  = "result.json"   // checker.Result
	ReportFile  = "report.html"
	// PorcupineFile shows the first violation as Porcupine draws it, if it can.
	PorcupineFile = "porcupine.html"
	LogsDir       = "logs" // logs/<node>/…
	DataDir       = "data" // data/<node>/…, if the claim was broken, or the load stopped early
	LatestLink    = "latest"
)

// ReadRun reads trial.json, history.jsonl, nemesis.jsonl and the nodes' Steps; the last
// two may be missing. A history that was cut off is no error: see History.Torn.
func ReadRun(dir string) (*Run, error) { return ReadOptions{}.ReadRun(dir) }

// ReadManifest reads trial.json.
func ReadManifest(dir string) (m Manifest, err error) {
	if err := fileversion.CheckFile(filepath.Join(dir, TrialFile)); err != nil {
		return m, err
	}
	err = readFile(dir, TrialFile, func(r *os.File) error { return describeJSONError(json.NewDecoder(r).Decode(&m)) })
	if err == nil && (m.Version < 1 || m.Version > fileversion.Trial) {
		err = fmt.Errorf("%s has format version %d; this build reads versions 1 to %d", dir, m.Version, fileversion.Trial)
	}
	return m, err
}

// ReadRun is like the function ReadRun, with these options for the history.
func (o ReadOptions) ReadRun(dir string) (*Run, error) {
	if !isDir(dir) {
		return nil, fmt.Errorf("%s is not a directory; want a run directory, such as runs/%s", dir, LatestLink)
	}
	manifest, err := ReadManifest(dir)
	run := &Run{Dir: dir, Manifest: manifest}
	if err != nil {
		return nil, err
	}
	err = readFile(dir, HistoryFile, func(f *os.File) error {
		info, err := f.Stat()
		switch {
		case err != nil:
		case info.Size() == 0:
			run.History.Torn = "the history is empty (the harness may have been killed at startup)"
		default:
			o.Pack = o.Packs(info.Size())
			run.History, err = o.ReadHistory(f)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	err = readFile(dir, NemesisFile, func(r *os.File) (err error) {
		run.Events, err = ReadEvents(r)
		return err
	})
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	steps := readSteps
	if o.LeaveSteps && run.History.Packed != nil {
		steps = listSteps
	}
	if run.Steps, err = steps(dir); err != nil {
		return nil, err
	}
	if run.Probes, err = readProbes(dir); err != nil {
		return nil, err
	}
	return run, nil
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// someRun is a run directory: one in dir, if that is of several, as a comparison's is.
func someRun(dir string) string {
	if runs, err := fs.Glob(os.DirFS(dir), "*/"+TrialFile); err == nil && len(runs) > 0 {
		return filepath.Join(dir, filepath.Dir(runs[0]))
	}
	return "runs/" + LatestLink
}

// A missingError is fs.ErrNotExist, in words that need no more.
type missingError string

func (e missingError) Error() string        { return string(e) }
func (e missingError) Is(target error) bool { return target == fs.ErrNotExist }

func readFile(dir, name string, read func(*os.File) error) error {
	path := filepath.Join(dir, name)
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return missingError(fmt.Sprintf("%s contains no %s; want a run directory, such as %s", dir, name, someRun(dir)))
	}
	if err != nil {
		return err
	}
	defer f.Close()
	if err := read(f); err != nil {
		return textfile.InFile(path, err)
	}
	return nil
}
