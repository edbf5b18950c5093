package sim

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/containerrules"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/files"
)

// sharedVolumes are those that several containers mount. They are on a disk of their own, which no fault reaches.
type sharedVolumes struct {
	names      map[string]bool
	disk       *files.Disk // nil if there are none
	diskFaults bool        // the trial has some
}

// newSharedVolumes returns the shared volumes of the programs.
func (sys *system) newSharedVolumes(programs map[string]cluster.Program) (v sharedVolumes, err error) {
	s := sys.simulation
	v = sharedVolumes{names: containerrules.SharedVolumes(programs), diskFaults: slices.Contains(s.spec.Faults, cluster.DiskFault)}
	if !slices.Contains(slices.Collect(maps.Values(v.names)), true) {
		return v, nil
	}
	backing := filepath.Join(sys.backing, ".shared")
	if err := os.MkdirAll(backing, 0o700); err != nil {
		return v, err
	}
	v.disk, err = files.NewDisk(files.Config{
		Backing: backing, Data: files.SharedDir, Temp: tempDir("shared"), SyncTime: func() time.Duration { return max(s.spec.SyncTime, 0) },
		Now: func() time.Time { return time.Unix(0, s.clientWall(now())) }, Reads: sys.admitOriginal,
	})
	if err == nil {
		v.disk.Limit(int64(len(programs)) * diskOf(programs[s.spec.Nodes[0]]))
	}
	return v, err
}

// dataDirs returns the directories of a container that are on its own disk.
func (v sharedVolumes) dataDirs(program cluster.Program, imageVolumes []string) ([]string, error) {
	dirs, err := containerrules.DataDirs(program, imageVolumes, v.names)
	if err != nil && v.disk != nil && !v.diskFaults { // Nothing depends on where they are.
		return nil, nil
	}
	return dirs, err
}

// mount mounts a program's shared volumes on its container's disk.
func (v sharedVolumes) mount(disk *files.Disk, program cluster.Program, untested func(string)) error {
	volumes := program.Container.Volumes
	for _, dir := range slices.Sorted(maps.Keys(volumes)) {
		if !v.names[volumes[dir]] {
			continue
		}
		if err := disk.MountShared(v.disk, volumes[dir], dir); err != nil {
			return fmt.Errorf("shared volume %s: %w", dir, err)
		}
		if v.diskFaults {
			untested("disk faults do not reach the volumes that containers share")
		}
	}
	return nil
}
