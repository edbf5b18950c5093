package scaffold

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/rashomon-io/rashomon/targets/fromfile"
)

// ComposeTargetFile is the name of the target file that WriteForCompose creates.
const ComposeTargetFile = "faulttest.yaml"

// WriteForCompose creates a target file beside a Compose file. It never replaces a file.
func WriteForCompose(compose string, claim Claim) (Result, error) {
	text, notes, err := fromfile.Propose(compose)
	if err != nil {
		return Result{}, err
	}
	dir, err := filepath.Abs(filepath.Dir(compose))
	if err != nil {
		return Result{}, err
	}
	path := filepath.Join(realPath(dir), ComposeTargetFile)
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		return Result{}, fmt.Errorf("%s already exists; rename or remove it", path)
	}
	s := &scaffold{Result: Result{Notes: notes}}
	if err := s.create(path, fmt.Appendf(text, "\n%s\n", claim.YAML())); err != nil {
		s.undo()
		return Result{}, err
	}
	return s.Result, nil
}
