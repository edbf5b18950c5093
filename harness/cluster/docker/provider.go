package docker

import (
	"context"
	"io"
	"log"
	"maps"
	"strings"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"
)

// quiet discards the log of testcontainers.
var quiet = log.New(io.Discard, "", 0)

// newProvider returns a testcontainers provider that talks to the engine through api. Unlike
// NewDockerProvider, it does not look for an engine, and touches none of that library's global state.
func newProvider(api client.APIClient) *testcontainers.DockerProvider {
	options := &testcontainers.DockerProviderOptions{GenericProviderOptions: &testcontainers.GenericProviderOptions{Logger: quiet}}
	// Without a default network, it attaches all containers of all trials to one that it creates.
	testcontainers.WithDefaultBridgeNetwork(testcontainers.Bridge).ApplyDockerTo(options)
	provider := &testcontainers.DockerProvider{DockerProviderOptions: options}
	provider.SetClient(localImages{api})
	return provider
}

// withoutRyuk ends the name of an image for which testcontainers does not start Ryuk, its reaper. Ryuk
// must be pulled from a registry, and this package has a reaper of its own. The only other way to turn
// it off applies to the whole process, and so to the user's other tests.
var withoutRyuk = "/" + testcontainers.ReaperDefaultImage //nolint:staticcheck // It is the only exported name of that image.

// localRegistry and withoutRyuk enclose the name of an image that the engine already has.
const localRegistry = "local.invalid/"

// localImages is a client that looks up images without their localRegistry mark.
type localImages struct{ client.APIClient }

func (l localImages) ImageInspect(ctx context.Context, image string, options ...client.ImageInspectOption) (client.ImageInspectResult, error) {
	if name, marked := strings.CutPrefix(image, localRegistry); marked {
		image = strings.TrimSuffix(name, withoutRyuk)
	}
	return l.APIClient.ImageInspect(ctx, image, options...)
}

// createContainer creates a container from an image that the engine has. It publishes only the
// ports that the request's HostConfigModifier binds; by default, testcontainers publishes every
// port that the image exposes, on all interfaces.
func (e *engine) createContainer(ctx context.Context, request testcontainers.ContainerRequest) (testcontainers.Container, error) {
	asked := request
	request.Image = localRegistry + asked.Image + withoutRyuk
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
	sources, err := archive(b.files, 0o755)
	return client.ImageBuildOptions{Context: sources, Tags: []string{b.name}, Remove: true, ForceRemove: true}, err
}

// buildImage builds an image from a Dockerfile and its files. It sends no registry credentials,
// so the Dockerfile must not need a pull.
func (e *engine) buildImage(ctx context.Context, name string, files map[string][]byte) error {
	_, err := e.tc.BuildImage(ctx, offlineBuild{&testcontainers.ContainerRequest{}, name, files})
	return err
}
