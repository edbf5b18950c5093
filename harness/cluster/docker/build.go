package docker

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/agent"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/containerrules"
	"github.com/rashomon-io/rashomon/internal/node/logs"
)

const (
	// usualPort is what every node serves, at an address of its own; further ports
	// follow it.
	usualPort = containerrules.UsualPort
	// data is where a node's own volume is mounted.
	data = agent.Data
)

// port is the main one of every node.
func (c *containers) port() int { return cmp.Or(c.spec.Services.Port, usualPort) }

// exposed is what a container's configuration calls a port.
func exposed(port int) network.Port { return network.MustParsePort(strconv.Itoa(port) + "/tcp") }

// create creates a container of the session, which starts later.
func (c *containers) create(ctx context.Context, name string, request testcontainers.ContainerRequest) (id string, err error) {
	request.Name, request.Labels = c.session.name(name), c.session.labels()
	configure := request.HostConfigModifier
	var planned container.HostConfig
	configure(&planned)
	if err := c.createVolumes(ctx, planned.Mounts); err != nil {
		return "", err
	}
	request.HostConfigModifier = func(host *container.HostConfig) {
		host.LogConfig.Type = "none" // we have the logs, and the engine's would have no bound
		configure(host)
	}
	created, err := c.engine.createContainer(ctx, request)
	if err != nil {
		return "", fmt.Errorf("create container %s: %w", request.Name, err)
	}
	return created.GetContainerID(), nil
}

// names are the host name of a node or companion, and all by which others find it.
func (c *containers) names(name string) (host string, all []string) {
	service, more := cmp.Or(c.spec.Services.Names[name], name), c.spec.Services.Hosts[name]
	host = cmp.Or(more.Name, service)
	return host, slices.Concat([]string{name, service, host}, more.Aliases)
}

// createHolder creates and starts the holder, and learns the node's addresses.
func (n *node) createHolder(ctx context.Context) error {
	var ports []string
	bindings := network.PortMap{}
	for _, port := range n.portNumbers() {
		ports = append(ports, exposed(port).String())
		bindings[exposed(port)] = []network.PortBinding{{HostIP: n.engine.bind}}
	}
	host, names := n.names(n.name)
	request := testcontainers.ContainerRequest{
		Image:                    n.image,
		Cmd:                      []string{"holder"},
		ExposedPorts:             ports,
		Networks:                 []string{n.network},
		NetworkAliases:           map[string][]string{n.network: names},
		EndpointSettingsModifier: n.assignAddress(n.name),
		ConfigModifier:           func(config *container.Config) { config.Hostname = host },
		HostConfigModifier: func(host *container.HostConfig) {
			host.NetworkMode = container.NetworkMode(n.network)
			host.ExtraHosts = n.spec.Services.Hosts[n.name].Knows
			host.PortBindings = bindings
			host.CapDrop = []string{"ALL"}
		},
	}
	if n.custom != nil {
		n.custom.described.network.applyTo(&request, n.engine.bind)
	}
	var err error
	if n.holder, err = n.create(ctx, n.name+"-holder", request); err != nil {
		return err
	}
	if n.holderLog, err = logs.Open(n.life.Logs, "holder.log", n.name, "holder"); err != nil {
		return err
	}
	if n.holderEnds, err = n.engine.attach(ctx, n.holder, false, n.holderLog, n.holderLog); err != nil {
		return err
	}
	if _, err := n.engine.api.ContainerStart(ctx, n.holder, client.ContainerStartOptions{}); err != nil {
		return fmt.Errorf("start the node's network container: %w", n.engine.explainBinding(err))
	}
	return n.learnAddresses(ctx)
}

// learnAddresses asks the engine for the holder's IP address and published ports.
func (n *node) learnAddresses(ctx context.Context) error {
	inspected, err := n.engine.api.ContainerInspect(ctx, n.holder, client.ContainerInspectOptions{})
	if err != nil {
		return err
	}
	settings := inspected.Container.NetworkSettings
	if settings == nil || settings.Networks[n.network] == nil || slices.ContainsFunc(n.portNumbers(), func(p int) bool { return len(settings.Ports[exposed(p)]) == 0 }) {
		return fmt.Errorf("the node's network container has no address or published port; see %s", n.holderLog.Name())
	}
	if len(settings.Networks) > 1 {
		return fmt.Errorf("the node is attached to several networks (%q), so a partition could not isolate it", slices.Sorted(maps.Keys(settings.Networks)))
	}
	n.addressing.Lock()
	defer n.addressing.Unlock()
	n.ip = settings.Networks[n.network].IPAddress
	n.addresses = map[int]string{}
	for _, port := range n.portNumbers() {
		n.addresses[port] = n.engine.address(settings.Ports[exposed(port)][0].HostPort)
	}
	return nil
}

// configure has a container run the program as that wants it, and configureHost gives it what that needs.
func configure(config *container.Config, program cluster.Program) {
	settings := program.Container.Settings
	config.Env, config.User, config.WorkingDir = program.Env, settings.User, settings.WorkDir
}

func configureHost(host *container.HostConfig, program cluster.Program) {
	settings := program.Container.Settings
	host.GroupAdd, host.CapAdd, host.CapDrop = settings.GroupAdd, settings.CapAdd, settings.CapDrop
	host.Tmpfs, host.Memory, host.ShmSize = settings.Tmpfs, settings.Memory, settings.ShmSize
	for _, name := range slices.Sorted(maps.Keys(settings.Ulimits)) {
		limit := settings.Ulimits[name]
		host.Ulimits = append(host.Ulimits, &container.Ulimit{Name: name, Soft: limit[0], Hard: limit[1]})
	}
}

// write writes files into the container, by name: an absolute one, or one within
// the data directory.
func (e *engine) write(ctx context.Context, container string, files map[string][]byte) error {
	return e.writeMode(ctx, container, files, 0o755)
}

// writeMode is like write, with the given permissions.
func (e *engine) writeMode(ctx context.Context, container string, files map[string][]byte, mode int64) error {
	if len(files) == 0 {
		return nil
	}
	content, err := archive(files, mode)
	if err != nil {
		return err
	}
	_, err = e.api.CopyToContainer(ctx, container, client.CopyToContainerOptions{DestinationPath: "/", Content: content})
	if err != nil {
		return fmt.Errorf("copy files into the container: %w", err)
	}
	return nil
}

// archive is a tar of files, by name, from the root; relative names are of the data
// directory. A name that ends in a slash is a directory's.
func archive(files map[string][]byte, mode int64) (*bytes.Buffer, error) {
	var buffer bytes.Buffer
	writer := tar.NewWriter(&buffer)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		within := name[1:]
		if !path.IsAbs(name) {
			within = path.Join(data[1:], name)
		}
		header := &tar.Header{Name: within, Mode: mode, Size: int64(len(files[name]))}
		if strings.HasSuffix(name, "/") {
			header.Typeflag, header.Mode = tar.TypeDir, 0o777
		}
		if err := writer.WriteHeader(header); err != nil {
			return nil, err
		}
		if _, err := writer.Write(files[name]); err != nil {
			return nil, err
		}
	}
	return &buffer, writer.Close()
}
