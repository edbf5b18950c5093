package docker

import (
	"context"
	"errors"
	"fmt"
	"reflect"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
	"github.com/testcontainers/testcontainers-go"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// engineLog is the log that wait strategies and log consumers read. The run's own logs do not depend on it.
var engineLog = container.LogConfig{Type: "json-file", Config: map[string]string{"max-size": "32m", "max-file": "2"}}

// aliasRepository begins the temporary names that images get for withoutRyuk.
func (s session) aliasRepository() string { return "rashomon.invalid/" + string(s) }

// create calls the user's function, which creates and starts the node's container.
func (n *customNode) create(ctx context.Context, program cluster.Program) error {
	image := n.described.image
	if program.Container.Image != "" {
		var err error
		if image, err = n.imageOf(ctx, program.Container, nil); err != nil {
			return err
		}
	}
	alias, err := n.alias(ctx, image)
	if err != nil {
		return err
	}
	var name string
	o := &option{engine: n.engine}
	o.customize = func(request *testcontainers.GenericContainerRequest) error {
		if !reflect.DeepEqual(request.BuildArgs, n.described.buildArgs) {
			return errChanged("BuildArgs")
		}
		name, request.Name = request.Name, n.session.name(n.name)
		request.Networks = nil // Testcontainers would connect the container to them.
		request.Image, request.FromDockerfile, request.ImageSubstitutors, request.AlwaysPullImage = alias, testcontainers.FromDockerfile{}, nil, false
		request.ImagePlatform = "" // See imageForPlatform.
		n.session.label(&request.Labels)
		return n.run.rewind(request)
	}
	o.creating = func(ctx context.Context, d draft) error {
		d.config.Image = image
		return n.adopt(ctx, d, name, o.networks, program)
	}
	o.created = func(ctx context.Context, created testcontainers.Container) error {
		return n.takeOver(ctx, created, image, o.draft)
	}
	started, err := o.call(ctx, n.run.start, n.spec.Services.Apply(n.place))
	if err != nil {
		return err
	}
	n.mu.Lock()
	n.returned = started
	own := n.own
	n.mu.Unlock()
	if own == nil {
		return errors.New("the function that starts the node returned no error, although it has created no container")
	} else if !own.IsRunning() { // The request said not to start it.
		return guarded(ctx, func() error { return own.Start(ctx) })
	}
	return nil
}

// alias gives the image a name for which testcontainers does not start Ryuk, until the cluster is closed.
func (n *customNode) alias(ctx context.Context, image string) (string, error) {
	if !n.described.built {
		inspected, err := n.engine.api.ImageInspect(ctx, image)
		if err != nil {
			return "", err
		} else if len(inspected.RepoTags)+len(inspected.RepoDigests) == 0 { // Removing its only name would remove it.
			return "", fmt.Errorf("the image %s has no name; give it one with docker tag", image)
		}
	}
	alias := n.session.aliasRepository() + "/" + n.name + withoutRyuk
	_, err := n.engine.api.ImageTag(ctx, client.ImageTagOptions{Source: image, Target: alias})
	return alias, err
}

func errChanged(field string) error {
	return fmt.Errorf("%s differs between two calls of the function that starts the node; it must not depend on the nodes' addresses, and anything random, such as a free port, must be chosen outside the function", field)
}

// adopt turns the container that testcontainers is about to create into the node's target.
func (n *customNode) adopt(ctx context.Context, d draft, name string, networks []string, program cluster.Program) error {
	if err := d.check(); err != nil {
		return err
	}
	settings, err := d.takeNetwork(name, networks)
	if err != nil {
		return err
	}
	if program.Container.Image != "" && len(d.request.ExposedPorts) == 0 { // Another version may expose other ports.
		settings.Ports = n.described.network.Ports
	}
	for field, value := range reflect.ValueOf(settings).Fields() {
		if !reflect.DeepEqual(value.Interface(), reflect.ValueOf(n.described.network).FieldByIndex(field.Index).Interface()) {
			return errChanged(field.Name)
		}
	}
	n.session.label(&d.config.Labels)
	d.host.AutoRemove = false // The container must survive its restarts, and is removed with the cluster.
	if d.host.LogConfig.Type == "" {
		d.host.LogConfig = engineLog
	}
	var volumes []string
	program.Container, volumes = d.storage()
	for _, volume := range volumes { // One that exists keeps its labels, and so outlives the trial.
		if _, err := n.engine.api.VolumeCreate(ctx, client.VolumeCreateOptions{Name: volume, Labels: n.session.labels()}); err != nil {
			return err
		}
	}
	defer n.life.Hold()()
	if err := n.makeTarget(ctx, d.config, d.host, program); err != nil {
		return err
	}
	return n.createVolumes(ctx, d.host.Mounts)
}

// takeOver makes every further request about a new container go through the node.
func (n *customNode) takeOver(ctx context.Context, created testcontainers.Container, image string, d draft) error {
	own, ok := created.(*testcontainers.DockerContainer)
	if !ok {
		return fmt.Errorf("testcontainers has created a %T, not a Docker container", created)
	}
	own.Image = image
	own.SetProvider(newProvider(nodeClient{APIClient: n.engine.api, node: n}))
	n.mu.Lock()
	n.own, n.returned, n.hooks = own, nil, d.request.LifecycleHooks
	n.mu.Unlock()
	if own.WaitingFor != nil {
		own.WaitingFor = restartStrategy{own.WaitingFor, n, own}
	}
	defer n.life.Hold()()
	n.stale = n.stale || n.target == "" // The first start creates the data directories.
	n.target = own.ID
	if err := n.imageRecord.add(ctx, n.engine, own.ID, image, image); err != nil || d.host.ReadonlyRootfs {
		return err
	}
	if !isMounted(cluster.Program{Container: n.described.storage}, data) {
		if err := n.makeDataWritable(ctx, d.config.User); err != nil {
			return err
		}
	}
	writable := map[string][]byte{} // by any user
	// A tmpfs takes the mode of its mount point. One that the runtime creates would be root's alone after a restart.
	for dir := range n.described.storage.Settings.Tmpfs {
		if _, err := n.engine.api.ContainerStatPath(ctx, own.ID, client.ContainerStatPathOptions{Path: dir}); errdefs.IsNotFound(err) {
			writable[dir+"/"] = nil
		}
	}
	return n.engine.write(ctx, own.ID, writable)
}
