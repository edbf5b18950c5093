package docker

import (
	"compress/gzip"
	"context"
	"io"
	"net"
	"path"
	"strings"
	"time"

	"github.com/moby/moby/client"
)

// defaultStopTimeout is Docker's.
const defaultStopTimeout = 10 * time.Second

// A nodeClient presents a node to testcontainers as one ordinary container.
type nodeClient struct {
	client.APIClient
	node *customNode
}

// DaemonHost makes testcontainers look for published ports where they are.
func (c nodeClient) DaemonHost() string { return "tcp://" + net.JoinHostPort(c.node.engine.host, "0") }

func (c nodeClient) ContainerStart(ctx context.Context, _ string, _ client.ContainerStartOptions) (client.ContainerStartResult, error) {
	if err := ctx.Err(); err != nil || c.node.life.AtRest() != nil { // Starting a running container does nothing.
		return client.ContainerStartResult{}, err
	}
	ctx, cancel := uninterrupted(ctx)
	defer cancel()
	if err := c.node.node.start(ctx); err != nil {
		return client.ContainerStartResult{}, err
	}
	select {
	case c.node.lastStartup().running <- struct{}{}:
	default:
	}
	return client.ContainerStartResult{}, nil
}

// ContainerStop stops the node in such a way that its exit is not reported as a crash.
func (c nodeClient) ContainerStop(ctx context.Context, _ string, options client.ContainerStopOptions) (_ client.ContainerStopResult, err error) {
	timeout := defaultStopTimeout
	if options.Timeout != nil && *options.Timeout >= 0 {
		timeout = time.Duration(*options.Timeout) * time.Second
	}
	if timeout == 0 {
		return client.ContainerStopResult{}, c.node.life.Kill(ctx)
	}
	_, err = c.node.life.Stop(ctx, timeout)
	return client.ContainerStopResult{}, err
}

// ContainerInspect adds the holder's network to the container.
func (c nodeClient) ContainerInspect(ctx context.Context, id string, options client.ContainerInspectOptions) (client.ContainerInspectResult, error) {
	result, err := c.APIClient.ContainerInspect(ctx, id, options)
	if err != nil {
		return result, err
	}
	holder, err := c.APIClient.ContainerInspect(ctx, c.node.holder, options)
	if err != nil {
		return result, err
	}
	to, from := &result.Container, holder.Container
	to.NetworkSettings, to.Config.ExposedPorts = from.NetworkSettings, from.Config.ExposedPorts
	to.HostConfig.NetworkMode, to.HostConfig.PortBindings = from.HostConfig.NetworkMode, from.HostConfig.PortBindings
	return result, nil
}

// ContainerLogs keeps log consumers from receiving the output of earlier starts again.
func (c nodeClient) ContainerLogs(ctx context.Context, id string, options client.ContainerLogsOptions) (client.ContainerLogsResult, error) {
	if options.Follow && options.Since == "" {
		var err error
		if options.Since, err = c.node.engine.lastExit(ctx, id); err != nil {
			return nil, err
		}
	}
	return c.APIClient.ContainerLogs(ctx, id, options)
}

// CopyFromContainer and CopyToContainer find the files of data directories that are on the fault-injecting disk.
func (c nodeClient) CopyFromContainer(ctx context.Context, id string, options client.CopyFromContainerOptions) (client.CopyFromContainerResult, error) {
	if c.usesDisk() {
		options.SourcePath = c.node.stored(path.Join("/", options.SourcePath))
	}
	return c.APIClient.CopyFromContainer(ctx, id, options)
}

func (c nodeClient) CopyToContainer(ctx context.Context, id string, options client.CopyToContainerOptions) (client.CopyToContainerResult, error) {
	if !c.usesDisk() {
		return c.APIClient.CopyToContainer(ctx, id, options)
	}
	packed, err := gzip.NewReader(options.Content) // Testcontainers compresses every archive.
	if err != nil {
		return client.CopyToContainerResult{}, err
	}
	moved, writer := io.Pipe()
	defer func() { _ = moved.Close() }() // It ends the goroutine.
	destination := options.DestinationPath
	go func() {
		writer.CloseWithError(renameArchive(writer, packed, func(name string) string {
			return strings.TrimPrefix(c.node.stored(path.Join("/", destination, name)), "/")
		}))
	}()
	options.DestinationPath, options.Content = "/", moved
	return c.APIClient.CopyToContainer(ctx, id, options)
}

// usesDisk reports whether the data directories have moved to the disk, which they do at the first start.
func (c nodeClient) usesDisk() bool { return c.node.dataDirs != nil && c.node.life.Run() != nil }
