package docker

import (
	"context"
	"fmt"
	"strings"

	"github.com/containerd/platforms"
	"github.com/moby/moby/api/types/container"
	"github.com/moby/moby/client"
)

// imageForPlatform returns an image that needs no platform to be named, and is that of the draft's ImagePlatform.
//
// In the containerd store, one name and ID can stand for several platforms, and every request without a platform
// gets the engine's own. Another one is therefore copied to an image of the session, which shares its layers.
func (n *node) imageForPlatform(ctx context.Context, d draft) (string, error) {
	image := d.config.Image
	if d.request.ImagePlatform == "" || d.request.ShouldBuildImage() {
		return image, nil
	}
	wanted, err := platforms.Parse(d.request.ImagePlatform)
	if err != nil {
		return "", err
	}
	ctx, cancel := uninterrupted(ctx)
	defer cancel()
	usual, err := n.engine.api.ImageInspect(ctx, image)
	if err != nil {
		return "", err
	}
	if usual.Architecture == wanted.Architecture && (wanted.Variant == "" || usual.Variant == wanted.Variant) {
		return image, nil
	}
	config := &container.Config{Image: image, Labels: n.session.labels()}
	if usual.Config == nil || len(usual.Config.Entrypoint)+len(usual.Config.Cmd) == 0 {
		config.Cmd = []string{"/never-started"} // The engine requires one, and the request replaces it.
	}
	created, err := n.engine.api.ContainerCreate(ctx, client.ContainerCreateOptions{Name: n.session.name(n.name + "-platform"), Config: config, Platform: &wanted})
	if err != nil {
		return "", fmt.Errorf("image %s for %s: %w", image, d.request.ImagePlatform, err)
	}
	name := n.session.aliasRepository() + "/" + n.name + ":" + strings.ReplaceAll(platforms.Format(wanted), "/", "-")
	_, err = n.engine.api.ContainerCommit(ctx, created.ID, client.ContainerCommitOptions{Reference: name})
	return name, err
}
