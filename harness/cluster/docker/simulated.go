package docker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/api/types/network"
	"github.com/testcontainers/testcontainers-go"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/containerrules"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/build/equivalent"
	"github.com/rashomon-io/rashomon/internal/build/imagefiles"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// Simulated returns a simulation in which this world's requests describe the nodes.
func (w *customWorld) Simulated(simulation worlds.Deterministic) cluster.World {
	return simulatedWorld{simulation, w.run}
}

// A simulatedWorld converts requests of testcontainers-go to the programs that the simulation runs.
type simulatedWorld struct {
	worlds.Deterministic
	run *nodeCode
}

// Simulated returns w, so that asking for the simulation again keeps the nodes' description.
func (w simulatedWorld) Simulated(worlds.Deterministic) cluster.World { return w }

func (w simulatedWorld) Build(ctx context.Context, spec cluster.Spec) (cluster.Cluster, error) {
	target, port, waits := spec, cmp.Or(spec.Services.Port, containerrules.UsualPort), map[cluster.Node]startWait{}
	spec.Services.Hosts, spec.Services.Builds = map[string]cluster.Host{}, map[string]cluster.Build{}
	spec.Services.Checks = map[string]cluster.Check{}
	maps.Copy(spec.Services.Checks, target.Services.Checks)
	maps.Copy(spec.Services.Hosts, target.Services.Hosts)
	for _, name := range spec.Nodes {
		if !w.run.describes(spec.Roles[name]) {
			continue
		}
		node, err := w.describe(ctx, target, provisionalPlace(spec, name, port, port))
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		if _, given := spec.Services.Checks[name]; !given && !isDisabled(node.health) {
			spec.Services.Checks[name] = checkOf(node.health)
		}
		if given := target.Services.Hosts[name].Ports; spec.Services.Port != 0 || given != nil {
			node.host.Ports = given
		}
		spec.Services.Hosts[name] = node.host
		if node.build.Context != "" {
			spec.Services.Builds[node.program.Container.Image] = node.build
		}
	}
	spec.Program = func(place cluster.Place) cluster.Program {
		if !w.run.describes(place.Roles[place.Node]) {
			return target.Program(place)
		}
		node, err := w.describe(context.WithoutCancel(ctx), target, place)
		if err != nil {
			panic(err) // Spec.ProgramAt returns it.
		}
		waits[place.Node] = node.wait
		return node.program
	}
	built, err := w.Deterministic.Build(ctx, spec)
	if err != nil {
		return nil, err
	}
	return awaitedCluster{built, spec.Logs, waits, map[cluster.Node]bool{}}, nil
}

// A recorder is the option of a simulated node. Only a function that creates no container can use it.
type recorder struct {
	request testcontainers.GenericContainerRequest
}

var errModule = errors.New("a testcontainers module starts its container in Docker, so it cannot be simulated; use containers.Nodes or System.Image")

func (*recorder) Customize(*testcontainers.GenericContainerRequest) error { return errModule }

// Record is what containers.Nodes calls in place of Customize.
func (r *recorder) Record(request testcontainers.GenericContainerRequest) { r.request = request }

// A simulatedNode is what a request says in the terms of package cluster.
type simulatedNode struct {
	program cluster.Program
	host    cluster.Host
	build   cluster.Build // zero unless the request has a Dockerfile
	wait    startWait
	health  *container.HealthConfig // nil means the image's
}

// describe calls the user's function, and converts its request.
func (w simulatedWorld) describe(ctx context.Context, target cluster.Spec, place cluster.Place) (node simulatedNode, err error) {
	var option recorder
	err = guarded(ctx, func() error {
		_, err := w.run.start(ctx, place, &option)
		return err
	})
	if errors.Is(err, errModule) {
		return node, errModule
	} else if err != nil {
		return node, err
	}
	r := &option.request
	if node.program, err = target.ProgramAt(place); err != nil {
		return node, err
	}
	d := draftOf(r.ContainerRequest)
	if err := cmp.Or(checkCustomProgram(node.program), checkRequest(r), d.check(), w.run.rewind(r)); err != nil {
		return node, err
	}
	settings, err := d.takeNetwork(r.Name, nil)
	if err = cmp.Or(err, d.checkSimulated(settings), node.setImage(r.ContainerRequest, d.config.Image, place.Node), node.setFiles(r.Files)); err != nil {
		return node, err
	}
	node.host = cluster.Host{Name: settings.Hostname, Aliases: settings.Endpoint.Aliases, Knows: settings.ExtraHosts, Ports: map[string]int{"": d.firstPort()}}
	node.health = d.config.Healthcheck
	node.wait = startWait{r.WaitingFor, r.ExposedPorts}
	return node, node.setProcess(d, place.Node)
}

// draftOf returns what testcontainers would send to the engine.
func draftOf(r testcontainers.ContainerRequest) draft {
	d := draft{
		request: r, config: &container.Config{Image: r.Image, Entrypoint: r.Entrypoint, Cmd: r.Cmd},
		host: &container.HostConfig{Tmpfs: r.Tmpfs, Mounts: r.Mounts.PrepareMounts()}, endpoints: map[string]*network.EndpointSettings{},
	}
	for _, name := range slices.Sorted(maps.Keys(r.Env)) {
		d.config.Env = append(d.config.Env, name+"="+r.Env[name])
	}
	for _, name := range r.Networks {
		d.endpoints[name] = &network.EndpointSettings{}
	}
	applyDeprecatedConfig(r, d.config)
	applyDeprecatedHostConfig(r, d.host)
	if r.ConfigModifier != nil {
		r.ConfigModifier(d.config)
	}
	if r.HostConfigModifier != nil {
		r.HostConfigModifier(d.host)
	}
	if r.EndpointSettingsModifier != nil {
		r.EndpointSettingsModifier(d.endpoints)
	}
	return d
}

