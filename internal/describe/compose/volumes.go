package compose

import (
	"crypto/sha256"
	"fmt"
	"path"
	"path/filepath"
	"strings"

	"github.com/compose-spec/compose-go/v2/format"
	"github.com/compose-spec/compose-go/v2/types"
)

// readShortNames corrects the mounts of named volumes of one letter. compose-go takes the letter for a Windows drive,
// so that d:/data is an anonymous volume, and d:/data:ro a bind mount at "ro".
func readShortNames(project *types.Project) {
	for _, service := range project.Services {
		for i, mount := range service.Volumes {
			written := strings.TrimPrefix(mount.Source+":"+mount.Target, ":")
			if path.IsAbs(mount.Target) || strings.Index(written, ":/") != 1 {
				continue
			}
			if named, err := format.ParseVolume("_" + written); err == nil {
				named.Source, named.Target = written[:1], path.Clean(named.Target)
				service.Volumes[i] = named
			}
		}
	}
}

// Older engines cannot mount a part of a volume. Each subpath therefore becomes a volume of its own,
// which is also mounted at the matching place in every service that mounts a directory above it.

// A volumePart is a directory of a named volume.
type volumePart struct {
	volume  string
	subpath string // "." for the whole volume
}

// partOf returns what a service mounts of a named volume.
func partOf(mount types.ServiceVolumeConfig, of *types.Project) volumePart {
	part := volumePart{mount.Source, "."}
	for key, volume := range of.Volumes { // Two keys with the same name are one volume.
		if volume.Name != "" && volume.Name == of.Volumes[mount.Source].Name {
			part.volume = min(part.volume, key)
		}
	}
	if mount.Volume != nil {
		part.subpath = path.Clean(mount.Volume.Subpath)
	}
	return part
}

// name returns the name of the part's own volume.
func (p volumePart) name() string {
	if p.subpath == "." {
		return p.volume
	}
	return fmt.Sprintf("%s-%.6x", p.volume, sha256.Sum256([]byte(p.subpath)))
}

// mountNamed adds a mount of a named volume to volumes, with all parts below it that any service mounts.
func mountNamed(volumes map[string]string, mount types.ServiceVolumeConfig, of *types.Project) error {
	part := partOf(mount, of)
	if !filepath.IsLocal(part.subpath) {
		return fmt.Errorf("mounts the subpath %q, which is not within the volume %s", part.subpath, mount.Source)
	}
	volumes[mount.Target] = part.name()
	for _, service := range of.Services {
		for _, other := range service.Volumes {
			if other.Type != types.VolumeTypeVolume || other.Source == "" {
				continue
			}
			inner := partOf(other, of)
			if relative, within := below(part.subpath, inner.subpath); within && inner.volume == part.volume && inner != part {
				if target := path.Join(mount.Target, relative); volumes[target] == "" { // The service's own mount takes precedence.
					volumes[target] = inner.name()
				}
			}
		}
	}
	return nil
}
