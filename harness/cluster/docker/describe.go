package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"runtime"
	"slices"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/containerrules"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/build/equivalent"
)

// WorldOf returns a docker world whose nodes are containers of testcontainers-go. Package
// rashomontest/containers builds on it, and documents which settings apply.
//
// Run starts the node at a place. It either passes the option, last, to a function such as
// testcontainers.Run and returns the result, or applies the option to a request and returns no container.
// It is called twice for each node. The first call has provisional addresses, and its goroutine ends
// just before the container would be created.
//
// Of a node's Program, only Files, DataDirs, the limits of the simulation and Container.Image may be set.
// The last replaces the request's image, as an upgrade needs.
func WorldOf(run func(ctx context.Context, place cluster.Place, option testcontainers.ContainerCustomizer) (testcontainers.Container, error)) cluster.World {
	return &customWorld{world: World().(*world), run: &nodeCode{start: run}}
}

// A customWorld answers Supports with an ordinary node, so it calls no user code for that.
type customWorld struct {
	*world
	run *nodeCode
}

func (w *customWorld) Build(ctx context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	return w.build(ctx, spec, w.run)
}

// ByRole returns a world in which the nodes of each given role are described as in that role's world, which must
// come from WorldOf. The other nodes run their Program.
func (*customWorld) ByRole(worlds map[string]cluster.World) cluster.World {
	start := func(ctx context.Context, place cluster.Place, option testcontainers.ContainerCustomizer) (testcontainers.Container, error) {
		return worlds[place.Roles[place.Node]].(*customWorld).run.start(ctx, place, option)
	}
	return &customWorld{world: World().(*world), run: &nodeCode{start: start, roles: slices.Collect(maps.Keys(worlds))}}
}

// A description is what the first call of a runFunc has shown of a node.
type description struct {
	image     string // that the engine has
	built     bool   // from the request's Dockerfile
	port      int    // 0 if nothing is exposed
	buildArgs map[string]*string
	network   networkSettings
	storage   cluster.Container
}

// describeNodes finds out what the holders of custom nodes need, and pulls or builds their images.
func (c *containers) describeNodes(ctx context.Context) error {
	if c.run == nil {
		return nil
	}
	var first *node
	storage := map[cluster.Node]cluster.Program{}
	for _, name := range c.spec.Nodes { // One at a time, so that builds share the engine's cache.
		n := c.nodes[name]
		if !c.run.describes(c.spec.Roles[name]) {
			continue
		}
		described, err := n.describe(ctx)
		if err != nil {
			return fmt.Errorf("%s: %w", name, err)
		}
		n.custom = &customNode{node: n, described: described}
		first = cmp.Or(first, n)
		if described.network.Network != first.custom.described.network.Network {
			return fmt.Errorf("%s and %s have different Networks (%q and %q); create one network, outside the function that starts a node",
				first.name, name, first.custom.described.network.Network, described.network.Network)
		}
		c.network, storage[name] = described.network.Network, cluster.Program{Container: described.storage}
	}
	c.shared = containerrules.SharedVolumes(storage)
	c.shared[hostMount], c.shared[anonymousVolume] = true, false
	if c.network == "" {
		return nil
	}
	if c.changesAddresses() {
		return fmt.Errorf("newip cannot assign addresses in your network %s; leave the nodes on the default network", c.network)
	}
	return c.engine.checkNetwork(ctx, c.network)
}

// describe calls the user's function, and stops it before it creates a container.
func (n *node) describe(ctx context.Context) (described description, err error) {
	var name string
	complete := false
	o := &option{engine: n.engine}
	o.customize = func(request *testcontainers.GenericContainerRequest) error {
		name, request.Name = request.Name, n.session.name(n.name)
		n.session.label(&request.Labels) // A built image gets them too, unless it is to be kept.
		described.buildArgs = request.BuildArgs
		if err := n.run.rewind(request); err != nil {
			return err
		}
		return n.fetchImage(ctx, &request.ContainerRequest)
	}
	o.creating = func(ctx context.Context, d draft) (err error) {
		if err := d.check(); err != nil {
			return err
		}
		if described.network, err = d.takeNetwork(name, nil); err != nil {
			return err
		}
		if described.image, err = n.imageForPlatform(ctx, d); err != nil {
			return err
		}
		described.built = d.request.ShouldBuildImage()
		if described.built { // The next node's build may take the tag.
			inspected, err := n.engine.api.ImageInspect(ctx, described.image)
			if err != nil {
				return err
			}
			described.image = inspected.ID
		}
		image, err := n.engine.imageConfig(ctx, described.image)
		if err != nil {
			return err
		}
		described.port = cmp.Or(d.firstPort(), cmp.Or(image.Ports...))
		described.storage, _ = d.storage()
		complete = true
		runtime.Goexit() // An error would reach the user's code, which might fail the test.
		return nil
	}
	defer live.Step(n.spec.Progress, "preparing the image of "+n.name)()
	if _, err := o.call(ctx, n.run.start, n.spec.Services.Apply(n.provisionalPlace(n.port()))); !errors.Is(err, errGoexit) || !complete {
		return description{}, cmp.Or(err, errors.New("the function that starts the node returned no error, although its container was refused"))
	}
	return described, nil
}

