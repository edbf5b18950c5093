package docker

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/agent"
	"github.com/rashomon-io/rashomon/internal/node/logs"
)

// join puts a container into the holder's namespaces.
func (n *node) join(host *container.HostConfig) {
	holder := "container:" + n.holder
	host.NetworkMode = container.NetworkMode(holder)
	host.PidMode = container.PidMode(holder)
	if n.engine.podman { // Docker shares the host name with the network, and refuses this mode.
		host.UTSMode = cmp.Or(host.UTSMode, container.UTSMode(holder))
	}
}

// createAgent creates and starts the agent, and asks what it can do.
func (n *node) createAgent(ctx context.Context) error {
	var devices []container.DeviceMapping
	if n.disks { // An engine without root cannot let the agent create the device.
		devices = []container.DeviceMapping{{PathOnHost: "/dev/fuse", PathInContainer: "/dev/fuse", CgroupPermissions: "rwm"}}
	}
	err := n.startAgent(ctx, n.name+"-agent", container.Resources{Devices: devices})
	if n.disks && err != nil && strings.Contains(err.Error(), "/dev/fuse") {
		// The engine's machine lacks the file. The agent creates its own, or reports that it cannot inject disk faults.
		err = n.startAgent(ctx, n.name+"-agent-mknod", container.Resources{DeviceCgroupRules: []string{"c 10:229 rwm"}})
	}
	if err != nil {
		return err
	}
	n.hello, err = n.agent.Do(ctx, agent.Request{Hello: &agent.HelloRequest{}})
	return err
}

func (n *node) startAgent(ctx context.Context, name string, devices container.Resources) error {
	command := []string{"agent"}
	if n.changesAddresses() {
		command = append(command, "-short-ttl")
	}
	id, err := n.create(ctx, name, testcontainers.ContainerRequest{
		Image: n.image,
		Cmd:   command,
		ConfigModifier: func(config *container.Config) {
			// Its input ends when we detach, for whatever reason.
			config.OpenStdin, config.StdinOnce, config.AttachStdin = true, true, true
		},
		HostConfigModifier: func(host *container.HostConfig) {
			n.join(host)
			host.Resources = devices
			host.CapDrop = []string{"ALL"}
			host.CapAdd = agent.Capabilities(n.spec.Faults)
			if (n.mayFallBack() || n.changesAddresses()) && !slices.Contains(host.CapAdd, "NET_ADMIN") {
				host.CapAdd = append(host.CapAdd, "NET_ADMIN")
			}
			if n.disks {
				host.Mounts = []mount.Mount{n.volume(n.name+"-data", data)}
				host.SecurityOpt = []string{"apparmor=unconfined"}
			}
		},
	})
	if err != nil {
		return err
	}
	if n.agentLog, err = logs.Open(n.life.Logs, "agent.log", n.name, "agent"); err != nil {
		return err
	}
	conn, err := n.engine.talkTo(ctx, id, n.agentLog)
	if err != nil {
		n.agentLog.Close()
		return err
	}
	if _, err := n.engine.api.ContainerStart(ctx, id, client.ContainerStartOptions{}); err != nil {
		conn.Close()
		n.agentLog.Close()
		return fmt.Errorf("start the agent: %w", err)
	}
	n.agentID, n.agent = id, agent.NewClient(n.name, n.agentLog.Name(), conn)
	return nil
}
