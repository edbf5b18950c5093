package sim

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/containerrules"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lifecycle"
	"github.com/rashomon-io/rashomon/internal/build/imagefiles"
	"github.com/rashomon-io/rashomon/internal/node/commands"
)

// checkServices returns an error if the simulation cannot give the containers what their description requires.
func checkServices(all cluster.Services, programs map[string]cluster.Program) error {
	const advice = "; use --world docker"
	for _, name := range slices.Sorted(maps.Keys(programs)) {
		service := cmp.Or(all.Names[name], name)
		for _, port := range all.Hosts[name].Published {
			if port.Required {
				return fmt.Errorf("service %s advertises the published port %d to clients, and the simulation publishes no ports"+advice, service, port.Host)
			}
		}
	}
	if all.Subnet.Required {
		return fmt.Errorf("the services refer to addresses in %s, and the simulation chooses its own; use host names, or --world docker", all.Subnet.Prefix)
	}
	return nil
}

// chooseImagePorts sets the numbers of a node's ports as the docker world does.
func (sys *system) chooseImagePorts(n *node, usual cluster.Place) error {
	s := sys.simulation
	usual.Data, usual.Peers = containerrules.Data, maps.Clone(usual.Peers)
	for name := range usual.Peers {
		usual.Peers[name] = s.ipAddress(name, containerrules.PeersPort)
	}
	ports, err := containerrules.Ports(s.spec, usual.Node, 0, func() (cluster.Program, imagefiles.Image, error) {
		program, err := s.spec.ProgramAt(usual)
		if err != nil || !n.contained {
			return program, imagefiles.Image{}, err
		}
		image, err := sys.image(program)
		return program, *cmp.Or(image, new(imagefiles.Image)), err
	})
	for i, name := range slices.Concat([]string{""}, s.spec.Ports) {
		n.ports[i] = uint16(ports[name])
	}
	return err
}

// contain makes a machine a container, and gives it the host names of its service.
func (m *machine) contain() {
	name, all := m.node.place.Node, m.node.simulation.spec.Services
	service, host := cmp.Or(all.Names[name], name), all.Hosts[name]
	host.Name = cmp.Or(host.Name, service)
	for _, alias := range slices.Concat([]string{host.Name, service}, host.Aliases) {
		m.system.stack.AddAlias(name, alias)
	}
	m.container = &container{disk: m.disk, host: host, untested: m.system.noteUntested, inputs: &m.system.host.inputs, shared: m.system.shared}
	if all.Commands {
		m.disk.LinkAntithesis(path.Join(assertionsDir, commands.OutputFile))
		m.container.provided = []string{commands.OutputVariable + "=" + assertionsDir}
	}
}

// startServices starts the companions, and returns the cluster of a simulation whose nodes run images.
func (s *simulation) startServices() cluster.Cluster {
	c := containers{s}
	s.startup = containerrules.NewStartup(s.spec, containerrules.World{
		StartNode: s.Start, RunCompanion: s.runCompanion,
		Execute: func(ctx context.Context, name string, command []string) error {
			var output bytes.Buffer
			if err := c.Execute(ctx, name, command, &output, &output); err != nil {
				return fmt.Errorf("%q: %w: %.200s", command, err, bytes.TrimSpace(output.Bytes()))
			}
			return nil
		},
		ImageCheck: func(_ context.Context, name string) (cluster.Check, error) {
			if !s.nodes[name].contained {
				return cluster.Check{}, nil
			}
			return s.nodes[name].machine.container.image.Health, nil
		},
		Report: func(format string, args ...any) {
			if s.spec.Progress != nil {
				s.spec.Progress(fmt.Sprintf(format, args...))
			}
		},
	})
	for _, name := range s.spec.Nodes {
		s.nodes[name].onCrash = s.startup.NodeExited
	}
	s.startup.StartCompanions()
	return c
}

// RestartsOf returns how often its restart policy has restarted a node during the startup, and its last exit status.
func (c containers) RestartsOf(name cluster.Node) (n int, status string) {
	return c.startup.RestartsOf(name)
}

// runCompanion implements containerrules.World's RunCompanion.
func (s *simulation) runCompanion(ctx context.Context, name string, _ int, started func()) (failure string, exited bool) {
	n, ended := s.nodes[name], make(chan string, 1)
	n.onCrash = func(_ cluster.Node, status string) { ended <- status }
	if err := n.start(); err != nil {
		return "failed to start: " + err.Error(), false
	}
	started()
	select {
	case status := <-ended:
		if status == lifecycle.Status(0) {
			return "", true
		}
		return "exited: " + status, true
	case <-ctx.Done():
		return "was stopped with the cluster", false
	}
}
