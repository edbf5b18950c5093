package docker

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"
)

// providerVariable and the property "provider" choose the runtime of testcontainers, which may bring its own engine.
const providerVariable = "TESTCONTAINERS_PROVIDER"

// namesProvider reports whether the user has chosen a runtime for a request.
func namesProvider(request *testcontainers.GenericContainerRequest) bool {
	return request.ProviderType != testcontainers.ProviderDefault || os.Getenv(providerVariable) != "" || readProperties()["provider"] != ""
}

// checkSameEngine returns an error unless testcontainers by itself would create a container on this engine.
func (e *engine) checkSameEngine(ctx context.Context, kind testcontainers.ProviderType) error {
	return guarded(ctx, func() error { // The library panics if it finds no engine.
		generic, err := kind.GetProvider(testcontainers.WithLogger(quiet))
		if err != nil {
			return fmt.Errorf("the provider of testcontainers: %w", err)
		}
		provider, ok := generic.(*testcontainers.DockerProvider)
		if !ok {
			return errors.New("the provider of testcontainers is no Docker engine")
		}
		defer func() { _ = provider.Close() }() // It has only idle connections.
		theirs := provider.Client()
		if theirs.DaemonHost() == e.api.DaemonHost() || idOf(ctx, theirs) == idOf(ctx, e.api) {
			return nil
		}
		return fmt.Errorf("testcontainers uses the engine at %s, and Rashomon the one at %s; set DOCKER_HOST to the former, "+
			"or remove tc.host and provider from ~/.testcontainers.properties, %s and WithProvider",
			theirs.DaemonHost(), e.api.DaemonHost(), providerVariable)
	})
}

// idOf identifies an engine, which may have several addresses. It is empty if the engine does not answer.
func idOf(ctx context.Context, api client.APIClient) string {
	answer, _ := api.Info(ctx, client.InfoOptions{})
	return answer.Info.ID
}
