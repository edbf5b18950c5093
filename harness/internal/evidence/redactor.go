package evidence

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/paths"
	"github.com/rashomon-io/rashomon/internal/base/secrets"
)

// A Redactor removes credentials from a run directory, which CI often uploads. Its methods may be called concurrently.
type Redactor struct {
	Secrets  *secrets.Set
	LogFiles []string // from the target

	mu    sync.Mutex
	given map[string][][]byte // the contents that nodes were given, by the path of their copy in the run directory
}

// AddProgram learns the secrets in a program's arguments, environment and files.
func (r *Redactor) AddProgram(program cluster.Program) {
	r.Secrets.LearnCommand(program.Args)
	r.Secrets.LearnCommand(program.Init.Args)
	r.Secrets.LearnEnvironment(program.Env)
	for _, files := range []map[string][]byte{program.Files, program.Init.Files} {
		for _, content := range files {
			r.Secrets.Learn(string(content))
		}
	}
}

// AddNode is AddProgram for a node, and also records the files that it is given.
func (r *Redactor) AddNode(place cluster.Place, program cluster.Program) {
	r.AddProgram(program)
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.given == nil {
		r.given = map[string][][]byte{}
	}
	for _, files := range []map[string][]byte{program.Files, program.Init.Files, program.Container.Files} {
		for name, content := range files {
			copied := path.Join(history.DataDir, place.Node, strings.TrimPrefix(name, place.Data+"/"))
			if !r.wasGiven(copied, content) {
				r.given[copied] = append(r.given[copied], content)
			}
		}
	}
}

func (r *Redactor) wasGiven(name string, content []byte) bool {
	return slices.ContainsFunc(r.given[name], func(given []byte) bool { return bytes.Equal(given, content) })
}

// Redact masks the secrets in the logs of a run directory, and removes the copies of files that the nodes were
// given and have not changed. Call it after the nodes have stopped and their logs have been searched.
func (r *Redactor) Redact(dir string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	masks := !r.Secrets.IsEmpty()
	if !masks && len(r.given) == 0 {
		return nil
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	var failures []error
	visit := func(name string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil || !entry.Type().IsRegular():
		case r.isUnchanged(root, name):
			err = root.Remove(name)
		case masks && r.isLog(name):
			err = r.mask(root, name)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			failures = append(failures, err)
		}
		return nil
	}
	for _, top := range []string{history.LogsDir, history.DataDir} {
		_ = fs.WalkDir(root.FS(), top, visit) // visit collects the errors.
	}
	return errors.Join(failures...)
}

func (r *Redactor) isUnchanged(root *os.Root, name string) bool {
	info, err := root.Stat(name)
	if err != nil || !slices.ContainsFunc(r.given[name], func(given []byte) bool { return int64(len(given)) == info.Size() }) {
		return false
	}
	content, err := root.ReadFile(name)
	return err == nil && r.wasGiven(name, content)
}

// isLog reports whether a file holds the output of a node or a client, as opposed to data or the harness's own records.
func (r *Redactor) isLog(name string) bool {
	top, rest, _ := strings.Cut(name, "/")
	_, within, ofNode := strings.Cut(rest, "/")
	if top == history.LogsDir {
		return ofNode || path.Ext(name) == ".log"
	}
	return paths.MatchAny(r.LogFiles, within)
}

func (r *Redactor) mask(root *os.Root, name string) error {
	file, err := root.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	return errors.Join(r.Secrets.MaskFile(file), file.Close())
}
