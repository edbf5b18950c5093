package docker

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/mount"
	"github.com/moby/moby/api/types/network"
	"github.com/testcontainers/testcontainers-go"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/build/equivalent"
	"github.com/rashomon-io/rashomon/internal/build/imagefiles"
)

// imageConfig returns what an image says about its containers, without its files.
func (e *engine) imageConfig(ctx context.Context, name string) (imagefiles.Image, error) {
	inspected, err := e.api.ImageInspect(ctx, name)
	config := inspected.Config
	if err != nil || config == nil {
		return imagefiles.Image{ID: inspected.ID}, err
	}
	image := imagefiles.Image{
		ID: inspected.ID, Entrypoint: config.Entrypoint, Cmd: config.Cmd, Env: config.Env,
		StopSignal: cmp.Or(config.StopSignal, config.Labels[equivalent.StopSignalLabel]),
		User:       config.User, WorkDir: config.WorkingDir, Volumes: slices.Sorted(maps.Keys(config.Volumes)), Health: checkOf(config.Healthcheck),
	}
	for exposed := range config.ExposedPorts {
		if port, err := network.ParsePort(exposed); err == nil && port.Proto() == network.TCP {
			image.Ports = append(image.Ports, int(port.Num()))
		}
	}
	slices.Sort(image.Ports)
	return image, nil
}

// createTarget creates the container of a node that a Program describes. It does not start it.
func (n *node) createTarget(ctx context.Context, program cluster.Program) error {
	if program.Container.Image == "" && program.Path != "" {
		return fmt.Errorf("%s is a path on the host and is not available in a container; set an image that contains the program", program.Path)
	}
	config := container.Config{Image: cmp.Or(n.own, n.image), Cmd: program.Args}
	host := container.HostConfig{Mounts: n.volumes(program)}
	if program.Container.Image != "" {
		var err error
		if config.Image, err = n.imageOf(ctx, program.Container, nil); err != nil {
			return err
		}
	}
	if program.Path != "" {
		config.Entrypoint = []string{program.Path}
	}
	first := n.target == ""
	if err := n.makeTarget(ctx, &config, &host, program); err != nil {
		return err
	}
	id, err := n.create(ctx, n.name, testcontainers.ContainerRequest{
		Image:      config.Image,
		Entrypoint: config.Entrypoint,
		Cmd:        config.Cmd,
		ConfigModifier: func(config *container.Config) {
			configure(config, program)
			config.Env = slices.Concat(config.Env, n.commandEnv(n.name))
			config.OpenStdin = true // and nobody ever writes there
			if program.Container.Image == "" {
				config.WorkingDir = cmp.Or(config.WorkingDir, data)
			}
		},
		HostConfigModifier: func(to *container.HostConfig) {
			configureHost(to, program)
			n.join(to)
			to.Mounts = n.withCommandMounts(host.Mounts)
		},
	})
	if err != nil {
		return err
	}
	n.target, n.program = id, program
	if requested := program.Container.Image; requested != "" && requested != n.image {
		if err := n.imageRecord.add(ctx, n.engine, id, config.Image, requested); err != nil {
			return err
		}
		if err := n.makeDataWritable(ctx, program.Container.Settings.User); err != nil {
			return err
		}
	}
	if err := n.engine.write(ctx, id, program.Container.Files); err != nil || !first {
		return err
	}
	return n.seedDataDirs(ctx)
}

// makeTarget changes the configuration of a container so that the node's faults reach it. The container
// joins the holder, mounts the node's volume, and starts through the gate and on the disk if the trial
// needs them. The program says which directories have volumes, and whether the image is the user's.
func (n *node) makeTarget(ctx context.Context, config *container.Config, host *container.HostConfig, program cluster.Program) error {
	image, err := n.engine.imageConfig(ctx, config.Image)
	if err != nil {
		return err
	}
	n.stopSignal, n.defaults = cmp.Or(config.StopSignal, image.StopSignal), image
	whole := image.CommandLine(config.Entrypoint, config.Cmd)
	if len(whole) == 0 {
		return fmt.Errorf("image %s has no default command; set the program that nodes run", config.Image)
	}
	onDisk := n.onDisk()
	if onDisk && n.target == "" {
		if err := n.chooseDataDirs(ctx, image.Volumes, program); err != nil {
			return err
		}
	}
	n.join(host)
	if !isMounted(program, n.volumeDir()) {
		host.Mounts = slices.Concat(host.Mounts, []mount.Mount{n.volume(n.name+"-data", n.volumeDir())})
	}
	if program.Init.HasCommand() {
		whole = []string{binary, "command"} // see writeFiles
		if err := n.fillGate(ctx); err != nil {
			return err
		}
	} else if !n.clocks && !onDisk {
		return nil
	}
	if onDisk {
		whole = slices.Concat([]string{binary, "disk"}, whole)
	}
	if n.clocks {
		whole = slices.Concat([]string{binary, "gate"}, whole)
	}
	config.Entrypoint, config.Cmd = whole[:2], whole[2:]
	if program.Container.Image != "" {
		host.Mounts = slices.Concat(host.Mounts, []mount.Mount{n.gateMount(true)})
	}
	return nil
}

// isMounted reports whether the program has a mount of its own at dir.
func isMounted(program cluster.Program, dir string) bool {
	_, tmpfs := program.Container.Settings.Tmpfs[dir]
	return tmpfs || program.Container.Volumes[dir] != ""
}