var errNoImage = errors.New("the node has no image; add testcontainers.WithImage or WithDockerfile")

// fetchImage gives the request the final name of its image, and pulls that if it is missing. It fails
// at once, where testcontainers would retry for many minutes.
func (n *node) fetchImage(ctx context.Context, request *testcontainers.ContainerRequest) (err error) {
	if request.ShouldBuildImage() {
		return nil
	} else if request.Image == "" {
		return errNoImage
	}
	for _, substitutor := range request.ImageSubstitutors {
		if request.Image, err = substitutor.Substitute(request.Image); err != nil {
			return fmt.Errorf("%s: %w", substitutor.Description(), err)
		}
	}
	if request.AlwaysPullImage || request.ImagePlatform != "" { // Testcontainers decides about these pulls.
		request.Image = withHubPrefix(request.Image)
	} else if request.Image, err = n.imageOf(ctx, cluster.Container{Image: request.Image, Equivalent: equivalent.Of(request.Image)}, nil); err != nil {
		return err
	}
	if withHubPrefix(request.Image) != request.Image { // Keep testcontainers from adding the prefix to a local image.
		request.Image = "docker.io/" + request.Image
	}
	request.ImageSubstitutors = nil
	return nil
}

// checkNetwork returns an error unless nodes can use the user's network.
func (e *engine) checkNetwork(ctx context.Context, name string) error {
	inspected, err := e.api.NetworkInspect(ctx, name, client.NetworkInspectOptions{})
	if errdefs.IsNotFound(err) {
		return fmt.Errorf("the nodes' Networks name %q, which does not exist; create it, or leave it out", name)
	} else if err != nil {
		return err
	}
	subject := fmt.Sprintf("the network %q", name)
	return refuse(
		refusal{inspected.Network.EnableIPv6, subject, "it has IPv6, which network faults do not reach"},
		refusal{inspected.Network.Internal, subject, "it is internal, so clients could not reach the node"},
	)
}

// checkAlone returns an error if another cluster has nodes in this one's network. The nodes of both
// would answer to the same names.
func (c *containers) checkAlone(ctx context.Context) error {
	if c.run == nil {
		return nil
	}
	members, err := c.engine.api.ContainerList(ctx, client.ContainerListOptions{Filters: labelled(sessionLabel).Add("network", c.network)})
	if slices.ContainsFunc(members.Items, func(m container.Summary) bool { return m.Labels[sessionLabel] != string(c.session) }) {
		return fmt.Errorf("another trial has nodes in the network %q; create the network in the test, with network.New", c.network)
	}
	return err
}

// applyTo adds the settings to the request of a holder. Ports without an address are published on bind.
func (s networkSettings) applyTo(holder *testcontainers.ContainerRequest, bind netip.Addr) {
	config, host := holder.ConfigModifier, holder.HostConfigModifier
	for port := range s.Ports {
		holder.ExposedPorts = append(holder.ExposedPorts, port.String())
	}
	holder.ConfigModifier = func(to *container.Config) {
		config(to)
		to.Hostname, to.Domainname = cmp.Or(s.Hostname, to.Hostname), s.Domainname
	}
	holder.HostConfigModifier = func(to *container.HostConfig) {
		host(to)
		to.ExtraHosts = slices.Concat(to.ExtraHosts, s.ExtraHosts)
		to.DNS, to.DNSOptions, to.DNSSearch, to.Sysctls = s.DNS, s.DNSOptions, s.DNSSearch, maps.Clone(s.Sysctls)
		for port, bindings := range s.Ports {
			to.PortBindings[port] = slices.Clone(bindings)
			for i, binding := range bindings {
				to.PortBindings[port][i].HostIP = cmp.Or(binding.HostIP, bind)
			}
		}
	}
	holder.EndpointSettingsModifier = func(endpoints map[string]*network.EndpointSettings) {
		for name, own := range endpoints {
			endpoint := s.Endpoint
			endpoint.NetworkID, endpoint.Aliases = own.NetworkID, slices.Concat(own.Aliases, endpoint.Aliases)
			if s.Hostname != "" {
				endpoint.Aliases = append(endpoint.Aliases, s.Hostname)
			}
			endpoints[name] = &endpoint
		}
	}
}
