package scaffold

import (
	"cmp"
	"go/build"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/world/gobuild"
)

// serverFile is the name of the target file that is proposed for a Go main package.
const serverFile = "server.yaml"

// maxOthers is how many other main packages serverFile lists.
const maxOthers = 10

// A server is the main package that serverFile runs. Its paths are relative to that file.
type server struct {
	Name, Package string
	Others        []string
}

// proposeServer creates serverFile if the module around s.Dir has a main package.
func (s *scaffold) proposeServer() error {
	root, found := findUp(s.Dir, "go.mod")
	if !found {
		return nil
	}
	dirs := mainPackages(root)
	if len(dirs) == 0 {
		return nil
	}
	s.Server = server{Name: gobuild.Name(dirs[0]), Package: s.relative(dirs[0])}
	s.Server.Others = xslices.Map(dirs[1:min(len(dirs), 1+maxOthers)], s.relative)
	s.note("%s proposes a target for your main package %s, which can run unmodified in the deterministic simulation. "+
		"Edit its parts marked REPLACE, pass it to \"rashomon hunt\", and name it in the workflow in place of %s.", serverFile, s.Server.Name, TargetFile)
	return s.render(serverFile)
}

// walkPackages visits root and the directories below it that can have a project's packages, except
// those that it cannot read. It enters a directory if visit returns true.
func walkPackages(root string, visit func(dir string) bool) {
	_ = filepath.WalkDir(root, func(dir string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return nil
		}
		name := entry.Name()
		ignored := name[0] == '.' || name[0] == '_' || name == "testdata" || name == "vendor" || name == "node_modules"
		if ignored && dir != root || !visit(dir) {
			return filepath.SkipDir
		}
		return nil
	})
}

// mainPackages returns the directories of a module's main packages, likely servers first.
func mainPackages(root string) (dirs []string) {
	scores := map[string]int{}
	walkPackages(root, func(dir string) bool {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil && dir != root {
			return false
		}
		if pkg, err := build.ImportDir(dir, 0); err == nil && pkg.IsCommand() {
			dirs, scores[dir] = append(dirs, dir), serverScore(root, pkg)
		}
		return true
	})
	slices.SortStableFunc(dirs, func(a, b string) int { return cmp.Compare(scores[b], scores[a]) })
	return dirs
}

// serverScore is higher for a package that is more likely to be the module's server.
func serverScore(root string, pkg *build.Package) (score int) {
	if pkg.Dir == root || filepath.Dir(pkg.Dir) == filepath.Join(root, "cmd") {
		score += 2
	}
	if name := filepath.Base(pkg.Dir); name == gobuild.Name(root) || strings.Contains(name, "server") {
		score += 2
	}
	if slices.Contains(pkg.Imports, "net") || slices.Contains(pkg.Imports, "net/http") {
		score++
	}
	return score
}
