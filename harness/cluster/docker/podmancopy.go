package docker

import (
	"archive/tar"
	"bufio"
	"cmp"
	"compress/gzip"
	"context"
	"errors"
	"io"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/moby/moby/client"
)

// A podmanClient copies files to and from containers as Docker does.
type podmanClient struct{ client.APIClient }

// CopyFromContainer names the entries after the directory. If that is a volume, Podman calls it "/".
func (p podmanClient) CopyFromContainer(ctx context.Context, id string, options client.CopyFromContainerOptions) (client.CopyFromContainerResult, error) {
	result, err := p.APIClient.CopyFromContainer(ctx, id, options)
	if err != nil {
		return result, err
	}
	original := result.Content
	renamed, writer := io.Pipe()
	go func() {
		defer original.Close()
		writer.CloseWithError(renameArchive(writer, original, func(name string) string {
			if path.IsAbs(name) {
				return path.Base(options.SourcePath) + name
			}
			return name
		}))
	}()
	result.Content = renamed
	return result, nil
}

// CopyToContainer makes one request for each mount. Podman unpacks a whole archive into the file system of its
// destination, where the mounts below that would hide some of the files.
func (p podmanClient) CopyToContainer(ctx context.Context, id string, options client.CopyToContainerOptions) (result client.CopyToContainerResult, err error) {
	mounts, err := mountPoints(ctx, p, id)
	if err != nil {
		return result, err
	}
	parts := archiveParts{}
	defer parts.close()
	if err := parts.split(options.Content, path.Join("/", options.DestinationPath), mounts); err != nil {
		return result, err
	}
	for _, dir := range slices.Sorted(maps.Keys(parts)) {
		options.DestinationPath = dir
		if options.Content, err = parts[dir].finish(); err != nil {
			return result, err
		}
		if result, err = p.APIClient.CopyToContainer(ctx, id, options); err != nil {
			return result, err
		}
	}
	return result, nil
}

// mountPoints returns where a container has mounts, with outer ones before those within them.
func mountPoints(ctx context.Context, api client.APIClient, id string) (dirs []string, err error) {
	inspected, err := api.ContainerInspect(ctx, id, client.ContainerInspectOptions{})
	for _, m := range inspected.Container.Mounts {
		dirs = append(dirs, path.Clean(m.Destination))
	}
	slices.Sort(dirs)
	return dirs, err
}

// archiveParts are tar archives, by the directory in which each is to be unpacked.
type archiveParts map[string]archivePart

type archivePart struct {
	file   *os.File
	writer *tar.Writer
}

// split adds each entry of an archive for destination to the part of the innermost mount that contains it.
// The archive may be compressed with gzip.
func (parts archiveParts) split(content io.Reader, destination string, mounts []string) error {
	buffered := bufio.NewReader(content)
	reader := tar.NewReader(buffered)
	if magic, _ := buffered.Peek(2); string(magic) == "\x1f\x8b" {
		plain, err := gzip.NewReader(buffered)
		if err != nil {
			return err
		}
		reader = tar.NewReader(plain)
	}
	for {
		header, err := reader.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		dir := destination
		for _, mount := range mounts {
			if len(mount) > len(dir) && strings.HasPrefix(path.Join(destination, header.Name), mount+"/") {
				dir = mount
			}
		}
		relative := func(name string) string {
			below := strings.TrimPrefix(path.Join(destination, name), dir)
			return cmp.Or(strings.TrimPrefix(below, "/"), ".")
		}
		header.Name, header.Format = relative(header.Name), tar.FormatPAX
		if header.Typeflag == tar.TypeLink {
			header.Linkname = relative(header.Linkname)
		}
		if err := parts.add(dir, header, reader); err != nil {
			return err
		}
	}
}

func (parts archiveParts) add(dir string, header *tar.Header, content io.Reader) error {
	if parts[dir].file == nil {
		file, err := os.CreateTemp("", "rashomon-copy-")
		if err != nil {
			return err
		}
		parts[dir] = archivePart{file, tar.NewWriter(file)}
		if err := os.Remove(file.Name()); err != nil {
			return err
		}
	}
	if err := parts[dir].writer.WriteHeader(header); err != nil {
		return err
	}
	_, err := io.Copy(parts[dir].writer, content)
	return err
}

func (parts archiveParts) close() {
	for _, part := range parts {
		part.file.Close()
	}
}

// finish ends the archive and returns it.
func (part archivePart) finish() (io.Reader, error) {
	if err := part.writer.Close(); err != nil {
		return nil, err
	}
	_, err := part.file.Seek(0, io.SeekStart)
	return io.NopCloser(part.file), err // A request would close the file.
}
