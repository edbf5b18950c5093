package compose

import (
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A bind mount is normally a private copy. A directory through which auxiliary services and others
// exchange files becomes a volume that starts as a copy, so the user's directory is never written.

// nodeData is Place.Data in a container.
const nodeData = "/data"

// A boundDir is a directory of this machine that a service mounts.
type boundDir struct {
	service, source, target string
	writable                bool
}

func boundDirs(project *types.Project) (all []boundDir) {
	for _, name := range project.ServiceNames() {
		for _, volume := range project.Services[name].Volumes {
			if volume.Type != types.VolumeTypeBind {
				continue
			}
			if info, err := os.Stat(volume.Source); startsEmpty(volume) || err == nil && info.IsDir() {
				all = append(all, boundDir{name, filepath.Clean(volume.Source), volume.Target, !volume.ReadOnly})
			}
		}
	}
	return all
}

// below returns the relative path of name within dir, which is "." if they are the same.
func below(dir, name string) (string, bool) {
	relative, err := filepath.Rel(dir, name)
	return filepath.ToSlash(relative), err == nil && filepath.IsLocal(relative)
}

// shareDirectories mounts a volume for each directory that services exchange files through. If one
// service mounts the parent of another's directory, it gets the volume at the matching path.
func (p *Project) shareDirectories(data []string) {
	dirs := boundDirs(p.from)
	volumes := map[string]string{} // by source
	share := func(dir boundDir, source string) {
		if volumes[source] == "" {
			volumes[source] = fmt.Sprintf("shared-directory-%d", len(volumes)+1)
		}
		relative, _ := below(dir.source, source)
		container, target := p.program(dir.service).Container, path.Join(dir.target, relative)
		container.Volumes[target], container.Files[target+"/"] = volumes[source], nil
	}
	for _, outer := range dirs {
		for _, inner := range dirs {
			if _, nested := below(outer.source, inner.source); !nested || outer.service == inner.service || !outer.writable && !inner.writable {
				continue
			}
			if p.exchange(outer, inner, data) {
				share(outer, inner.source)
				share(inner, inner.source)
			}
		}
	}
	// A service must also see the shared volumes below any shared directory that it mounts.
	for _, dir := range dirs {
		if volume := volumes[dir.source]; volume != "" && p.program(dir.service).Container.Volumes[dir.target] == volume {
			for _, source := range slices.Sorted(maps.Keys(volumes)) {
				if _, nested := below(dir.source, source); nested {
					share(dir, source)
				}
			}
		}
	}
	p.noteCopies(dirs, volumes)
}

// exchange reports whether two services exchange files through the inner directory, which one of them
// can write. Nodes keep their data directories to themselves, so that disk faults can affect them.
func (p *Project) exchange(outer, inner boundDir, data []string) bool {
	for _, pair := range [][2]boundDir{{outer, inner}, {inner, outer}} {
		auxiliary, other := pair[0], pair[1]
		if p.isNode(auxiliary.service) {
			continue
		}
		isData := p.isNode(other.service) && slices.ContainsFunc(append(data, nodeData), func(dir string) bool {
			_, within := below(dir, other.target)
			return within
		})
		switch {
		case p.After[p.called[other.service]][auxiliary.service] == cluster.Completed:
			return true
		case !isData && (outer.source == inner.source || isJob(p.from, auxiliary.service)):
			return true
		}
	}
	return false
}

// noteCopies notes the writable directories that are empty at first, and that several services mount
// without sharing them.
func (p *Project) noteCopies(dirs []boundDir, volumes map[string]string) {
	services := map[string][]string{} // by source
	private := map[string]bool{}
	for _, dir := range dirs {
		services[dir.source] = append(services[dir.source], dir.service)
		if volume := p.program(dir.service).Container.Volumes[dir.target]; volume != "" && volume != volumes[dir.source] {
			private[dir.source] = true
		}
	}
	for _, source := range slices.Sorted(maps.Keys(private)) {
		if names := slices.Compact(services[source]); len(names) > 1 {
			p.note("%s each get their own copy of %s; use a named volume to share it", strings.Join(names, ", "), source)
		}
	}
}

// isJob reports whether a service is expected to exit: another waits for that, or its name says so.
func isJob(project *types.Project, name string) bool {
	for _, service := range project.Services {
		if service.DependsOn[name].Condition == types.ServiceConditionCompletedSuccessfully {
			return true
		}
	}
	return hasWord(name, jobWords...)
}

var jobWords = []string{"init", "initializer", "initiate", "setup", "bootstrap", "migrate", "migration", "migrations", "create", "creator", "cert", "certs", "job"}

// hasWord reports whether one of the words is in a name such as my-init_1.
func hasWord(name string, words ...string) bool {
	parts := strings.FieldsFunc(strings.ToLower(name), func(r rune) bool { return r < 'a' || r > 'z' })
	return slices.ContainsFunc(parts, func(part string) bool { return slices.Contains(words, part) })
}
