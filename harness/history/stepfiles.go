package history

import (
	"bufio"
	"errors"
	"io"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/textfile"
)

// StepsOf yields a node's steps in order. Unlike Steps, it also works after [ReadOptions.LeaveSteps],
// by reading them from the run directory. If that fails, the last step is a Cut with the error.
func (r *Run) StepsOf(node string) iter.Seq[Step] {
	if steps, listed := r.Steps[node]; !listed || steps != nil || r.Dir == "" || r.History.Packed == nil {
		return slices.Values(steps)
	}
	return func(yield func(Step) bool) {
		path := stepsPath(r.Dir, node)
		if err := scanSteps(path, yield); err != nil {
			yield(Step{Type: Cut, Text: CommandText(textfile.InFile(path, err).Error())})
		}
	}
}

func stepsPath(dir, node string) string { return filepath.Join(dir, StepsDir, node+".log") }

// listSteps returns a nil slice for each node that has steps in a run directory, or nil if none has.
func listSteps(dir string) (map[string][]Step, error) {
	names, err := fs.Glob(os.DirFS(dir), StepsDir+"/*.log") // dir itself is not a pattern
	if err != nil || len(names) == 0 {
		return nil, err
	}
	all := map[string][]Step{}
	for _, name := range names {
		all[strings.TrimSuffix(filepath.Base(name), ".log")] = nil
	}
	return all, nil
}

// scanSteps yields the steps that ParseSteps would return for a file.
func scanSteps(path string, yield func(Step) bool) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	reader := bufio.NewReader(file)
	for number := 1; ; number++ {
		line, err := reader.ReadString('\n')
		switch {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case number > MaxSteps:
			yield(tooMany)
			return nil
		}
		step, err := parseStep(line[:len(line)-1])
		if err != nil {
			return &textfile.LineError{Line: number, Err: err}
		}
		if !yield(step) {
			return nil
		}
	}
}
