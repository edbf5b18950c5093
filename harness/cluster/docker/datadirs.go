package docker

import (
	"archive/tar"
	"context"
	"errors"
	"io"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/agent"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/containerrules"
)

// # Data directories
//
// A node has one fault-injecting disk, which is stored in its volume. Normally that volume is
// Place.Data itself. If disks may be faulted and the node has further data directories, the
// volume is mounted at agent.DiskRoot instead, and holds each directory, Place.Data included,
// under its absolute path. The agent binds them into place at every start. This keeps
// Place.Data empty for programs that require it.

// dataDirs returns the directories to put on a node's disk, or nil if Place.Data is the only one and has no other
// volume at or below it. The disk would hide the files of such a volume, so they must be copied.
func dataDirs(program cluster.Program, imageVolumes []string, shared map[string]bool) ([]string, error) {
	dirs, err := containerrules.DataDirs(program, imageVolumes, shared, path.Dir(binary), agent.DiskRoot)
	volumes := slices.Concat(imageVolumes, slices.Collect(maps.Keys(program.Container.Volumes)))
	nested := slices.ContainsFunc(volumes, func(dir string) bool { return strings.HasPrefix(path.Join("/", dir), data+"/") })
	if len(dirs) == 1 && program.Container.Volumes[data] == "" && !nested {
		return nil, nil
	}
	return dirs, err
}

// chooseDataDirs sets the node's data directories, and passes them to its agent.
func (n *node) chooseDataDirs(ctx context.Context, volumes []string, program cluster.Program) (err error) {
	n.dataDirs, err = dataDirs(program, volumes, n.shared)
	if err != nil || n.dataDirs == nil {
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
	if containerrules.WithinAny(absolute, n.dataDirs) {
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
		stored[agent.CommandFile] = []byte(strings.Join(n.defaults.CommandLine(entrypoint, next.Args), "\x00"))
	}
	return errors.Join(n.engine.writeMode(ctx, n.target, once, 0o777), n.engine.write(ctx, n.target, stored))
}

// seedDataDirs creates the data directories in the node's volume, writable for all. At the first start, the agent
// gives each the owner, mode and files that the container has there.
func (n *node) seedDataDirs(ctx context.Context) error {
	dirs := map[string][]byte{}
	for _, dir := range n.dataDirs {
		dirs[n.stored(dir)+"/"] = nil
	}
	return n.engine.write(ctx, n.target, dirs)
}

// HarmDisk implements cluster.Injector. A wipe also replaces the target's container, at its next start.
func (c *containers) HarmDisk(ctx context.Context, name cluster.Node, harm cluster.Harm) error {
	err := c.Injector.HarmDisk(ctx, name, harm)
	if err == nil && harm == cluster.Wiped {
		c.nodes[name].wiped.Store(true)
	}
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
