package files

import (
	"path"
	"slices"

	"golang.org/x/sys/unix"
)

// SharedDir is the Config.Data of a disk that holds the volumes which containers share. They see it there, too.
const SharedDir = "/dev/.volumes"

// MountShared mounts a volume of the shared disk at a directory, after MountImage. The first container to mount a volume
// fills it with what its image has there.
func (d *Disk) MountShared(shared *Disk, volume, dir string) error {
	if !slices.Contains(d.visited, shared) {
		d.Visit(shared)
	}
	made := d.inodes
	old, err := d.makeDirs(dir)
	if err != nil {
		return err
	} else if old == d.root {
		return unix.EBUSY
	}
	top := shared.data.child(volume)
	if top == nil {
		if top, err = shared.makeDirs(path.Join(SharedDir, volume)); err != nil {
			return err
		}
		top.mode, top.uid, top.gid = old.mode, old.uid, old.gid
		if old.number > made { // the image lacks it
			top.mode |= 0o777
		}
		if err := (dataTree{shared}).replace(top, old); err != nil {
			return err
		}
	}
	old.disk.bind(old.parent, old.name, top)
	return nil
}