// checkSimulated refuses each setting that the conversion does not apply, except those that no node could notice.
func (d draft) checkSimulated(settings networkSettings) error {
	others := slices.Concat(
		otherFields(d.request, "Image", "ImageSubstitutors", "Entrypoint", "Cmd", "Env", "ExposedPorts", "Labels", "Mounts", "Tmpfs", "WaitingFor", "Name",
			"Networks", "NetworkAliases", "Files", "Context", "Dockerfile", "BuildArgs", "KeepImage", "ConfigModifier", "HostConfigModifier", "EndpointSettingsModifier",
			"Hostname", "WorkingDir", "User", "ExtraHosts", "Privileged", "NetworkMode", "Resources", "AutoRemove", "Binds", "ShmSize", "CapAdd", "CapDrop"),
		otherFields(*d.config, "Image", "Entrypoint", "Cmd", "Env", "User", "WorkingDir", "Labels", "Healthcheck"),
		otherFields(*d.host, "Mounts", "Binds", "Tmpfs", "NetworkMode", "AutoRemove", "CapAdd", "CapDrop", "GroupAdd", "Ulimits", "Memory", "ShmSize"),
		otherFields(settings, "Network", "Endpoint", "Hostname", "ExtraHosts"), otherFields(settings.Endpoint, "Aliases"),
	)
	if len(others) > 0 {
		return fmt.Errorf("the simulation cannot apply the request's %s; remove that, or run the test in Docker", plural.And(others))
	}
	return nil
}

// otherFields returns the names of a struct's fields that are set, except the known ones.
func otherFields[T any](settings T, known ...string) (names []string) {
	for _, field := range reflect.VisibleFields(reflect.TypeFor[T]()) {
		value := reflect.ValueOf(settings).FieldByIndex(field.Index)
		empty := value.IsZero() || (value.Kind() == reflect.Slice || value.Kind() == reflect.Map) && value.Len() == 0
		if !empty && field.IsExported() && !field.Anonymous && !slices.Contains(known, field.Name) {
			names = append(names, field.Name)
		}
	}
	return names
}

// setImage chooses the node's image, unless its target has replaced that.
func (n *simulatedNode) setImage(r testcontainers.ContainerRequest, image string, node cluster.Node) (err error) {
	n.program.Container.Only = true
	switch {
	case n.program.Container.Image != "":
		return nil
	case r.ShouldBuildImage():
		image, n.build.Args = "the Dockerfile of "+node, map[string]string{}
		n.build.Context, err = filepath.Abs(r.Context)
		n.build.Dockerfile = filepath.Join(n.build.Context, r.GetDockerfile())
		for name, value := range r.BuildArgs {
			if value != nil {
				n.build.Args[name] = *value
			}
		}
	case image == "":
		return errNoImage
	default:
		for i := 0; i < len(r.ImageSubstitutors) && err == nil; i++ {
			image, err = r.ImageSubstitutors[i].Substitute(image)
		}
	}
	n.program.Container.Image, n.program.Container.Equivalent = image, equivalent.Of(image)
	return err
}

func (n *simulatedNode) setFiles(files []testcontainers.ContainerFile) (err error) {
	contents := map[string][]byte{}
	n.program.Container.Files = contents
	for _, file := range files {
		if file.Reader != nil {
			contents[file.ContainerFilePath], err = io.ReadAll(file.Reader)
		} else {
			contents[file.ContainerFilePath], err = os.ReadFile(file.HostFilePath)
		}
		if err != nil {
			return fmt.Errorf("read the file for %s: %w", file.ContainerFilePath, err)
		}
	}
	return nil
}

// setProcess sets the node's command, user, limits and mounts.
func (n *simulatedNode) setProcess(d draft, node cluster.Node) error {
	p, config, host := &n.program, d.config, d.host
	p.Args, p.Env = config.Cmd, config.Env
	if len(config.Entrypoint) > 0 {
		words := new(imagefiles.Image).CommandLine(config.Entrypoint, config.Cmd)
		if len(words) == 0 {
			return errors.New("the node has an empty entrypoint and no command")
		}
		p.Path, p.Args = words[0], words[1:]
	}
	storage, _ := d.storage()
	for _, dir := range slices.Sorted(maps.Keys(storage.Volumes)) {
		switch storage.Volumes[dir] {
		case hostMount:
			return fmt.Errorf("the simulation cannot mount %s from the host or read-only; copy its files with WithFiles", dir)
		case anonymousVolume:
			storage.Volumes[dir] = node + dir
		}
	}
	p.Container.Volumes, p.Container.Settings = storage.Volumes, cluster.Settings{
		User: config.User, GroupAdd: host.GroupAdd, WorkDir: config.WorkingDir, CapAdd: host.CapAdd, CapDrop: host.CapDrop,
		Tmpfs: storage.Settings.Tmpfs, Ulimits: map[string][2]int64{}, Memory: host.Memory, ShmSize: host.ShmSize,
	}
	for _, limit := range host.Ulimits {
		p.Container.Settings.Ulimits[limit.Name] = [2]int64{limit.Soft, limit.Hard}
	}
	return nil
}
