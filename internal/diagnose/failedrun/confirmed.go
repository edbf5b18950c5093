package failedrun

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/fixcheck"
)

// FixedFile is in a saved failure whose fix has been confirmed.
const FixedFile = "fixed.json"

// A fix is the content of FixedFile. Only its version is read; the rest is for people.
type fix struct {
	Version int `json:"version"`
	// Before and After count the similar runs. Before is zero if none were counted.
	Before fixcheck.Tally `json:"before,omitzero"`
	After  fixcheck.Tally `json:"after"`
	// AlsoTried describes the runs that followed those.
	AlsoTried string `json:"also_tried,omitempty"`
}

// IsFixed reports whether the fix of a saved failure has been confirmed, and the failure has not recurred since.
func (r *Run) IsFixed() (bool, error) {
	var recorded fix
	path := filepath.Join(r.Dir, FixedFile)
	switch err := fileversion.Read(path, fileversion.Fixed, &recorded); {
	case errors.Is(err, fs.ErrNotExist):
		return false, nil
	case err != nil:
		return false, err
	case recorded.Version < 1:
		return false, fmt.Errorf("%s: it has no version", path)
	}
	return true, nil
}

// MarkFixed records a check that has passed.
func (r *Run) MarkFixed(check fixcheck.Check) error {
	return runfiles.WriteJSON(filepath.Join(r.Dir, FixedFile), fix{fileversion.Fixed, check.Before, check.Now, check.Wider.String()})
}

// MarkUnfixed removes that record from a saved failure, so that its next fix is confirmed again.
func MarkUnfixed(dir string) error {
	if err := os.Remove(filepath.Join(dir, FixedFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
