package containerrules

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// Data is Place.Data in a container.
const Data = "/data"

// notData are the places where an image's volumes hold logs or runtime state.
var notData = []string{"/logs", "/var/log", "/run", "/var/run"}

// within reports whether name is dir or lies below it. Both are clean absolute paths.
func within(name, dir string) bool { return name == dir || strings.HasPrefix(name, dir+"/") }

// WithinAny reports whether name is one of dirs or lies below one.
func WithinAny(name string, dirs []string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool { return within(name, dir) })
}

// SharedVolumes returns the names of the volumes that more than one program mounts.
func SharedVolumes(groups ...map[string]cluster.Program) map[string]bool {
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

// ConcurrentVolumes returns the names of the volumes that programs may use at the same time. A volume
// that one node shares only with jobs that complete before it starts is that node's own.
func ConcurrentVolumes(nodes map[cluster.Node]cluster.Program, services cluster.Services) map[string]bool {
	shared := SharedVolumes(nodes, services.Companions)
	for node, program := range nodes {
		others := maps.Clone(services.Companions)
		maps.DeleteFunc(others, func(name string, _ cluster.Program) bool { return services.After[node][name] == cluster.Completed })
		concurrent := SharedVolumes(nodes, others)
		for _, volume := range program.Container.Volumes {
			shared[volume] = concurrent[volume]
		}
	}
	return shared
}

// DataDirs returns the directories to put on a node's disk: Place.Data and those that the
// program names, or else the volumes of the program and its image. None lies within another.
// Own are directories that the world itself uses.
func DataDirs(program cluster.Program, imageVolumes []string, shared map[string]bool, own ...string) ([]string, error) {
	// Binding a directory would hide these mounts, or replace them with something durable and private.
	reserved := map[string]string{}
	for _, dir := range own {
		reserved[dir] = "rashomon's own directory"
	}
	for dir := range program.Container.Settings.Tmpfs {
		reserved[path.Clean(dir)] = "a tmpfs"
	}
	for dir, volume := range program.Container.Volumes {
		if shared[volume] {
			reserved[path.Clean(dir)] = "a volume that is shared with another container or with the host"
		}
	}
	if why := reserved[Data]; why != "" {
		return nil, fmt.Errorf("cannot inject disk faults into the data directory %s, which is %s; give each node its own volume, or run without disk faults", Data, why)
	}
	candidates, named := program.DataDirs, program.DataDirs != nil
	if !named {
		candidates = slices.Concat(imageVolumes, slices.Collect(maps.Keys(program.Container.Volumes)))
	}
	dirs, mounts := []string{Data}, slices.Sorted(maps.Keys(reserved))
	for _, dir := range candidates {
		dir = path.Join("/", dir)
		i := slices.IndexFunc(mounts, func(mount string) bool { return within(dir, mount) || within(mount, dir) })
		switch {
		case within(dir, Data):
		case i >= 0 && named:
			return nil, fmt.Errorf("cannot inject disk faults into the data directory %s: %s is %s", dir, mounts[i], reserved[mounts[i]])
		case named || i < 0 && dir != "/" && !WithinAny(dir, notData):
			dirs = append(dirs, dir)
		}
	}
	slices.Sort(dirs)
	var outermost []string
	for _, dir := range dirs {
		if !WithinAny(dir, outermost) {
			outermost = append(outermost, dir)
		}
	}
	return outermost, nil
}
