package scaffold

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"go/version"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/paths"
)

// A module is a module as "go list -json" describes it.
type module struct {
	Path, Version, Dir string
	Replace            *module
}

// source returns where the module's code comes from: "path@version" or an absolute directory.
func (m module) source() string {
	if m.Replace != nil {
		m = *m.Replace
	}
	if m.Version == "" {
		return realPath(m.Dir)
	}
	return m.Path + "@" + m.Version
}

// A production is the user's module, as it builds without Rashomon.
type production struct {
	Path     string // module path
	Package  string // one of its packages, or empty if it has none
	Relative string // its directory, relative to the test module

	dir       string
	goVersion string
	modules   map[string]module // the modules that provide its packages and their imports, by path
	replace   map[string]string // its replace directives: sources by "path" or "path@version"
	exclude   []string          // its exclude directives, as "path@version"
}

// readProduction describes the module in dir without changing its go.mod or go.sum.
func readProduction(ctx context.Context, dir string) (*production, error) {
	p := &production{dir: dir, modules: map[string]module{}, replace: map[string]string{}}
	tool := goTool{dir: dir}
	// There are several main modules in a workspace.
	mains, err := goJSON[module](ctx, tool, "list", "-mod=readonly", "-m", "-json")
	if err != nil {
		return nil, err
	}
	for _, m := range mains {
		if err := p.readDirectives(ctx, "mod", filepath.Join(m.Dir, "go.mod")); err != nil {
			return nil, err
		}
		if m.source() == dir {
			p.Path = m.Path
		}
	}
	work, err := tool.run(ctx, "env", "GOWORK")
	if err != nil {
		return nil, err
	}
	if work := strings.TrimSpace(string(work)); work != "" && work != "off" {
		if err := p.readDirectives(ctx, "work", work); err != nil {
			return nil, err
		}
	}
	if p.Path == "" {
		return nil, fmt.Errorf("the workspace does not use the module in %s; add it with \"go work use\", or set GOWORK=off", dir)
	}
	for _, m := range mains {
		p.replace[m.Path] = m.source()
	}
	return p, p.readPackages(ctx)
}

// readDirectives adds the go, replace and exclude directives of a go.mod or go.work file.
func (p *production) readDirectives(ctx context.Context, kind, path string) error {
	files, err := goJSON[struct {
		Go      string
		Replace []struct{ Old, New module }
		Exclude []module
	}](ctx, goTool{dir: p.dir}, kind, "edit", "-json", path)
	for _, file := range files {
		if version.Compare("go"+file.Go, "go"+p.goVersion) > 0 {
			p.goVersion = file.Go
		}
		for _, r := range file.Replace {
			r.New.Dir = paths.Resolve(filepath.Dir(path), r.New.Path)
			p.replace[strings.TrimSuffix(r.Old.Path+"@"+r.Old.Version, "@")] = r.New.source()
		}
		for _, m := range file.Exclude {
			p.exclude = append(p.exclude, m.source())
		}
	}
	return err
}

type goPackage struct {
	ImportPath string
	DepOnly    bool
	Module     *module
	Error      *struct{ Err string }
}

func (p *production) readPackages(ctx context.Context) error {
	packages, err := goJSON[goPackage](ctx, goTool{dir: p.dir}, "list", "-mod=readonly", "-e", "-deps", "-json=ImportPath,DepOnly,Module,Error", "./...")
	for _, pkg := range packages {
		// The module's own packages may lack generated files. A missing dependency would go unpinned.
		own := strings.HasPrefix(pkg.ImportPath+"/", p.Path+"/")
		if pkg.Error != nil && pkg.DepOnly && pkg.Module == nil && !own {
			return fmt.Errorf("cannot determine the dependencies of %s: %s", p.Path, pkg.Error.Err)
		}
		if pkg.Module == nil {
			continue
		}
		p.modules[pkg.Module.Path] = *pkg.Module
		if !pkg.DepOnly && pkg.Module.Path == p.Path && (p.Package == "" || len(pkg.ImportPath) < len(p.Package)) {
			p.Package = pkg.ImportPath
		}
	}
	return err
}

// A goTool runs the go command in a directory.
type goTool struct {
	dir string
	env []string // added to the environment
}

func (g goTool) run(ctx context.Context, args ...string) ([]byte, error) {
	var stderr bytes.Buffer
	command := exec.CommandContext(ctx, "go", args...)
	command.Dir, command.Stderr = g.dir, &stderr
	command.Env = append(command.Environ(), g.env...)
	command.Cancel = func() error { return command.Process.Signal(os.Interrupt) }
	out, err := command.Output()
	if err != nil {
		var message strings.Builder
		for line := range strings.Lines(stderr.String()) {
			if !strings.HasPrefix(line, "go: downloading ") {
				message.WriteString(line)
			}
		}
		return nil, fmt.Errorf("go %s in %s: %w: %s", args[0], g.dir, err, strings.TrimSpace(message.String()))
	}
	return out, nil
}

// goJSON runs a go command that prints a sequence of JSON values.
func goJSON[T any](ctx context.Context, g goTool, args ...string) (values []T, err error) {
	out, err := g.run(ctx, args...)
	if err != nil {
		return nil, err
	}
	for decoder := json.NewDecoder(bytes.NewReader(out)); ; {
		var value T
		if err := decoder.Decode(&value); err == io.EOF {
			return values, nil
		} else if err != nil {
			return nil, fmt.Errorf("go %s: %w", args[0], err)
		}
		values = append(values, value)
	}
}
