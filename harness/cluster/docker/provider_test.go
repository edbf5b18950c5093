package docker

import (
	"context"
	"os"

	"github.com/testcontainers/testcontainers-go"
)

func (testProvider) open() (*testcontainers.DockerProvider, error) {
	if err := os.Setenv("TESTCONTAINERS_RYUK_DISABLED", "true"); err != nil {
		return nil, err
	}
	return testcontainers.NewDockerProvider(testcontainers.WithDefaultBridgeNetwork(testcontainers.Bridge))
}

func (p testProvider) BuildImage(ctx context.Context, request *testcontainers.ContainerRequest) (string, error) {
	provider, err := p.open()
	if err != nil {
		return "", err
	}
	return provider.BuildImage(ctx, request)
}

func (p testProvider) CreateContainer(ctx context.Context, request testcontainers.ContainerRequest) (testcontainers.Container, error) {
	provider, err := p.open()
	if err != nil {
		return nil, err
	}
	return provider.CreateContainer(ctx, request)
}
