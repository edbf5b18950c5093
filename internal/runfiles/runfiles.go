// Package runfiles writes the files of a run directory, which package history reads. A [Recorder] writes the operations
// and events while a trial runs.
package runfiles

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

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/rundir"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
)

// WriteProbes writes the ProbesFile of a run directory. It does not replace one that a newer
// version wrote.
func WriteProbes(dir string, probes *history.Probes) error {
	path := filepath.Join(dir, history.ProbesFile)
	if err := fileversion.CheckFile(path); err != nil {
		return err
	}
	text, err := json.Marshal(struct {
		Version int `json:"version"`
		*history.Probes
	}{fileversion.Probes, probes})
	if err != nil {
		return err
	}
	return textfile.Replace(path, append(text, '\n'), 0o666)
}

// CreateDir makes <parent>/<name>-<time> with logs/ in it, for its owner only, and points the
// link <parent>/latest at it. The name's characters that a file system or a
// shell may not like become "-"; if the directory exists already, a number is
// appended. A file system without links is not an error.
func CreateDir(parent, name string, now time.Time) (string, error) {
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
	if err := os.Mkdir(filepath.Join(dir, history.LogsDir), 0o777); err != nil {
		return "", fmt.Errorf("cannot create a run directory: %w", err)
	}
	linkLatest(dir)
	return dir, nil
}

// linkLatest renames a link over the old one, so that there always is one.
func linkLatest(dir string) {
	parent, base := filepath.Split(dir)
	fresh := filepath.Join(parent, "."+history.LatestLink+"-"+base)
	if os.Symlink(base, fresh) != nil {
		return
	}
	if os.Rename(fresh, filepath.Join(parent, history.LatestLink)) != nil {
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
func WriteManifest(dir string, m history.Manifest) error {
	if m.Version < history.Version || m.Version > fileversion.Trial {
		m.Version = history.Version
	}
	return WriteJSON(filepath.Join(dir, history.TrialFile), m)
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

// WriteRun writes what ReadRun reads, except Steps and Probes.
func WriteRun(dir string, run *history.Run) error {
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
		os.WriteFile(filepath.Join(dir, history.NemesisFile), events.Bytes(), 0o666),
		os.WriteFile(filepath.Join(dir, history.HistoryFile), operations.Bytes(), 0o666))
}

// PlanDir, in a run directory, has what was to be done in the run, as WriteRun writes it. What
// was done differs from that by microseconds, and so may what comes of doing it again.
const PlanDir = "plan"

// PlanOf returns the directory to replay the run from: its plan, or itself if there is none.
func PlanOf(dir string) string {
	plan := filepath.Join(dir, PlanDir)
	if info, err := os.Stat(plan); err == nil && info.IsDir() {
		return plan
	}
	return dir
}

// WriteSteps writes a node's steps into a run directory, all or none.
func WriteSteps(dir, node string, steps []history.Step) error {
	if err := os.MkdirAll(filepath.Join(dir, history.StepsDir), 0o777); err != nil {
		return err
	}
	var text []byte
	for _, step := range steps {
		text = append(append(text, step.String()...), '\n')
	}
	return textfile.Replace(filepath.Join(dir, history.StepsDir, node+".log"), text, 0o666)
}
