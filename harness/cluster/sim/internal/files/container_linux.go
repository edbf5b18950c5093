package files

import (
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/build/imagefiles"
)

// volumesDir is the directory of the data zone that holds a container's other data directories. Listings omit it.
const volumesDir = ".volumes"

// MountImage replaces the host's files, or those of an earlier image, by the files of a container image. Processes may change
// them, but faults apply only to the data directories. Each of those starts with what the image has there. Config.Data must be
// directly in the root.
func (d *Disk) MountImage(files []imagefiles.File, dataDirs []string) error {
	data, first := d.data.name, d.root.zone != imageZone
	provided := func(name string) bool { return name == "dev" || name == "proc" || name == "sys" }
	d.root.unlink(data) // so that the image's own directory can take its place for a moment
	d.root.removeChildren(func(name string) bool { return !provided(name) })
	if first {
		d.root.zone, d.data.mode, d.temp.mode = imageZone, unix.S_IFDIR|0o777, unix.S_IFDIR|0o1777
		d.uid, d.gid, d.data.uid, d.data.gid = 0, 0, 0, 0
		d.hostDir("/sys")
		d.Isolate(func(string) bool { return false }, nil)
	}
	byContents := map[string]*inode{} // hard links share their contents
	for _, f := range files {
		if top, _, _ := strings.Cut(f.Path[1:], "/"); provided(top) {
			continue
		}
		n := byContents[f.Contents]
		if n == nil {
			n = d.newInode(imageZone, f.Mode)
		}
		n.uid, n.gid, n.target, n.modified = f.UID, f.GID, f.Target, unix.Timespec{Sec: f.Modified}
		if b := n.backing; b != nil {
			b.original, b.length, b.extent = f.Contents, f.Size, f.Size
			byContents[f.Contents] = n
		}
		d.hostDir(path.Dir(f.Path)).link(path.Base(f.Path), n)
	}
	if own := d.root.child(data); (first || d.wiped) && own != nil && own.isDir() {
		d.data.uid, d.data.gid = own.uid, own.gid
		if own.uid != 0 { // As in the docker world, root's directory becomes writable for all.
			d.data.mode = own.mode
		}
		if err := (dataTree{d}).replace(d.data, own); err != nil {
			return err
		}
	}
	d.wiped = false
	d.root.link(data, d.data)
	for _, dir := range slices.Sorted(slices.Values(dataDirs)) {
		if err := d.mountVolume(dir); err != nil {
			return fmt.Errorf("data directory %s: %w", dir, err)
		}
	}
	return nil
}

func (d *Disk) mountVolume(name string) error {
	made := d.inodes
	old, err := d.makeDirs(name)
	if err != nil || old.zone == dataZone {
		return err
	} else if old == d.root {
		return unix.EBUSY
	}
	before := d.inodes
	volume, err := d.makeDirs(path.Join(d.data.path(), volumesDir, old.path()))
	if err == nil && volume.number > before {
		if old.number > made { // the image lacks it
			old.mode |= 0o777
		}
		volume.mode, volume.uid, volume.gid = old.mode, old.uid, old.gid
		err = dataTree{d}.replace(volume, old)
	}
	if err == nil {
		d.bind(old.parent, old.name, volume)
		d.volumes = append(d.volumes, volume.path())
	}
	return err
}

// mountedPath is like path, but a file in a volume has the path at which that is mounted.
func (n *inode) mountedPath() string {
	name := n.path()
	if len(n.disk.volumes) == 0 {
		return name
	}
	if inVolume, ok := strings.CutPrefix(name, path.Join(n.disk.data.path(), volumesDir)+"/"); ok {
		return "/" + inVolume
	}
	return name
}

// mountedParent returns what ".." in a directory refers to. At the top of a volume, that is the parent of its mount point.
func (n *inode) mountedParent() *inode {
	if len(n.disk.volumes) == 0 || !slices.Contains(n.disk.volumes, n.path()) {
		return n.parent
	}
	dir := n.disk.root
	for part := range strings.FieldsFuncSeq(path.Dir(n.mountedPath()), func(r rune) bool { return r == '/' }) {
		dir = dir.child(part)
		if dir == nil { // it has been renamed
			return n.parent
		}
	}
	return dir
}

// lookUpInImage is like child. A file with several names takes this one as its path, because programs find their libraries
// and choose their behavior by /proc/self/exe.
func (n *inode) lookUpInImage(name string) *inode {
	child := n.child(name)
	if child != nil && child.links > 1 {
		child.parent, child.name = n, strings.Clone(name)
	}
	return child
}

// restoreVolumes creates the volumes again if a rollback has returned to before they were mounted.
func (d *Disk) restoreVolumes() error {
	for _, name := range d.volumes {
		made := d.inodes
		volume, err := d.makeDirs(name)
		if err != nil {
			return err
		} else if volume.number > made {
			volume.mode |= 0o777
		}
	}
	return nil
}

// makeDirs returns the directory at an absolute path, and creates what is missing. That is durable at once.
func (d *Disk) makeDirs(name string) (*inode, error) {
	dir := d.root
	for part := range strings.FieldsFuncSeq(name, func(r rune) bool { return r == '/' }) {
		at, err := dir.resolve(part, always)
		if err != nil {
			return nil, err
		}
		dir = at.node
		if dir == nil {
			if at.dir.zone == hostZone {
				return nil, unix.EROFS
			}
			dir = at.dir.disk.newInode(at.dir.zone, unix.S_IFDIR|0o755)
			at.dir.link(at.name, dir)
		} else if !dir.isDir() {
			return nil, unix.ENOTDIR
		}
	}
	return dir, nil
}

// MountEmpty empties or creates directories after MountImage, as mounting a tmpfs does.
func (d *Disk) MountEmpty(names []string) error {
	for _, name := range names {
		dir, err := d.makeDirs(name)
		if err == nil && (dir.zone != imageZone || dir == d.root) {
			err = errors.New("it is a data directory, or belongs to the simulation")
		}
		if err != nil && dir != d.temp {
			return fmt.Errorf("tmpfs %s: %w", name, err)
		}
		dir.removeChildren(func(string) bool { return true })
		dir.mode = unix.S_IFDIR | 0o1777
	}
	return nil
}

// AddFiles writes files with absolute names after MountImage. A name that ends in a slash is that of a directory.
func (d *Disk) AddFiles(files map[string][]byte) error {
	for _, name := range slices.Sorted(maps.Keys(files)) {
		parent, base := path.Split(name)
		dir, err := d.makeDirs(parent)
		if err == nil && base != "" {
			err = d.installIn(dir, base, files[name])
		}
		if err != nil {
			return fmt.Errorf("file %s: %w", name, err)
		}
	}
	return nil
}

// Executables returns the paths of the executable files in the subdirectories of dir, relative to that and sorted.
func (d *Disk) Executables(dir string) (names []string) {
	find := func(name string) *inode {
		at, err := d.root.resolve(name, always)
		if err != nil || at.node == nil {
			return new(inode)
		}
		return at.node
	}
	for _, subdir := range find(dir).entries {
		for _, file := range find(path.Join(dir, subdir.name)).entries {
			name := path.Join(subdir.name, file.name)
			if n := find(path.Join(dir, name)); n.kind() == unix.S_IFREG && n.mode&0o111 != 0 {
				names = append(names, name)
			}
		}
	}
	return names
}
