package docker

import (
	"archive/tar"
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/client"
)

// makeDataWritable lets the user of a new target write to Place.Data. If the image gives that directory to a
// user other than root, it stays as it is, unless the container has another user than the image. Otherwise it
// becomes writable for all, because an entry point may switch to any user.
func (n *node) makeDataWritable(ctx context.Context, user string) error {
	dir, err := n.engine.statDir(ctx, n.target, data)
	if errdefs.IsNotFound(err) {
		dir, err = &tar.Header{}, nil
	}
	if err != nil {
		return fmt.Errorf("find the owner of %s: %w", data, err)
	}
	if dir.Uid != 0 && (user == "" || user == n.defaults.User) {
		return nil
	}
	var content bytes.Buffer
	writer := tar.NewWriter(&content)
	err = writer.WriteHeader(&tar.Header{Typeflag: tar.TypeDir, Name: data[1:] + "/", Mode: 0o777, Uid: dir.Uid, Gid: dir.Gid})
	if err := errors.Join(err, writer.Close()); err != nil {
		return err
	}
	_, err = n.engine.api.CopyToContainer(ctx, n.target, client.CopyToContainerOptions{DestinationPath: "/", Content: &content})
	return err
}

// statDir describes a directory of a container. ContainerStatPath would leave out its owner.
func (e *engine) statDir(ctx context.Context, container, dir string) (*tar.Header, error) {
	packed, err := e.api.CopyFromContainer(ctx, container, client.CopyFromContainerOptions{SourcePath: dir})
	if err != nil {
		return nil, err
	}
	defer packed.Content.Close()
	return tar.NewReader(packed.Content).Next()
}
