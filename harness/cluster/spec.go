package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/runpolicy"
)

// MaxPorts bounds Spec.Ports.
const MaxPorts = 8

// A Spec is what a world needs to build a cluster.
type Spec struct {
	Nodes []Node
	// Roles are words for what each node is, such as "router"; nil if all are alike.
	Roles map[Node]string
	// Dependencies are the roles that are not under test.
	Dependencies []string
	// Ports names the ports that each node needs besides its main one; at most
	// MaxPorts.
	Ports []string
	// Services are for programs that cannot be told a Place.
	Services Services
	// Program returns how to run the node that lives at a place. It is asked
	// at each start; if what it says is not the same as before, a container is
	// made anew, and keeps its Place.Data alone.
	Program func(Place) Program
	// Faults are those that the trial may inject. A world prepares for these
	// and grants no capability beyond them.
	Faults []Fault
	// Logs is a directory that receives <node>/stdout.log and
	// <node>/stderr.log, appended to over restarts, and the same of companions. It must exist.
	// A trial shortens logs that become too long, while they are appended to.
	Logs string
	// Exited is called at once, in a goroutine of its own, when a node ends by
	// itself: with the node, and how it ended, such as "exit status 2" or "signal:
	// segmentation fault", in a container also "signal: killed, out of memory". All
	// that the node has said is in its logs by then. It is called once an end, not for
	// Kill, Stop and Close. Start, of the same node, and Close wait until it has returned.
	// Nil if nobody wants to know.
	Exited func(node Node, status string)
	// Lost, if not nil, reports a failure that the run cannot go on from: a companion has failed, a node that others
	// wait for is not healthy in time, the command of a Program.Init has failed, or it is unknown whether a node runs.
	// It gets the name and a text such as "has ended: exit status 1". The logs are complete by then, and whatever
	// waits for that node does not start. It may be called several times, but never after Close has returned.
	Lost func(name, how string)
	// Stormed is called at most once, by a simulation, when two nodes exchange packets so fast and for
	// so long that the trial would not finish. No packet between nodes arrives afterwards. It must
	// not block, and may be nil.
	Stormed func(nodes []Node, description string)
	// Progress is told what Build does that takes long, in a line, and again
	// every few seconds; nil if nobody wants to know. Calls do not overlap.
	Progress func(step string)
	// SyncTime is the typical duration of an fsync on a simulated disk; 0 means none.
	SyncTime time.Duration
}

// ProgramAt returns what Program says. That it panics is an error, and so are
// files that no world can write.
func (s Spec) ProgramAt(place Place) (program Program, err error) {
	defer func() {
		if problem := recover(); problem != nil {
			err = fmt.Errorf("the target's Program panicked: %v", problem)
		}
	}()
	if s.Services.HostNames && (place.World == "process" || place.World == "kubernetes") {
		return Program{}, fmt.Errorf("the target uses host names, which nodes do not have in the %s world; use the netns, docker or sim world", place.World)
	}
	program = s.Program(s.Services.Apply(place))
	if err := cmp.Or(program.checkPackage(place.World), program.checkInit(), runpolicy.Validate(program.Restart, program.StopSignal, program.StopGracePeriod)); err != nil {
		return Program{}, err
	}
	for _, name := range slices.Concat(slices.Collect(maps.Keys(program.Files)), slices.Collect(maps.Keys(program.Init.Files))) {
		if within := strings.TrimPrefix(name, "/"); !fs.ValidPath(within) || within == "." {
			return Program{}, fmt.Errorf("invalid file name %q: want a path relative to the data directory, such as conf/store.conf, or an absolute path, such as /etc/store.conf", name)
		}
	}
	if len(program.DataDirs) > MaxDataDirs {
		return Program{}, fmt.Errorf("too many data directories: %d (want at most %d)", len(program.DataDirs), MaxDataDirs)
	}
	for _, dir := range program.DataDirs {
		if place.Data != "" && (!path.IsAbs(dir) || path.Clean(dir) == "/") {
			return Program{}, fmt.Errorf("data directory %q: want an absolute path other than /, such as /var/lib/mysql", dir)
		}
	}
	return program, nil
}

// checkPackage returns an error if Package or BuildFlags cannot take effect in the world.
func (p Program) checkPackage(world string) error {
	switch {
	case p.Package == "" && len(p.BuildFlags) > 0:
		return errors.New("the program has BuildFlags but no Package to build")
	case p.Package != "" && p.Path != "":
		return fmt.Errorf("the program has both a Package (%s) and a Path (%s); set only one", p.Package, p.Path)
	case p.Package != "" && world == "kubernetes":
		return fmt.Errorf("the %s world cannot run the Go package %s; use another world, or an image that contains the program", world, p.Package)
	}
	return nil
}

// MaxNodes bounds a cluster: n nodes are n·(n-1) links.
const MaxNodes = 64

// nodeName is a name that also names a host, a container and a directory.
var nodeName = regexp.MustCompile(`^[a-z]([a-z0-9-]{0,30}[a-z0-9])?$`)

// Validate returns what no world can build, in a line.
func (s Spec) Validate() error {
	if len(s.Nodes) < 1 || len(s.Nodes) > MaxNodes {
		return fmt.Errorf("invalid node count %d (want 1 to %d)", len(s.Nodes), MaxNodes)
	}
	for i, name := range s.Nodes {
		if !nodeName.MatchString(name) {
			return fmt.Errorf("invalid node name %q (want a name such as n1)", name)
		}
		if name == Clients {
			return fmt.Errorf("invalid node name %q (it is reserved for the clients)", name)
		}
		if slices.Contains(s.Nodes[:i], name) {
			return fmt.Errorf("two nodes are named %q", name)
		}
	}
	for node, role := range s.Roles {
		if !slices.Contains(s.Nodes, node) {
			return fmt.Errorf("%q has a role but is not a node", node)
		}
		if !nodeName.MatchString(role) {
			return fmt.Errorf("invalid role name %q for %s (want a lower-case word such as router)", role, node)
		}
	}
	if len(s.Ports) > MaxPorts {
		return fmt.Errorf("too many extra ports: %d (want at most %d)", len(s.Ports), MaxPorts)
	}
	for name, program := range s.Services.Companions {
		if !program.Init.IsZero() {
			return fmt.Errorf("the auxiliary service %s cannot have an Init; only nodes can", name)
		}
		if slices.Contains(s.Nodes, name) || name == Clients {
			return fmt.Errorf("an auxiliary service cannot be named %q; a node or the clients already use that name", name)
		}
	}
	if s.Program == nil {
		return errors.New("no program to run")
	}
	info, err := os.Stat(s.Logs)
	if err != nil {
		return fmt.Errorf("log directory: %w", err)
	}
	if !info.IsDir() {
		return fmt.Errorf("log directory: %s is not a directory", s.Logs)
	}
	return nil
}
