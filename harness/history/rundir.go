package history

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/rundir"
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

// CreateRunDir makes <parent>/<name>-<time> with logs/ in it, for its owner only, and points the
// link <parent>/latest at it. The name's characters that a file system or a
// shell may not like become "-"; if the directory exists already, a number is
// appended. A file system without links is not an error.
func CreateRunDir(parent, name string, now time.Time) (string, error) {
	if err := rundir.Make(parent); err != nil {
		return "", fmt.Errorf("cannot create a run directory: %w", err)
	}
	base := safeName(name) + "-" + now.Format("20060102T150405")
	dir := filepath.Join(parent, base)
	for n := 2; ; n++ {
		err := os.Mkdir(dir, rundir.Private)
		if err == nil {
			break
		}
		if !errors.Is(err, fs.ErrExist) || n > 1000 {
			return "", fmt.Errorf("cannot create a run directory: %w", err)
		}
		dir = filepath.Join(parent, fmt.Sprintf("%s-%d", base, n))
	}
	if err := os.Mkdir(filepath.Join(dir, LogsDir), 0o777); err != nil {
		return "", fmt.Errorf("cannot create a run directory: %w", err)
	}
	linkLatest(dir)
	return dir, nil
}

// linkLatest renames a link over the old one, so that there always is one.
func linkLatest(dir string) {
	parent, base := filepath.Split(dir)
	fresh := filepath.Join(parent, "."+LatestLink+"-"+base)
	if os.Symlink(base, fresh) != nil {
		return
	}
	if os.Rename(fresh, filepath.Join(parent, LatestLink)) != nil {
		os.Remove(fresh)
	}
}

// safeName keeps letters, digits and "._-", and at most 100 of them. No part of a path
// begins with a dot: "raft-./hot" becomes "raft-hot".
func safeName(name string) string {
	var safe strings.Builder
	for _, r := range name {
		switch {
		case r == '.' && strings.HasSuffix(safe.String(), "-"):
		case 'a' <= r && r <= 'z', 'A' <= r && r <= 'Z', '0' <= r && r <= '9', r == '.', r == '_':
			safe.WriteRune(r)
		case !strings.HasSuffix(safe.String(), "-"):
			safe.WriteByte('-')
		}
	}
	text := safe.String()
	if text = strings.Trim(text[:min(len(text), 100)], ".-"); text == "" {
		return "run"
	}
	return text
}

// WriteManifest writes trial.json, in the present Version. A run that needs a later version keeps that.
func WriteManifest(dir string, m Manifest) error {
	if m.Version < Version || m.Version > fileversion.Trial {
		m.Version = Version
	}
	return WriteJSON(filepath.Join(dir, TrialFile), m)
}

// WriteJSON writes value to the file at path, indented. A reader finds the old
// file or the whole new one, also after a crash. It does not replace a trial.json,
// result.json, comparison.json or textbook.json that a newer version wrote.
func WriteJSON(path string, value any) error {
	if err := fileversion.CheckFile(path); err != nil {
		return err
	}
	text, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return fmt.Errorf("cannot write %s: %w", path, err)
	}
	return textfile.Replace(path, append(text, '\n'), 0o666)
}

// ReadRun reads trial.json, history.jsonl, nemesis.jsonl and the nodes' Steps; the last
// two may be missing. A history that was cut off is no error: see History.Torn.
func ReadRun(dir string) (*Run, error) { return ReadOptions{}.ReadRun(dir) }

// ReadPackedRun reads what ReadRun reads, and the history as ReadPacked does if its file
// is larger than PackAbove.
func ReadPackedRun(dir string) (*Run, error) { return ReadOptions{Pack: true}.ReadRun(dir) }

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

// WriteRun writes what ReadRun reads, except Steps and Probes.
func WriteRun(dir string, run *Run) error {
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return err
	}
	if err := WriteManifest(dir, run.Manifest); err != nil {
		return err
	}
	var events, operations bytes.Buffer
	for _, event := range run.Events {
		if err := json.NewEncoder(&events).Encode(event); err != nil {
			return err
		}
	}
	if err := WriteHistory(&operations, run.History); err != nil {
		return err
	}
	return errors.Join(
		os.WriteFile(filepath.Join(dir, NemesisFile), events.Bytes(), 0o666),
		os.WriteFile(filepath.Join(dir, HistoryFile), operations.Bytes(), 0o666))
}

// PlanDir, in a run directory, has what was to be done in the run, as WriteRun writes it. What
// was done differs from that by microseconds, and so may what comes of doing it again.
const PlanDir = "plan"

// PlanOf returns the directory to replay the run from: its plan, or itself if there is none.
func PlanOf(dir string) string {
	if plan := filepath.Join(dir, PlanDir); isDir(plan) {
		return plan
	}
	return dir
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
		return InFile(path, err)
	}
	return nil
}
