package docker

import (
	"archive/tar"
	"context"
	"io"
	"slices"
	"strings"
	"sync"

	"github.com/moby/moby/client"

	"github.com/rashomon-io/rashomon/harness/history"
)

// Package images marks its local equivalents with these labels, and lists their Debian packages in this file.
const (
	equivalentLabel = "io.rashomon.image"
	moduleLabel     = "io.rashomon.module"
	packagesFile    = "/etc/rashomon-packages"
)

// An imageRecord lists the images from which targets have been created.
type imageRecord struct {
	mu     sync.Mutex
	images []history.Software
}

// Images returns the images of the nodes so far. The harness records them in the run.
func (r *imageRecord) Images() []history.Software {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.images)
}

// add records the image of a container, unless it is listed. Requested is the image that the target names.
func (r *imageRecord) add(ctx context.Context, e *engine, container, image, requested string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	inspected, err := e.api.ImageInspect(ctx, image)
	if err != nil {
		return err
	}
	software := history.Software{Image: image, Digest: inspected.ID}
	if len(inspected.RepoDigests) > 0 {
		_, software.Digest, _ = strings.Cut(inspected.RepoDigests[0], "@")
	}
	if slices.ContainsFunc(r.images, func(listed history.Software) bool { return listed.Digest == software.Digest }) {
		return nil
	}
	if image == inspected.ID {
		software.Image = "built from a Dockerfile"
	} else if requested != image {
		software.Requested = requested
	}
	if config := inspected.Config; config != nil && config.Labels[equivalentLabel] != "" {
		software.Version = config.Labels[moduleLabel]
		if software.Version == "" {
			software.Version = e.debianPackages(ctx, container)
		}
	}
	r.images = append(r.images, software)
	return nil
}

// debianPackages returns the names and versions of the packages in a local equivalent, or "".
func (e *engine) debianPackages(ctx context.Context, container string) string {
	const limit = 1000 // bytes
	packed, err := e.api.CopyFromContainer(ctx, container, client.CopyFromContainerOptions{SourcePath: packagesFile})
	if err != nil {
		return ""
	}
	defer func() { _ = packed.Content.Close() }() // It was only read.
	file := tar.NewReader(packed.Content)
	if _, err := file.Next(); err != nil {
		return ""
	}
	list, _ := io.ReadAll(io.LimitReader(file, limit)) // A part of it is still true.
	return strings.NewReplacer("\t", " ", "\n", ", ").Replace(strings.TrimSpace(string(list)))
}
