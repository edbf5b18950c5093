package docker

import (
	"bytes"
	"context"
	"fmt"
	"slices"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// imageCheck returns the HEALTHCHECK that a container has from its image.
func (e *engine) imageCheck(ctx context.Context, id string) (cluster.Check, error) {
	inspected, err := e.api.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	if err != nil || inspected.Container.Config == nil {
		return cluster.Check{}, err
	}
	return checkOf(inspected.Container.Config.Healthcheck), nil
}

// checkOf converts a HEALTHCHECK, which may be nil.
func checkOf(health *container.HealthConfig) cluster.Check {
	if health == nil || len(health.Test) < 2 {
		return cluster.Check{}
	}
	check := cluster.Check{Command: health.Test[1:], Timeout: health.Timeout, StartPeriod: health.StartPeriod, Interval: health.Interval, Retries: health.Retries}
	if health.Test[0] == "CMD-SHELL" {
		check.Command = slices.Concat([]string{"/bin/sh", "-c"}, check.Command)
	}
	return check
}

// isDisabled reports whether a health check, which may be nil, turns off that of the image.
func isDisabled(health *container.HealthConfig) bool {
	return health != nil && len(health.Test) > 0 && health.Test[0] == "NONE"
}

// execute runs a command in a container. If it fails, the error has the start of its output.
func (e *engine) execute(ctx context.Context, id string, command []string) error {
	var output bytes.Buffer
	status, err := e.exec(ctx, id, command, &output, &output)
	if err == nil && status != 0 {
		err = fmt.Errorf("%q: exit status %d: %.200s", command, status, bytes.TrimSpace(output.Bytes()))
	}
	return err
}
