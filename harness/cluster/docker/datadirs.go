package docker

import (
	"archive/tar"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/containerd/errdefs"
	"github.com/moby/moby/client"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/docker/agent"
)

// # Data directories
//
// A node has one fault-injecting disk, which is stored in its volume. Normally that volume is
// Place.Data itself. If disks may be faulted and the node has further data directories, the
// volume is mounted at agent.DiskRoot instead, and holds each directory, Place.Data included,
// under its absolute path. The agent binds them into place at every start. This keeps
// Place.Data empty for programs that require it.

// notData are the places where an image's volumes hold logs or runtime state.
var notData = []string{"/logs", "/var/log", "/run", "/var/run"}

// within reports whether name is dir or lies below it. Both are clean absolute paths.
func within(name, dir string) bool { return name == dir || strings.HasPrefix(name, dir+"/") }

func withinAny(name string, dirs []string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool { return within(name, dir) })
}

// sharedVolumes returns the names of the volumes that more than one program mounts.
func sharedVolumes(groups ...map[string]cluster.Program) map[string]bool {
	seen, shared := map[string]bool{}, map[string]bool{}
	for _, programs := range groups {
		for _, program := range programs {
			for _, volume := range program.Container.Volumes {
				shared[volume], seen[volume] = seen[volume], true
			}
		}
	}
	return shared
}

// concurrentVolumes returns the names of the volumes that programs may use at the same time. A volume
// that one node shares only with jobs that complete before it starts is that node's own.
func concurrentVolumes(nodes map[cluster.Node]cluster.Program, services cluster.Services) map[string]bool {
	shared := sharedVolumes(nodes, services.Companions)
	for node, program := range nodes {
		others := maps.Clone(services.Companions)
		maps.DeleteFunc(others, func(name string, _ cluster.Program) bool { return services.After[node][name] == cluster.Completed })
		concurrent := sharedVolumes(nodes, others)
		for _, volume := range program.Container.Volumes {
			shared[volume] = concurrent[volume]
		}
	}
	return shared
}

// dataDirs returns the directories to put on a node's disk: Place.Data and those that the
// program names, or else the volumes of the program and its image. None lies within another.
// It returns nil if Place.Data is the only one, and the program mounts no volume of its own there.
func dataDirs(program cluster.Program, imageVolumes []string, shared map[string]bool) ([]string, error) {
	// Binding a directory would hide these mounts, or replace them with something durable and private.
	reserved := map[string]string{path.Dir(binary): "rashomon's own directory", agent.DiskRoot: "rashomon's own directory"}
	for dir := range program.Container.Settings.Tmpfs {
		reserved[path.Clean(dir)] = "a tmpfs"
	}
	for dir, volume := range program.Container.Volumes {
		if shared[volume] {
			reserved[path.Clean(dir)] = "a volume that is shared with another container or with the host"
		}
	}
	if why := reserved[data]; why != "" {
		return nil, fmt.Errorf("cannot inject disk faults into the data directory %s, which is %s; give each node its own volume, or run without disk faults", data, why)
	}
	candidates, named := program.DataDirs, program.DataDirs != nil
	if !named {
		candidates = slices.Concat(imageVolumes, slices.Collect(maps.Keys(program.Container.Volumes)))
	}
	dirs, mounts := []string{data}, slices.Sorted(maps.Keys(reserved))
	for _, dir := range candidates {
		dir = path.Join("/", dir)
		i := slices.IndexFunc(mounts, func(mount string) bool { return within(dir, mount) || within(mount, dir) })
		switch {
		case within(dir, data):
		case i >= 0 && named:
			return nil, fmt.Errorf("cannot inject disk faults into the data directory %s: %s is %s", dir, mounts[i], reserved[mounts[i]])
		case named || i < 0 && dir != "/" && !withinAny(dir, notData):
			dirs = append(dirs, dir)
		}
	}
	slices.Sort(dirs)
	var outermost []string
	for _, dir := range dirs {
		if !withinAny(dir, outermost) {
			outermost = append(outermost, dir)
		}
	}
	if len(outermost) == 1 && program.Container.Volumes[data] == "" {
		return nil, nil
	}
	return outermost, nil
}

