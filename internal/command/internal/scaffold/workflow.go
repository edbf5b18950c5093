package scaffold

import (
	"context"
	"go/version"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/lazy"
)

var unsafeInName = lazy.Regexp(`[^A-Za-z0-9_-]+`)

// A workflow has what the workflow's template needs. Its paths are relative to the repository root,
// with forward slashes.
type workflow struct {
	Name   string // of the file, without its extension
	Path   string // of the test's directory
	Output string // of the reports' directory
	// GoFile is the file that selects the Go version. If it is empty, GoVersion does.
	GoFile, GoVersion string
}

// writeWorkflow creates the workflow. It must run after the test module is written.
func (s *scaffold) writeWorkflow(ctx context.Context) error {
	root, found := findUp(s.Dir, ".git")
	if !found {
		root = filepath.Dir(s.Dir)
		if cwd, err := os.Getwd(); err == nil && strings.HasPrefix(s.Dir+"/", realPath(cwd)+"/") {
			root = realPath(cwd)
		}
		s.note("There is no Git repository here. GitHub runs the workflow only if %s is the root of one.", root)
	}
	path, err := filepath.Rel(root, s.Dir)
	if err != nil {
		return err
	}
	w := &s.Workflow
	w.Path = filepath.ToSlash(path)
	w.Name = strings.Trim("rashomon-"+unsafeInName().ReplaceAllString(w.Path, "-"), "-")
	w.Output = w.Path + "/runs"
	if s.Go {
		w.Output = w.Path + "/_artifacts"
	}
	w.GoFile, w.GoVersion = s.goFile(ctx, root), strings.TrimPrefix(version.Lang("go"+minimumGo), "go")
	return s.renderTo(filepath.Join(root, ".github", "workflows", w.Name+".yml"), "workflow.yml")
}

// goFile returns the file of the repository that requires the newest Go, or "" if none requires as
// much as Rashomon. It considers the module around the test, or all modules if there is none.
func (s *scaffold) goFile(ctx context.Context, root string) (file string) {
	within := func(name string) (string, bool) {
		dir, found := findUp(filepath.Dir(s.Dir), name)
		return filepath.Join(dir, name), found && strings.HasPrefix(dir+"/", root+"/")
	}
	var files []string
	if path, found := within("go.mod"); found {
		files = append(files, path)
	} else {
		walkPackages(root, func(dir string) bool {
			if dir != s.Dir {
				files = append(files, filepath.Join(dir, "go.mod"))
			}
			return true
		})
	}
	// Many projects keep their go.work out of the repository.
	if path, found := within("go.work"); found && exec.CommandContext(ctx, "git", "-C", root, "ls-files", "--error-unmatch", path).Run() == nil {
		files = append(files, path)
	}
	own, newest := filepath.Join(s.Dir, "go.mod"), "go"+minimumGo
	for _, path := range append(files, own) {
		if order := version.Compare(requiredGo(path), newest); order > 0 || order == 0 && file == "" && path != own {
			file, newest = filepath.ToSlash(strings.TrimPrefix(path, root+string(filepath.Separator))), requiredGo(path)
		}
	}
	return file
}

var goDirective = lazy.Regexp(`(?m)^[ \t]*(?:go[ \t]+|toolchain[ \t]+go)(1\.\w+(?:\.\d+)?)`)

// requiredGo returns the version that actions/setup-go installs for a go.mod or go.work file, or ""
// if the file names none or cannot be read.
func requiredGo(path string) (newest string) {
	content, _ := os.ReadFile(path)
	for _, match := range goDirective().FindAllSubmatch(content, -1) {
		named := "go" + string(match[1])
		if named == version.Lang(named) {
			named += ".999" // the latest patch release
		}
		if version.Compare(named, newest) > 0 {
			newest = named
		}
	}
	return newest
}
