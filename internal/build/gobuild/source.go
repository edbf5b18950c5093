package gobuild

import (
	"errors"
	"fmt"
	gobuild "go/build"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/paths"
	"github.com/rashomon-io/rashomon/internal/base/project"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
)

// A source says where a package is found.
type source struct {
	dir string // where the go command runs; empty if pkg has a version
	pkg string // ".", an import path, or path@version
}

// IsDirectory reports whether pkg names a directory rather than an import path.
func IsDirectory(pkg string) bool { return gobuild.IsLocalImport(pkg) || filepath.IsAbs(pkg) }

// locate returns the source of program.Package, and the build flags without -C.
func locate(program cluster.Program) (s source, flags []string, err error) {
	dir, flags, err := splitDirectory(program.BuildFlags)
	if err != nil {
		return s, nil, err
	}
	switch pkg := program.Package; {
	case pkg == "" || strings.HasPrefix(pkg, "-") || strings.HasSuffix(pkg, "...") || strings.HasSuffix(pkg, "@"):
		return s, nil, errors.New("expected one package: a directory, an import path, or path@version")
	case IsDirectory(pkg):
		s = source{paths.Resolve(dir, pkg), "."}
	case strings.Contains(pkg, "@"):
		return source{"", pkg}, flags, nil
	default:
		s = source{dir, pkg}
	}
	s.dir, err = filepath.Abs(paths.Resolve(rebuild.StartedIn, s.dir))
	return s, flags, err
}

// check returns an error if the go command cannot run in s.dir.
func (s source) check() error {
	info, err := os.Stat(s.dir)
	switch {
	case errors.Is(err, os.ErrNotExist):
		return fmt.Errorf("directory %s does not exist", s.dir)
	case err == nil && !info.IsDir():
		return fmt.Errorf("%s is a file; name the directory of the main package", s.dir)
	}
	return err
}

// explain adds advice to a build error if a directory was mistaken for an import path.
func (s source) explain(err error) error {
	if s.dir == "" || s.pkg == "." {
		return err
	}
	if info, statErr := os.Stat(filepath.Join(s.dir, s.pkg)); statErr == nil && info.IsDir() {
		return fmt.Errorf("%w\n\tto build the directory, write ./%s", err, s.pkg)
	}
	return err
}

func (s source) name() string {
	if s.pkg == "." {
		return Name(s.dir)
	}
	return Name(s.pkg)
}

var majorVersion = regexp.MustCompile(`^v([2-9]|[1-9][0-9]+)$`)

// Name returns the name that go install gives the package's binary: the last element of its import
// path that is not a major version. For a directory, Name reads the enclosing go.mod.
func Name(pkg string) string {
	if IsDirectory(pkg) {
		pkg = importPath(paths.Resolve(rebuild.StartedIn, pkg))
	} else {
		pkg, _, _ = strings.Cut(pkg, "@")
	}
	if parent := path.Dir(pkg); majorVersion.MatchString(path.Base(pkg)) && parent != "." {
		pkg = parent
	}
	return path.Base(pkg)
}

// importPath returns the import path of a directory, or its path if it is in no module.
func importPath(dir string) string {
	if absolute, err := filepath.Abs(dir); err == nil {
		dir = absolute
	}
	for root := dir; root != filepath.Dir(root); root = filepath.Dir(root) {
		if module := project.ModuleIn(root); module != "" {
			return module + dir[len(root):]
		}
	}
	return dir
}
