package fromfile

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"text/template"

	"github.com/goccy/go-yaml"
	"github.com/goccy/go-yaml/ast"
	"github.com/goccy/go-yaml/token"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// A place is what templates are filled in from.
type place struct {
	cluster.Place
	Dir     string // of the file
	Options map[string]string
}

// Role is the node's.
func (p place) Role() string { return p.Roles[p.Node] }

// Joins reports whether the others serve already.
func (p place) Joins() bool { return p.Members != nil && !slices.Contains(p.Members, p.Node) }

// onlyMembers leaves out the nodes that may join later.
func (p *place) onlyMembers() {
	other := func(node cluster.Node) bool {
		return p.Members != nil && node != p.Node && !slices.Contains(p.Members, node)
	}
	p.Peers, p.Public = maps.Clone(p.Peers), maps.Clone(p.Public)
	maps.DeleteFunc(p.Peers, func(node cluster.Node, _ string) bool { return other(node) })
	maps.DeleteFunc(p.Public, func(node cluster.Node, _ map[string]string) bool { return other(node) })
}

// At returns the address at which all nodes reach a further port, by node.
func (p place) At(port string) (map[cluster.Node]string, error) {
	addresses := map[cluster.Node]string{}
	for node, ports := range p.Public {
		address, ok := ports[port]
		if !ok {
			return nil, fmt.Errorf("unknown port %q; add it to ports", port)
		}
		addresses[node] = address
	}
	return addresses, nil
}

// Others returns the addresses without this node's own.
func (p place) Others(addresses map[cluster.Node]string) map[cluster.Node]string {
	others := maps.Clone(addresses)
	delete(others, p.Node)
	return others
}

// fits returns nil, or why nodes cannot run in the world of that name.
func (f *file) fits(r role, world string) error {
	switch {
	case world == sim.World().Name():
	case worlds.Contained(world) && world != worldrules.Docker && !r.Go.isEmpty():
		return errors.New("go: a Go package cannot run in a pod; use --world sim, process, netns or docker, or replace go with image")
	case worlds.Contained(world) && r.Go.isEmpty() && r.Image.isEmpty() && f.project == nil:
		return errors.New("missing key \"image\", which is required to run nodes in containers; add it, or use --world process")
	case world != worldrules.Docker && f.project != nil:
		return errors.New("a target that uses a Compose file requires --world docker or sim")
	case world != "" && world != worldrules.Netns && world != worldrules.Docker && f.needsAddresses(r) != "":
		return fmt.Errorf("%s, which requires --world netns, docker or sim", f.needsAddresses(r))
	}
	return nil
}

// program is how the node at a place is run.
func (f *file) program(r role, at cluster.Place, options map[string]string) (program cluster.Program, err error) {
	if err := f.fits(r, at.World); err != nil {
		return program, err
	}
	if f.project != nil {
		return f.project.Node(at, options)
	}
	from := place{at, filepath.Dir(f.path), options}
	contained := worlds.Contained(at.World) || at.World == sim.World().Name() && f.simulatesImage(r)
	from.onlyMembers()
	fill := func(t text) string {
		said, wrong := t.fill(from)
		err = cmp.Or(err, wrong)
		return said
	}
	if command := xslices.Map(r.Program, fill); len(command) > 0 {
		program.Path, program.Args = from.executable(command[0], contained), command[1:]
	}
	if !r.Go.isEmpty() {
		if program, err = r.goNode(from); err != nil {
			return program, err
		}
	} else if len(r.Args) > 0 && err == nil {
		program.Args, err = fillArguments(r.Args, from)
	}
	for _, name := range slices.Sorted(maps.Keys(r.Environment)) {
		program.Env = append(program.Env, name+"="+fill(r.Environment[name]))
	}
	if err == nil {
		program.Files, err = fillFiles(r.Files, from)
	}
	if err == nil {
		program.Init, err = r.Init.fill(from, contained)
	}
	program.Container = cluster.Container{Image: fill(r.Image), Only: !r.runsOnHost() || contained && at.World == sim.World().Name()}
	return program, err
}

// dataDirs returns cluster.Program.DataDirs of the node at a place. An entry that is empty for
// this node is left out.
func (f *file) dataDirs(r role, at cluster.Place, options map[string]string) ([]string, error) {
	if r.Data == nil {
		return nil, nil
	}
	if len(r.Data) > cluster.MaxDataDirs {
		return nil, fmt.Errorf("data: too many directories: %d (the limit is %d)", len(r.Data), cluster.MaxDataDirs)
	}
	dirs := []string{}
	for _, entry := range r.Data {
		dir, err := entry.fill(place{at, filepath.Dir(f.path), options})
		switch {
		case err != nil:
			return nil, err
		case dir == "":
		case !path.IsAbs(dir) || path.Clean(dir) == "/":
			return nil, entry.wrong(fmt.Errorf("data: invalid directory %q (want an absolute path other than /, such as /var/lib/mysql)", dir))
		default:
			dirs = append(dirs, dir)
		}
	}
	return dirs, nil
}

// A text is a template over a place.
type text struct {
	template *template.Template
	budget   *budget
	source   string
	at       *token.Token
}

// UnmarshalYAML implements yaml.NodeUnmarshaler.
func (t *text) UnmarshalYAML(node ast.Node) error {
	return parse(node, func(source string) (err error) {
		*t, err = newText(source)
		t.at = node.GetToken()
		return err
	})
}

func newText(source string) (text, error) {
	spending := new(budget)
	parsed, err := template.New("text").Option("missingkey=error").Funcs(spending.functionsFor(source)).Parse(source)
	if err == nil {
		meter(parsed)
	}
	return text{template: parsed, budget: spending, source: source}, explainTemplate(err, nil)
}

// fixed is a text that stands in no file, and so needs no budget.
func fixed(source string) text {
	return text{template: template.Must(template.New("text").Funcs(functions).Parse(source))}
}

func (t text) isEmpty() bool { return t.template == nil }

// fill fills the text in; one that the file does not have is empty.
func (t text) fill(from any) (string, error) {
	if t.isEmpty() {
		return "", nil
	}
	filled, err := t.budget.execute(t.template, from)
	switch {
	case errors.Is(err, errTooManySteps), errors.Is(err, errTooManyBytes):
		return "", runenv.Runaway{Err: t.wrong(explainTemplate(err, from))}
	case err != nil:
		return "", t.wrong(explainTemplate(err, from))
	}
	return filled, nil
}

// wrong is the error of a text, which says where that stands.
func (t text) wrong(err error) error {
	if t.at == nil {
		return err
	}
	return &yaml.SyntaxError{Message: err.Error(), Token: t.at}
}
