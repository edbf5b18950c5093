package scaffold

import (
	"bytes"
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
	if s.Suite = bytes.Contains(text, []byte("\ndrivers:")); !s.Suite {
		text = fmt.Appendf(text, "\n%s\n", claim.YAML())
	} else if claim != 0 {
		return Result{}, errors.New("an Antithesis suite has its own checks, so no claim applies to it")
	}
	if err := s.create(path, text); err != nil {
		s.undo()
		return Result{}, err
	}
	return s.Result, nil
}
