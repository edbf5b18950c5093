package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"go/importer"
	"go/token"
	"go/types"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
)

// A module is the compiled form of the module under test.
type module struct {
	dir, path string
	public    []*types.Package // packages that other modules can import
	importer  types.Importer   // imports the module's packages and their dependencies
}

// load compiles the module in dir, or finds it in the build cache.
func load(dir string) (*module, error) {
	out, err := goList(dir, "-export", "-deps", "-json=ImportPath,Name,Export,DepOnly,Module", "./...")
	if err != nil {
		return nil, err
	}
	m := &module{dir: dir}
	exports := map[string]string{}
	var public []string
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var p struct {
			ImportPath, Name, Export string
			DepOnly                  bool
			Module                   struct{ Path string }
		}
		if err := decoder.Decode(&p); err != nil {
			return nil, err
		}
		exports[p.ImportPath] = p.Export
		if !p.DepOnly && p.Export != "" && p.Name != "main" && !slices.Contains(strings.Split(p.ImportPath, "/"), "internal") {
			m.path = p.Module.Path
			public = append(public, p.ImportPath)
		}
	}
	m.importer = importer.ForCompiler(token.NewFileSet(), "gc", func(path string) (io.ReadCloser, error) {
		if file := exports[path]; file != "" {
			return os.Open(file)
		}
		// Examples import packages that the module does not.
		file, err := goList(dir, "-export", "-f={{.Export}}", path)
		if err != nil {
			return nil, err
		}
		return os.Open(strings.TrimSpace(string(file)))
	})
	slices.Sort(public)
	for _, path := range public {
		p, err := m.importer.Import(path)
		if err != nil {
			return nil, err
		}
		m.public = append(m.public, p)
	}
	return m, nil
}

// contains reports whether an import path belongs to the module.
func (m *module) contains(path string) bool {
	return path == m.path || strings.HasPrefix(path, m.path+"/")
}

func goList(dir string, args ...string) ([]byte, error) {
	var stderr bytes.Buffer
	command := exec.Command("go", append([]string{"list"}, args...)...)
	command.Dir, command.Stderr = dir, &stderr
	out, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w: %s", err, bytes.TrimSpace(stderr.Bytes()))
	}
	return out, nil
}
