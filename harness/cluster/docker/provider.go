package docker

import (
	"context"
	"io"
	stdlog "log"
	"maps"
	"os"
	"strings"
	"sync"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/log"
)

// providerMu guards what testcontainers keeps in global variables.
var providerMu sync.Mutex

// newProvider returns a testcontainers provider that talks to the engine through api.
func newProvider(api client.APIClient) (*testcontainers.DockerProvider, error) {
	providerMu.Lock()
	defer providerMu.Unlock()
	// Its reaper is an image that must be pulled, and removes only its own containers. See
	// session.go for ours.
	if err := os.Setenv("TESTCONTAINERS_RYUK_DISABLED", "true"); err != nil {
		return nil, err
	}
	// The first connection logs a long banner.
	quiet := stdlog.New(io.Discard, "", 0)
	defer log.SetDefault(log.Default())
	log.SetDefault(quiet)
	provider, err := testcontainers.NewDockerProvider(
		testcontainers.WithLogger(quiet),
		// Without a default network, it attaches all containers of all trials to one that it creates.
		testcontainers.WithDefaultBridgeNetwork(testcontainers.Bridge),
	)
	if err != nil {
		return nil, err
	}
	if err := provider.Close(); err != nil {
		return nil, err
	}
	provider.SetClient(localImages{api})
	return provider, nil
}

// localRegistry marks the name of an image that the engine already has. Testcontainers adds
// TESTCONTAINERS_HUB_IMAGE_NAME_PREFIX to a name without a registry, and then tries to pull it.
const localRegistry = "local.invalid/"

// localImages is a client that looks up images without their localRegistry mark.
type localImages struct{ client.APIClient }

func (l localImages) ImageInspect(ctx context.Context, image string, options ...client.ImageInspectOption) (client.ImageInspectResult, error) {
	return l.APIClient.ImageInspect(ctx, strings.TrimPrefix(image, localRegistry), options...)
}

// createContainer creates a container from an image that the engine has. It publishes only the
// ports that the request's HostConfigModifier binds; by default, testcontainers publishes every
// port that the image exposes, on all interfaces.
func (e *engine) createContainer(ctx context.Context, request testcontainers.ContainerRequest) (testcontainers.Container, error) {
	asked := request
	request.Image = localRegistry + asked.Image
	request.ConfigModifier = func(config *container.Config) {
		config.Image = asked.Image
		if asked.ConfigModifier != nil {
			asked.ConfigModifier(config)
		}
	}
	var host *container.HostConfig
	var bindings network.PortMap
	request.HostConfigModifier = func(config *container.HostConfig) {
		asked.HostConfigModifier(config)
		host, bindings = config, maps.Clone(config.PortBindings)
	}
	request.LifecycleHooks = []testcontainers.ContainerLifecycleHooks{{
		PreCreates: []testcontainers.ContainerRequestHook{func(context.Context, testcontainers.ContainerRequest) error {
			host.PortBindings = bindings
			return nil
		}},
	}}
	return e.tc.CreateContainer(ctx, request)
}

// An offlineBuild is a build that pulls nothing. A plain ContainerRequest runs every credential
// helper of the user first, and fails if one of them does.
type offlineBuild struct {
	*testcontainers.ContainerRequest
	name  string
	files map[string][]byte
}

func (b offlineBuild) BuildOptions() (client.ImageBuildOptions, error) {
	sources, err := archive(b.files)
	return client.ImageBuildOptions{Context: sources, Tags: []string{b.name}, Remove: true, ForceRemove: true}, err
}

// buildImage builds an image from a Dockerfile and its files. It sends no registry credentials,
// so the Dockerfile must not need a pull.
func (e *engine) buildImage(ctx context.Context, name string, files map[string][]byte) error {
	_, err := e.tc.BuildImage(ctx, offlineBuild{&testcontainers.ContainerRequest{}, name, files})
	return err
}
