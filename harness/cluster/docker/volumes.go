package docker

import (
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"sync"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// volume mounts a volume of the session; see createVolumes.
func (c *containers) volume(name, target string) mount.Mount {
	return mount.Mount{
		Type: mount.TypeVolume, Source: c.session.name(name), Target: target,
		VolumeOptions: &mount.VolumeOptions{Labels: c.session.labels()},
	}
}

// volumes mounts those that the program names.
func (c *containers) volumes(program cluster.Program) (mounts []mount.Mount) {
	for _, path := range slices.Sorted(maps.Keys(program.Container.Volumes)) {
		mounts = append(mounts, c.volume("volume-"+program.Container.Volumes[path], path))
	}
	return mounts
}

// gateMount mounts the volume that holds the gate.
func (c *containers) gateMount(readOnly bool) mount.Mount {
	gate := c.volume("gate", path.Dir(binary))
	gate.ReadOnly = readOnly
	return gate
}

// createVolumes creates the session's volumes among the mounts, each once. Podman would create them
// without their labels, and they would never be removed.
func (c *containers) createVolumes(ctx context.Context, mounts []mount.Mount) error {
	for _, m := range mounts {
		if m.VolumeOptions == nil || m.VolumeOptions.Labels[sessionLabel] != string(c.session) {
			continue
		}
		create, _ := c.createdVolumes.LoadOrStore(m.Source, sync.OnceValue(func() error {
			_, err := c.engine.api.VolumeCreate(ctx, client.VolumeCreateOptions{Name: m.Source, Labels: m.VolumeOptions.Labels})
			return err
		}))
		if err := create.(func() error)(); err != nil {
			return fmt.Errorf("create volume %s: %w", m.Source, err)
		}
	}
	return nil
}

// fillGate makes the volume of the gate, at the first call. Docker fills an empty volume from the image when it
// creates a container that mounts it, and Podman when it starts one.
func (c *containers) fillGate(ctx context.Context) error {
	c.gateOnce.Do(func() {
		var id string
		id, c.gateErr = c.create(ctx, "gate", testcontainers.ContainerRequest{
			Image: c.image,
			Cmd:   idle,
			HostConfigModifier: func(host *container.HostConfig) {
				host.NetworkMode = "none"
				host.Mounts = []mount.Mount{c.gateMount(false)}
			},
		})
		if c.gateErr == nil && c.engine.podman {
			_, c.gateErr = c.engine.api.ContainerStart(ctx, id, client.ContainerStartOptions{})
		}
	})
	return c.gateErr
}
