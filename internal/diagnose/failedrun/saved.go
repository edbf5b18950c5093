package failedrun

import (
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// A saved failure is a directory with seedFile, the spec.Trial that found it, or with the plan of a shrunk run, or both.
const seedFile = "seed.json"

// A savedSeed is the content of seedFile. A file without a version has version 1.
type savedSeed struct {
	Version int `json:"version,omitempty"`
	spec.Trial
}

// SavedRoot is the directory of a package in which its tests save failures.
const SavedRoot = "testdata/rashomon"

// SavedDir returns the directory of the failures that a Go test's call replays, relative to its package.
func SavedDir(call caller.Call) string {
	parts := []string{SavedRoot}
	for name := range strings.SplitSeq(call.Name, "/") {
		name = url.QueryEscape(name)
		if strings.Trim(name, ".") == "" {
			name += "_"
		}
		parts = append(parts, name)
	}
	if call.Call > 1 {
		parts[len(parts)-1] += fmt.Sprintf("@%d", call.Call)
	}
	return filepath.Join(parts...)
}

// SaveSeed creates a saved failure that has the trial which found it.
func SaveSeed(dir string, trial spec.Trial) error {
	if err := errors.Join(os.MkdirAll(dir, 0o777), MarkUnfixed(dir)); err != nil {
		return err
	}
	return runfiles.WriteJSON(filepath.Join(dir, seedFile), savedSeed{fileversion.Seed, trial})
}

// SavedTrial returns the trial that found a saved failure, or its replay if only a shrunk run was saved.
func SavedTrial(dir string) (spec.Trial, error) {
	trial, err := readSeed(dir)
	if trial == nil {
		return spec.Trial{Replay: dir}, err
	}
	return *trial, nil
}

// readSeed returns nil if the directory has no seedFile.
func readSeed(dir string) (*spec.Trial, error) {
	var saved savedSeed
	path := filepath.Join(dir, seedFile)
	switch err := fileversion.Read(path, fileversion.Seed, &saved); {
	case errors.Is(err, fs.ErrNotExist):
		return nil, nil
	case err != nil:
		return nil, err
	case saved.Seed == 0:
		return nil, fmt.Errorf("%s: it has no seed", path)
	}
	return &saved.Trial, nil
}

// Replays returns the trials that repeat the failure, the smallest first.
func (r *Run) Replays() (trials []spec.Trial) {
	if r.Manifest.Version > 0 {
		trials = append(trials, spec.Trial{Replay: r.Dir})
	}
	if r.seed != nil {
		trials = append(trials, *r.seed)
	}
	return trials
}
