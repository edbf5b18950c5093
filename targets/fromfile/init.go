package fromfile

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// An initialization is the value of the key init.
type initialization struct {
	Files   map[string]text `json:"files,omitempty" jsonschema:"files to write once into a node's directory, as a map from name to content"`
	Args    []text          `json:"args,omitempty" jsonschema:"arguments with which the node's own executable, go package or image runs once; an entry whose template expands to nothing is dropped"`
	Program []text          `json:"program,omitempty" jsonschema:"another command to run once, as a list; in the node's container, if it has one"`
}

func (i initialization) texts() []text {
	return slices.Concat(i.Program, i.Args, slices.Collect(maps.Values(i.Files)))
}

func (f *file) validateInit(r role) error {
	switch {
	case len(r.Init.texts()) > 0 && f.Compose != "":
		return errors.New("init: cannot be combined with compose; add a service that the node depends on with the condition service_completed_successfully")
	case len(r.Init.Program) > 0 && len(r.Init.Args) > 0:
		return errors.New("init: args cannot be combined with program; list the arguments in program")
	case len(r.Init.Program) > 0 && !r.Go.isEmpty():
		return errors.New("init: program cannot be combined with go; use args, which run the package itself")
	}
	for name := range r.Init.Files {
		if _, rewritten := r.Files[name]; rewritten {
			return fmt.Errorf("init: file %s is both here and under files, which would overwrite it at each start", name)
		}
	}
	return nil
}

// fill returns the Init of the node at a place.
func (i initialization) fill(at place, contained bool) (filled cluster.Init, err error) {
	if filled.Args, err = fillArguments(slices.Concat(i.Program, i.Args), at); err != nil {
		return filled, err
	}
	if len(i.Program) > 0 && len(filled.Args) > 0 {
		filled.Path, filled.Args = at.executable(filled.Args[0], contained), filled.Args[1:]
	}
	if len(i.Files) > 0 {
		filled.Files, err = fillFiles(i.Files, at)
	}
	return filled, err
}

// executable resolves a relative path in the target file's directory, unless the node runs in a container.
func (p place) executable(path string, contained bool) string {
	if contained || filepath.Base(path) == path || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(p.Dir, path)
}

func fillFiles(texts map[string]text, at place) (map[string][]byte, error) {
	files := map[string][]byte{}
	for name, t := range texts {
		content, err := t.fill(at)
		if err != nil {
			return nil, err
		}
		files[name] = []byte(content)
	}
	return files, nil
}
