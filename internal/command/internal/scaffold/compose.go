package scaffold

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/describe/compose"
)

// ComposeTargetFile is the name of the target file that WriteForCompose creates.
const ComposeTargetFile = "faulttest.yaml"

// WriteForCompose creates a target file beside a Compose file. It never replaces a file.
func WriteForCompose(ctx context.Context, file string, options Options) (Result, error) {
	proposal, err := concurrently.UnlessDone(ctx, func() (compose.Proposal, error) { return compose.Propose(file) })
	if err != nil {
		return Result{}, err
	}
	dir, err := filepath.Abs(filepath.Dir(file))
	if err != nil {
		return Result{}, err
	}
	path := filepath.Join(realPath(dir), ComposeTargetFile)
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		return Result{}, fmt.Errorf("%s already exists; rename or remove it", path)
	}
	s := &scaffold{Result: Result{Suite: proposal.Suite, Notes: append([]string{proposal.Roles}, proposal.Notes...)}}
	text := proposal.Text
	if !s.Suite {
		text = fmt.Appendf(text, "\n%s\n", options.claimFor(proposal.MayElect).YAML())
	} else if options.Claim != 0 {
		return Result{}, errors.New("an Antithesis suite has its own checks, so no claim applies to it")
	}
	if err := s.create(path, text); err != nil {
		s.undo()
		return Result{}, err
	}
	return s.Result, nil
}
