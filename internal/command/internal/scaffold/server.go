package scaffold

import (
	"io/fs"
	"path/filepath"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/build/gobuild"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
)

// serverFile is the name of the target file that is proposed for a Go main package.
const serverFile = "server.yaml"

// serverTest replaces serverFile in a Go test.
const serverTest = "server_test.go"

// maxOthers is how many other main packages serverFile lists.
const maxOthers = 10

// A server is the main package that serverFile runs. Its paths are relative to that file.
type server struct {
	Name, Package string
	Others        []string
	// NeedsDocker means that on this platform, the package runs in Docker once it has extra ports.
	NeedsDocker bool
}

// proposeServer creates serverFile or serverTest if the module around s.Dir seems to have a server.
func (s *scaffold) proposeServer() error {
	root, found := findUp(s.Dir, "go.mod")
	if !found {
		return nil
	}
	dirs := serverPackages(root)
	if len(dirs) == 0 {
		return nil
	}
	s.Server = server{Name: gobuild.Name(dirs[0]), Package: s.relative(dirs[0])}
	s.Server.Others = xslices.Map(dirs[1:min(len(dirs), 1+maxOthers)], s.relative)
	if s.Go {
		world, _, _ := worldrules.Host.Choose(worldrules.Target{Package: true, Ports: true, Containable: true}, "") // It asks for no world.
		s.Server.NeedsDocker = world == worldrules.Docker
		s.note("%s tests your main package %q, and is skipped until you edit its parts marked REPLACE.", serverTest, s.Server.Package)
		return s.render(serverTest)
	}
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
