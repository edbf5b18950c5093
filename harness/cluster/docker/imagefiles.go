package docker

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/live"
	"github.com/rashomon-io/rashomon/internal/build/imagefiles"
)

func init() {
	imagefiles.Register(func(ctx context.Context, progress func(string)) (imagefiles.Engine, error) {
		e, err := connect(ctx)
		return exporter{e, progress}, err
	})
}

// An exporter supplies the images of the simulation. Its connection ends with its process.
type exporter struct {
	*engine
	progress func(string)
}

func (e exporter) Resolve(ctx context.Context, wanted cluster.Container, builds map[string]cluster.Build) (image imagefiles.Image, built bool, err error) {
	c := &containers{engine: e.engine, spec: cluster.Spec{Progress: e.progress, Services: cluster.Services{Builds: builds}}}
	if err := c.buildImages(ctx); err != nil {
		return image, false, err
	}
	name, err := c.imageOf(ctx, wanted, e.progress)
	if err != nil {
		return image, false, err
	}
	if name == wanted.Equivalent {
		c.report("image %s is not available locally; using %s instead", wanted.Image, name)
	}
	image, err = e.imageConfig(ctx, name)
	return image, c.built[wanted.Image] != "", err
}

// Export uses a container that never starts. The engine exports it without mounting its volumes, so the
// archive has the image's own files at their paths.
func (e exporter) Export(ctx context.Context, id string, read func(io.Reader) error) (err error) {
	defer live.Step(e.progress, "copying the image's files")()
	creating, cancel := uninterrupted(ctx)
	defer cancel()
	if err := e.sweep(creating); err != nil {
		return fmt.Errorf("clean up after earlier trials: %w", err)
	}
	s := newSession()
	created, err := e.api.ContainerCreate(creating, client.ContainerCreateOptions{
		Name:       s.name("export"),
		Config:     &container.Config{Image: id, Entrypoint: []string{"/never-started"}, Labels: s.labels()},
		HostConfig: &container.HostConfig{NetworkMode: "none"},
	})
	if err != nil {
		return err
	}
	defer func() {
		ctx, cancel := uninterrupted(ctx)
		defer cancel()
		_, failed := e.api.ContainerRemove(ctx, created.ID, client.ContainerRemoveOptions{Force: true, RemoveVolumes: true})
		err = errors.Join(err, unlessGone(failed))
	}()
	files, err := e.api.ContainerExport(ctx, created.ID, client.ContainerExportOptions{})
	if err != nil {
		return err
	}
	defer files.Close()
	return read(files)
}
