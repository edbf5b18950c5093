package docker

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/system"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/build/registry"
)

// engineTimeout bounds one piece of work of the engine, such as making a node. An agent that
// does not answer is given up before, so that the engine can still do what it did not.
const engineTimeout = 2 * time.Minute

// An engine is a connection to a Docker engine that runs Linux containers.
type engine struct {
	tc      *testcontainers.DockerProvider
	api     client.APIClient
	arch    string // as GOARCH names it
	desktop bool   // it is Docker Desktop
	podman  bool   // it is Podman, through its Docker API
	// replaced has the main packages of which a new helper image has been built.
	replaced []string
	// Ports are published on bind, and reached at host; see choosePublishing.
	bind netip.Addr
	host string
}

// connect connects to the engine that Client finds.
func connect(ctx context.Context) (*engine, error) {
	api, err := Client(ctx)
	if err != nil {
		return nil, err
	}
	e := &engine{tc: newProvider(api), api: api}
	ctx, cancel := context.WithTimeout(ctx, engineTimeout)
	defer cancel()
	version, err := e.api.ServerVersion(ctx, client.ServerVersionOptions{})
	if err != nil {
		e.close()
		return nil, fmt.Errorf("cannot connect to the Docker engine at %s (start it, or set DOCKER_HOST): %w", e.api.DaemonHost(), err)
	}
	if version.Os != "linux" {
		e.close()
		return nil, fmt.Errorf("the Docker engine at %s runs %s containers; switch it to Linux containers", e.api.DaemonHost(), version.Os)
	}
	e.arch = version.Arch
	e.desktop = strings.HasPrefix(version.Platform.Name, "Docker Desktop")
	e.podman = slices.ContainsFunc(version.Components, func(c system.ComponentVersion) bool { return c.Name == "Podman Engine" })
	if e.podman {
		e.api = podmanClient{api}
	}
	return e, nil
}

// address is where this machine reaches a published port.
func (e *engine) address(port string) string { return net.JoinHostPort(e.host, port) }

func (e *engine) close() { e.api.Close() }

// imageOf returns a container's image, which the engine has from then on. One that
// it has is preferred to a pull.
func (e *engine) imageOf(ctx context.Context, container cluster.Container, progress func(string)) (string, error) {
	mirrored := withHubPrefix(container.Image)
	for _, image := range []string{mirrored, container.Image, container.Equivalent} {
		if image == "" {
			continue
		}
		if _, err := e.api.ImageInspect(ctx, image); !errdefs.IsNotFound(err) {
			return image, err
		}
	}
	err := registry.CheckPull()
	if err == nil {
		defer live.Step(progress, "pulling image "+mirrored)()
		err = e.pull(ctx, mirrored)
	}
	if err != nil {
		return mirrored, fmt.Errorf("image %s is not available locally and cannot be pulled (for a built-in target, run `rashomon images TARGET` with the same options to build an equivalent image): %w", mirrored, err)
	}
	return mirrored, nil
}

func (e *engine) pull(ctx context.Context, image string) error {
	// Without credentials, an image may be public.
	auth, authErr := registryAuth(image)
	progress, err := e.api.ImagePull(ctx, image, client.ImagePullOptions{RegistryAuth: auth})
	if err == nil {
		err = errors.Join(progress.Wait(ctx), progress.Close())
	}
	if err != nil && authErr != nil {
		err = fmt.Errorf("%w (pulled without credentials: %w)", err, authErr)
	}
	return err
}
