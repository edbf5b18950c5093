package docker

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"os"
	"path"
	"path/filepath"
	"sync"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/build/gobuild"
)

// packageDir is where a container has the binary of its Go package.
const packageDir = "/package"

// A packageFiles holds the binaries of the nodes' Go packages, by path.
type packageFiles struct {
	mu       sync.Mutex
	contents map[string][]byte
}

// containPackages builds the nodes' Go packages, and from then on runs each in the image of the agent, which is otherwise
// empty.
func (c *containers) containPackages(ctx context.Context) error {
	given, files := c.spec, &packageFiles{contents: map[string][]byte{}}
	contain := func(ctx context.Context, program cluster.Program) (cluster.Program, error) {
		if program.Package == "" {
			return program, nil
		}
		executable, err := gobuild.ForContainer(ctx, program, c.engine.arch, c.spec.Progress)
		if err != nil {
			return program, err
		}
		return files.contain(program, executable, c.image)
	}
	for _, name := range c.spec.Nodes {
		program, err := given.ProgramAt(c.nodes[name].provisionalPlace(c.port()))
		if err == nil {
			_, err = contain(ctx, program)
		}
		if _, unbuilt := errors.AsType[*gobuild.Error](err); unbuilt { // Later steps report other errors at the real place.
			return err
		}
	}
	c.spec.Program = func(place cluster.Place) cluster.Program {
		program, err := contain(context.WithoutCancel(ctx), given.Program(place))
		if err != nil {
			panic(err) // Spec.ProgramAt returns it.
		}
		return program
	}
	return nil
}

// contain returns the program that runs a package's executable in the image.
func (p *packageFiles) contain(program cluster.Program, executable, image string) (_ cluster.Program, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.contents[executable] == nil {
		if p.contents[executable], err = os.ReadFile(executable); err != nil {
			return program, err
		}
	}
	program.Package, program.BuildFlags, program.Path = "", nil, path.Join(packageDir, filepath.Base(executable))
	files := map[string][]byte{program.Path: p.contents[executable], "/tmp/": nil}
	maps.Copy(files, program.Container.Files)
	program.Container.Image, program.Container.Files = image, files
	program.Container.Settings.WorkDir = cmp.Or(program.Container.Settings.WorkDir, data)
	return program, nil
}
