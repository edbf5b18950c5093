package fromfile

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/docker/go-units"
	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/build/gobuild"
)

// A goPackage is the main package of a client program or a step. The zero value means none.
type goPackage struct {
	program cluster.Program // without arguments
	name    string          // in logs and errors
}

func newGoPackage(dir, pkg string, flags []string) goPackage {
	if pkg == "" {
		return goPackage{}
	}
	program := programIn(dir, pkg, flags)
	return goPackage{program, gobuild.Name(program.Package)}
}

// programIn returns a program whose package is resolved in the target file's directory.
func programIn(dir, pkg string, flags []string) cluster.Program {
	if gobuild.IsDirectory(pkg) && !filepath.IsAbs(pkg) {
		pkg = filepath.Join(dir, pkg)
	}
	return cluster.Program{Package: pkg, BuildFlags: slices.Concat([]string{"-C", dir}, flags)}
}

// with returns the program of a command. If there is a package, it replaces the first word.
func (g goPackage) with(command []string) cluster.Program {
	program := g.program
	program.Args = command[1:]
	if program.Package == "" {
		program.Path = command[0]
	}
	return program
}

// resolve returns the command to run as a real process. If there is a package, its executable
// replaces the first word.
func (g goPackage) resolve(ctx context.Context, command []string) ([]string, error) {
	if g.program.Package == "" {
		return command, nil
	}
	path, err := gobuild.Executable(ctx, g.program, false, nil)
	return slices.Concat([]string{path}, command[1:]), err
}

// A goClient is a client program that is a Go package.
type goClient struct {
	Go         string   `json:"go" jsonschema:"Go main package of the client program: a directory, an import path, or PATH@VERSION"`
	Args       []word   `json:"args,omitempty" jsonschema:"arguments of the client program; an entry whose template expands to nothing is dropped"`
	BuildFlags []string `json:"build-flags,omitempty" jsonschema:"flags of go build for the client program"`
}

// isGoClient reports whether the value of client is a map with the key go, which is not an operation.
func isGoClient(node ast.Node) bool {
	var keys map[string]any
	if yaml.NodeToValue(node, &keys) != nil {
		return false
	}
	_, found := keys["go"]
	return found
}

func (c *clients) unmarshalGo(node ast.Node) error {
	c.source = new(goClient)
	if err := yaml.NodeToValue(node, c.source, yaml.Strict()); err != nil {
		return err
	}
	c.program = []string{c.source.Go}
	for _, arg := range c.source.Args {
		c.program = append(c.program, string(arg))
	}
	c.source.Args = nil // They may use .Settings, so clientCommand expands them.
	return nil
}

// runsOnHost reports whether the file says how to run a node without a container.
func (r role) runsOnHost() bool { return len(r.Program) > 0 || !r.Go.isEmpty() }

// validateGo checks the keys that describe the nodes' Go package.
func (f *file) validateGo(r role) error {
	switch {
	case r.Go.isEmpty() && len(r.Args) > 0 && (len(r.Program) > 0 || f.Compose != ""):
		return errors.New("args: applies only to go, or to image without program; list the arguments of a command in program, or in the Compose file")
	case r.Go.isEmpty() && len(r.BuildFlags) > 0:
		return errors.New("build-flags: applies only to go")
	case !r.Go.isEmpty() && (len(r.Program) > 0 || !r.Image.isEmpty() || f.Compose != ""):
		return errors.New("go: cannot be combined with program, image or compose; keep only one way to start a node")
	case !r.Go.isEmpty() && r.Go.source == "":
		return errors.New("go: " + wantPackage)
	}
	return nil
}

// validateClientPackage sets f.clientPackage.
func (f *file) validateClientPackage() error {
	switch {
	case f.Client.source == nil:
		return nil
	case f.Client.source.Go == "":
		return errors.New("client: go: " + wantPackage)
	}
	f.clientPackage = newGoPackage(filepath.Dir(f.path), f.Client.source.Go, f.Client.source.BuildFlags)
	return nil
}

const wantPackage = "want a main package: a directory such as ./cmd/store, an import path, or PATH@VERSION"

// goNode returns the package, build flags and arguments of the node at a place.
func (r role) goNode(at place) (program cluster.Program, err error) {
	pkg, err := r.Go.fill(at)
	if err != nil {
		return program, err
	}
	if pkg == "" && at.World != "" { // The example place has no world.
		return program, r.Go.wrong(errors.New("go: the template expands to nothing for " + at.Node + "; " + wantPackage))
	}
	flags, err := fillArguments(r.BuildFlags, at)
	if err != nil {
		return program, err
	}
	program = programIn(at.Dir, pkg, flags)
	program.Args, err = fillArguments(r.Args, at)
	return program, err
}

// validateLimits parses the sizes of a simulated node's machine.
func (f *file) validateLimits() (err error) {
	parse := func(key string, size word) (bytes int64) {
		bytes, invalid := units.RAMInBytes(cmp.Or(string(size), "0"))
		switch {
		case size == "":
		case invalid != nil || bytes < 16<<20 || bytes > 1<<40:
			err = fmt.Errorf("%s: invalid size %q (want 16MiB to 1TiB, such as 4GiB)", key, size)
		}
		return bytes
	}
	f.memory, f.disk = parse("simulated-memory", f.SimulatedMemory), parse("simulated-disk", f.SimulatedDisk)
	return err
}

// fillArguments is like fill, but drops templates that expand to nothing. A literal "" stays.
func fillArguments(texts []text, from any) (arguments []string, err error) {
	for _, t := range texts {
		argument, err := t.fill(from)
		if err != nil {
			return nil, err
		}
		if argument != "" || t.source == "" {
			arguments = append(arguments, argument)
		}
	}
	return arguments, nil
}

// isCommand reports whether the step starts a process.
func (s *step) isCommand() bool { return len(s.Run) > 0 || s.Go != "" }

// command returns the words of a run step, or the name and arguments of a go step.
func (s *step) command(q question) ([]string, error) {
	if s.Go == "" {
		return fill(s.Run, q)
	}
	arguments, err := fillArguments(s.Args, q)
	return append([]string{s.source.name}, arguments...), err
}

// install returns harness.Target.Install, which builds the packages of the client program and the
// steps. It is nil if there are none.
func (f *file) install() func(ctx context.Context, world string, progress func(string)) error {
	programs := []cluster.Program{f.clientPackage.program}
	for _, s := range f.steps {
		programs = append(programs, s.source.program)
	}
	if !slices.ContainsFunc(programs, func(p cluster.Program) bool { return p.Package != "" }) {
		return nil
	}
	return func(ctx context.Context, world string, progress func(string)) error {
		return gobuild.All(ctx, programs, world == sim.World().Name(), progress)
	}
}
