package fromfile

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os/exec"
	"slices"
	"strings"
	tree "text/template/parse"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/process"
	"github.com/rashomon-io/rashomon/harness/cluster/sim"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/describe/description"
	"github.com/rashomon-io/rashomon/internal/node/worldrules"
)

// addressFields are the fields of a place that need a world in which each node has its own address.
var addressFields = []string{"IP", "IPs", "Host", "Hosts"}

// IP is the node's own address.
func (p place) IP() (string, error) {
	ips, err := p.IPs()
	return ips[p.Node], err
}

// IPs maps each node to its address.
func (p place) IPs() (map[cluster.Node]string, error) {
	ips := map[cluster.Node]string{}
	for node, address := range p.Peers {
		ips[node], _, _ = net.SplitHostPort(address)
		if ips[node] == node && strings.HasPrefix(p.Listen, "0.0.0.0:") {
			return nil, errors.New(".IP and .IPs cannot be combined with host-names; use .Host and .Hosts, and listen on .Listen")
		}
	}
	return ips, nil
}

// Host is the node's host name.
func (p place) Host() string { return p.Node }

// Hosts maps each node to its host name.
func (p place) Hosts() map[cluster.Node]string {
	hosts := map[cluster.Node]string{}
	for node := range p.Peers {
		hosts[node] = node
	}
	return hosts
}

// describeWorlds translates what the file says about where its nodes run. The process and docker worlds are not among
// the defaults, so that the command can set those up, and a trial's faults can replace them.
func (f *file) describeWorlds() description.Worlds {
	return description.Worlds{
		Named: f.namedWorld(), NamedReason: "the target file names it",
		Docker: dockerWorld(), DockerReason: f.dockerReason(),
		Defaults:         []cluster.World{sim.World(), netnsWorld()},
		Obstacle:         f.commandObstacle(),
		SimulationReason: f.simulationReason(),
	}
}

// namedWorld returns the world that the file names, or nil.
func (f *file) namedWorld() cluster.World {
	known := []cluster.World{sim.World(), process.World(), netnsWorld(), dockerWorld()}
	return xslices.Find(known, func(world cluster.World) bool { return world.Name() == f.Trial.World })
}

// dockerReason returns what requires the file's images, or "".
func (f *file) dockerReason() string {
	if f.driversUseImages() && f.Compose == "" {
		return "the drivers run in containers"
	}
	if missing := f.firstOfRoles(f.onlyInImage); missing != "" {
		return "the target file has an image, and " + missing + " is not on this machine"
	}
	return ""
}

func (f *file) driversUseImages() bool {
	return f.Drivers != nil && (f.Drivers.Antithesis || f.Drivers.Image != "")
}

// onlyInImage returns the program's executable if the file has an image and this machine lacks the
// executable. A path in .Dir or .Data cannot be the image's.
func (f *file) onlyInImage(r role) string {
	if r.Image.isEmpty() || len(r.Program) == 0 || r.Program[0].isEmpty() ||
		slices.ContainsFunc(fieldsIn(r.Program[0].template.Root), func(field string) bool { return field == "Dir" || field == "Data" }) {
		return ""
	}
	program, err := f.exampleProgram(r)
	if err != nil || program.Container.Image == "" {
		return ""
	}
	if _, err := exec.LookPath(program.Path); errors.Is(err, exec.ErrNotFound) || errors.Is(err, fs.ErrNotExist) {
		return program.Path
	}
	return ""
}

// exampleProgram returns the program of a node, without a cluster.
func (f *file) exampleProgram(r role) (cluster.Program, error) {
	return f.program(r, f.exampleOf(r.Name), f.chosen)
}

func (f *file) validateWorld() error {
	if f.Trial.World != "" && f.namedWorld() == nil {
		return fmt.Errorf("trial: world: invalid value %q (want sim, process, netns or docker)", f.Trial.World)
	}
	return f.eachRole(f.validatePlace)
}

// validatePlace checks the port, and that the nodes can run in the world that the file names.
func (f *file) validatePlace(r role) error {
	if r.Port != nil && f.Compose != "" {
		return errors.New("port: cannot be combined with compose; write each entry of nodes as SERVICE:PORT")
	}
	if f.Trial.World == "" {
		return nil
	}
	if f.Trial.World != worldrules.Docker && f.Trial.World != worldrules.Sim && !r.runsOnHost() {
		return errors.New("trial: world: a target without program runs only in docker or sim")
	}
	if f.Compose != "" {
		return nil
	}
	if err := f.fits(r, f.Trial.World); err != nil {
		return fmt.Errorf("trial: world: %w", err)
	}
	return nil
}

// needsAddresses returns what in the file requires an IP address for each node, or "".
func (f *file) needsAddresses(r role) string {
	if f.HostNames {
		return "the target file sets host-names"
	}
	if r.Port != nil {
		return fmt.Sprintf("the target file gives every node the port %d", *r.Port)
	}
	var used []string
	for _, t := range slices.Concat(r.Program, r.Args, r.Data, r.Init.texts(), slices.Collect(maps.Values(r.Environment)), slices.Collect(maps.Values(r.Files))) {
		if !t.isEmpty() {
			for _, defined := range t.template.Templates() {
				used = append(used, fieldsIn(defined.Root)...)
			}
		}
	}
	for _, field := range addressFields {
		if slices.Contains(used, field) {
			return "the target file uses ." + field
		}
	}
	return ""
}

// fieldsIn returns the first name of every field chain in a template, such as Ports for .Ports.db.
func fieldsIn(node tree.Node) (names []string) {
	switch n := node.(type) {
	case *tree.FieldNode:
		return n.Ident[:1]
	case *tree.VariableNode:
		return n.Ident[1:min(2, len(n.Ident))]
	case *tree.ChainNode:
		return fieldsIn(n.Node)
	case *tree.TemplateNode:
		return fieldsIn(n.Pipe)
	}
	return xslices.FlatMap(childrenOf(node), fieldsIn)
}

// childrenOf returns the parts of a template's list, pipeline, command, action or branch.
func childrenOf(node tree.Node) []tree.Node {
	switch n := node.(type) {
	case *tree.ListNode:
		return valueOf(n).Nodes
	case *tree.PipeNode:
		return xslices.Map(valueOf(n).Cmds, func(command *tree.CommandNode) tree.Node { return command })
	case *tree.CommandNode:
		return n.Args
	case *tree.ActionNode:
		return []tree.Node{n.Pipe}
	case *tree.IfNode:
		return []tree.Node{n.Pipe, n.List, n.ElseList}
	case *tree.RangeNode:
		return []tree.Node{n.Pipe, n.List, n.ElseList}
	case *tree.WithNode:
		return []tree.Node{n.Pipe, n.List, n.ElseList}
	}
	return nil
}