// chooseDataDirs sets the node's data directories, and passes them to its agent.
func (n *node) chooseDataDirs(ctx context.Context, volumes []string, program cluster.Program) (err error) {
	if n.dataDirs, err = dataDirs(program, volumes, n.shared); err != nil || n.dataDirs == nil {
		return err
	}
	_, err = n.agent.Do(ctx, agent.Request{Bind: &agent.BindRequest{Dirs: n.dataDirs}})
	return err
}

// volumeDir returns where the target's container mounts the node's volume.
func (n *node) volumeDir() string {
	if n.dataDirs == nil {
		return data
	}
	return agent.DiskRoot
}

// stored returns the path at which the engine finds a file of the target. The engine does not
// see the agent's mounts. A relative name is within Place.Data.
func (n *node) stored(name string) string {
	absolute := name
	if !path.IsAbs(name) {
		absolute = data + "/" + name
	}
	if withinAny(absolute, n.dataDirs) {
		return agent.DiskRoot + absolute
	}
	return absolute
}

// writeFiles writes the files of the program that runs next, and its command if the container reads that
// from a file. Any user can change Init.Files, and their directories within Place.Data.
func (n *node) writeFiles(ctx context.Context, next cluster.Program) error {
	once, stored := map[string][]byte{}, map[string][]byte{}
	for name, content := range next.Init.Files {
		once[n.stored(name)] = content
		for dir := path.Dir(name); dir != "." && !path.IsAbs(dir); dir = path.Dir(dir) {
			once[n.stored(dir)+"/"] = nil
		}
	}
	for name, content := range next.Files {
		stored[n.stored(name)] = content
		n.given.Store(n.stored(name), true)
	}
	if n.program.Init.HasCommand() {
		var entrypoint []string // nil means the image's
		if next.Path != "" {
			entrypoint = []string{next.Path}
		}
		stored[agent.CommandFile] = []byte(strings.Join(n.defaults.commandLine(entrypoint, next.Args), "\x00"))
	}
	return errors.Join(n.engine.writeMode(ctx, n.target, once, 0o777), n.engine.write(ctx, n.target, stored))
}

// seedDataDirs copies what a new container has in its data directories to the node's volume,
// with owners and modes. A directory that the image lacks is created writable for all.
func (n *node) seedDataDirs(ctx context.Context) error {
	for _, dir := range n.dataDirs {
		err := n.seed(ctx, dir)
		if errdefs.IsNotFound(err) {
			err = n.engine.write(ctx, n.target, map[string][]byte{dir + "/": nil, n.stored(dir) + "/": nil})
		}
		if err != nil {
			return fmt.Errorf("copy the data directory %s to the fault-injection disk: %w", dir, err)
		}
	}
	return nil
}

func (n *node) seed(ctx context.Context, dir string) error {
	// The engine locks a container during a copy, so the first must end before the second starts.
	buffer, err := os.CreateTemp("", "rashomon-seed-")
	if err != nil {
		return err
	}
	defer buffer.Close()
	if err := os.Remove(buffer.Name()); err != nil {
		return err
	}
	packed, err := n.engine.api.CopyFromContainer(ctx, n.target, client.CopyFromContainerOptions{SourcePath: dir + "/."})
	if err != nil {
		return err
	}
	toDisk := func(name string) string { // Every name starts with that of the directory.
		_, below, _ := strings.Cut(name, "/")
		return path.Join(n.stored(dir)[1:], below)
	}
	if err := errors.Join(renameArchive(buffer, packed.Content, toDisk), packed.Content.Close()); err != nil {
		return err
	}
	if _, err := buffer.Seek(0, io.SeekStart); err != nil {
		return err
	}
	// The request must not close the file, which a deferred call does.
	_, err = n.engine.api.CopyToContainer(ctx, n.target, client.CopyToContainerOptions{DestinationPath: "/", Content: io.NopCloser(buffer)})
	return err
}

// renameArchive copies a tar archive, renaming each entry.
func renameArchive(to io.Writer, from io.Reader, move func(name string) string) error {
	reader, writer := tar.NewReader(from), tar.NewWriter(to)
	for {
		header, err := reader.Next()
		if errors.Is(err, io.EOF) {
			return writer.Close()
		}
		if err != nil {
			return err
		}
		header.Name, header.Format = move(header.Name), tar.FormatPAX
		if header.Typeflag == tar.TypeLink {
			header.Linkname = move(header.Linkname)
		}
		if err := writer.WriteHeader(header); err != nil {
			return err
		}
		if _, err := io.Copy(writer, reader); err != nil {
			return err
		}
	}
}
