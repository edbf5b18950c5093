// Package scaffold writes a first test and its GitHub Actions workflow for the init command.
package scaffold

import (
	"bytes"
	"context"
	"embed"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"text/template"
)

//go:embed templates
var templateFiles embed.FS

// The templates contain {{ }} for target files, so they use other delimiters.
var templates = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("").Delims("<%", "%>").ParseFS(templateFiles, "templates/*"))
})

// TargetFile is the name of the target file in a YAML scaffold.
const TargetFile = "store.yaml"

// Options select what Write creates.
type Options struct {
	// Dir is the directory of the test. It must be new or empty.
	Dir string
	// Go selects a Go test module instead of a YAML target.
	Go bool
	// Image makes the Go test run this container image instead of a placeholder.
	Image string
	// Claim is what the test's system promises. ClaimChosen means that it is not just the default.
	Claim       Claim
	ClaimChosen bool
	// Rashomon is the version of Rashomon that the test and the workflow use.
	Rashomon Source
	// Progress receives a line before each slow step.
	Progress io.Writer
}

// A Result describes a scaffold.
type Result struct {
	// Suite means that the target file runs an Antithesis suite.
	Suite bool

	Files []string // absolute paths
	Notes []string // what the user needs to know or do, such as pinned versions
}

// A scaffold is the state of one call of Write. Templates use its exported fields.
type scaffold struct {
	Options
	Result
	Workflow workflow
	// Production is the module that contains Dir, or nil.
	Production *production
	// Unpinned lists the modules that Rashomon needs in a newer version than production's.
	Unpinned []string
	// Server is the main package that the scaffold proposes as a target.
	Server server

	created []string // files and directories, in order of creation
}

// Write creates the scaffold. It never replaces a file, and if it fails it removes what it
// has created.
func Write(ctx context.Context, options Options) (_ Result, err error) {
	s := &scaffold{Options: options}
	if s.Dir, err = filepath.Abs(options.Dir); err != nil {
		return Result{}, err
	}
	if entries, err := os.ReadDir(s.Dir); len(entries) > 0 {
		return Result{}, fmt.Errorf("%s is not empty; name a new directory", options.Dir)
	} else if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return Result{}, err
	}
	defer func() {
		if err != nil {
			s.undo()
		}
	}()
	if err := s.makeDir(s.Dir); err != nil {
		return Result{}, err
	}
	// Relative paths in go.mod and in the workflow must not depend on symbolic links.
	if s.Dir, err = filepath.EvalSymlinks(s.Dir); err != nil {
		return Result{}, err
	}
	if s.Go {
		err = s.writeModule(ctx)
	} else {
		if err = s.render(TargetFile, "store.py"); err == nil {
			err = s.proposeServer()
		}
		if s.Rashomon.Version == "" {
			s.note("This is a development build, so the workflow installs the latest published Rashomon instead.")
		}
	}
	if s.Image == "" && s.PlaceholderClaim().NeedsFailover() {
		s.note("The placeholder has no failover, so it breaks this claim until you replace it with your system.")
	}
	if err == nil {
		err = s.writeWorkflow(ctx)
	}
	return s.Result, err
}

// findUp returns the nearest directory at or above dir that contains name.
func findUp(dir, name string) (string, bool) {
	for ; ; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, name)); err == nil {
			return dir, true
		}
		if dir == filepath.Dir(dir) {
			return "", false
		}
	}
}

// realPath resolves the symbolic links in a path, if it exists.
func realPath(path string) string {
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	return path
}

func (s *scaffold) note(format string, args ...any) {
	s.Notes = append(s.Notes, fmt.Sprintf(format, args...))
}

// render creates the named files in s.Dir from the templates of the same names.
func (s *scaffold) render(names ...string) error {
	for _, name := range names {
		if err := s.renderTo(filepath.Join(s.Dir, name), name); err != nil {
			return err
		}
	}
	return nil
}

func (s *scaffold) renderTo(path, name string) error {
	var text bytes.Buffer
	if err := templates().ExecuteTemplate(&text, name+".tmpl", s); err != nil {
		return err
	}
	return s.create(path, text.Bytes())
}

func (s *scaffold) create(path string, content []byte) error {
	if err := s.makeDir(filepath.Dir(path)); err != nil {
		return err
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s already exists; remove it, or name another directory", path)
	}
	if err != nil {
		return err
	}
	s.created, s.Files = append(s.created, path), append(s.Files, path)
	_, err = file.Write(content)
	return errors.Join(err, file.Close())
}

// makeDir is os.MkdirAll, but records the directories that it creates.
func (s *scaffold) makeDir(dir string) error {
	if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := s.makeDir(filepath.Dir(dir)); err != nil {
		return err
	}
	if err := os.Mkdir(dir, 0o777); err != nil {
		return err
	}
	s.created = append(s.created, dir)
	return nil
}

func (s *scaffold) undo() {
	for _, path := range slices.Backward(s.created) {
		_ = os.Remove(path) // The error that caused the undo is the one to report.
	}
}
