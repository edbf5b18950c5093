package files

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/changed"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/collect"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/datadir"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lossy"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// A Config describes a node's disk.
type Config struct {
	// Backing is an existing, empty directory for the real files. The caller removes it after Close.
	Backing string
	// Data and Temp are the absolute paths at which processes see the data directory and a temporary
	// directory. They do not exist on the real file system. Data is also the working directory.
	Data, Temp string
	// Seed determines what power losses keep.
	Seed uint64
	// SyncTime returns the duration of the next sync.
	SyncTime func() time.Duration
	// Now returns the node's wall clock, for modification times.
	Now func() time.Time
	// Trace receives the operations on the data directory. It may be zero.
	Trace inspect.Disk
	// Reads, which may be nil, is called after Isolate or MountImage when a file from outside is opened or copied.
	Reads func(Original)
	// Unprivileged makes nobody the user of the files and processes, if that would otherwise be root.
	Unprivileged bool
}

// nobody is the ID of that user and of its group.
const nobody = 65534

// A Disk holds the files of one node across restarts.
type Disk struct {
	config   Config
	backing  int // a real descriptor of config.Backing
	uid, gid uint32
	inodes   uint64 // how many have been created

	root, data, temp *inode
	init             *inode // see Table.HasInit
	saved            *inode // the copy of data for cluster.RolledBack
	wiped            bool   // since the last MountImage

	opened    []*backing // those with a real descriptor, oldest first
	quota     quota
	watches   []*watch
	renamings uint32 // the last cookie of inotify

	shadowed []*inode // the files that can change through a mapping
	scan     []byte   // the buffer of updateShadow
	failure  error    // see absorbAll

	visited []*Disk                // see Visit
	volumes []string               // the paths of the directories in volumesDir that MountImage has bound
	visible func(path string) bool // nil without Isolate
	input   func(path string)      // likewise

	faults   *lossy.Disk
	programs *datadir.Dir
	changed  *changed.Tracker
}

// NewDisk returns an empty disk.
func NewDisk(config Config) (*Disk, error) {
	data, temp := path.Clean(config.Data)+"/", path.Clean(config.Temp)+"/"
	if !path.IsAbs(config.Data) || !path.IsAbs(config.Temp) || strings.HasPrefix(data, temp) || strings.HasPrefix(temp, data) {
		return nil, fmt.Errorf("the directories %q and %q must be absolute, and neither may contain the other", config.Data, config.Temp)
	}
	backing, err := unix.Open(config.Backing, unix.O_PATH|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, &os.PathError{Op: "open", Path: config.Backing, Err: err}
	}
	d := &Disk{config: config, backing: backing, uid: uint32(os.Getuid()), gid: uint32(os.Getgid()), programs: datadir.New(config.Data)}
	if config.Unprivileged && d.uid == 0 {
		d.uid, d.gid = nobody, nobody
	}
	d.mountRoot()
	d.data, d.temp = d.mount(config.Data, dataZone), d.mount(config.Temp, tempZone)
	d.saved = d.newInode(dataZone, unix.S_IFDIR)
	d.faults = lossy.NewDisk(dataTree{d})
	d.faults.SetSource(config.Trace.Session.Source(rand.NewPCG(config.Seed, 0)))
	d.faults.SetTrace(config.Trace.Caller, config.Trace.Spares)
	d.changed = changed.NewListTracker(d.versions)
	return d, nil
}

// Alias returns another path to the data directory. It leads through a new symbolic link with the given
// name, which is beside the directory's parent.
func (d *Disk) Alias(name string) string {
	parent, symlink := d.data.parent, d.newInode(hostZone, unix.S_IFLNK|0o777)
	symlink.target = parent.name
	parent.parent.link(name, symlink)
	return path.Join(symlink.path(), d.data.name)
}

// Harm injects a disk fault. If the fault is AtRest, the last Table must have been released.
func (d *Disk) Harm(harm cluster.Harm) error {
	if err := d.absorbAll(); err != nil {
		return err
	}
	return d.faults.Harm(harm)
}

// Usage returns what has happened to the disk.
func (d *Disk) Usage() worlds.DiskUsage {
	_ = d.absorbAll() // the next Harm, Collect or Start reports it
	return d.programs.Usage(d.faults.Activity(), d.changed.Scan(), d.faults.Lost())
}

func (d *Disk) versions() (files map[string]changed.Version, complete bool) {
	files = map[string]changed.Version{}
	for name, n := range d.data.leaves() {
		version := changed.Version{Size: n.size(), Modified: int64(n.number) << 32}
		if n.backing != nil {
			version.Modified += n.backing.writes
		}
		files[name] = version
	}
	return files, true
}

// Collect implements cluster.Cluster's Collect for this disk.
func (d *Disk) Collect(ctx context.Context, dir string, patterns []string) (err error) {
	if err := d.absorbAll(); err != nil {
		return err
	}
	into, err := collect.Into(dir, d.data.path(), worlds.CollectLimit, patterns...)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, into.Close()) }()
	return d.data.addTo(ctx, into, ".")
}

// addTo copies n, and all that is beneath it.
func (n *inode) addTo(ctx context.Context, into *collect.Copy, name string) error {
	switch mode := fs.FileMode(n.mode); {
	case ctx.Err() != nil:
		return ctx.Err()
	case n.isDir():
		err := into.AddDir(name, mode)
		for i := 0; i < len(n.entries) && err == nil; i++ {
			err = n.entries[i].node.addTo(ctx, into, path.Join(name, n.entries[i].name))
		}
		return err
	case !into.Wants(name):
	case n.backing != nil:
		b := n.backing.open()
		return errors.Join(into.AddSparse(name, mode, b.extent, b.length-b.extent, io.NewSectionReader(b, 0, b.extent)), b.Close())
	case n.target != "":
		return into.AddSymlink(name, n.target)
	default:
		into.Omit(name)
	}
	return nil
}

// Close releases the disk. The last Table must have been released.
func (d *Disk) Close() {
	d.faults.Close()
	unix.Close(d.backing)
	d.backing = -1
}

// Start writes the program's Init.Files and Files, and returns the descriptor table of a new process. Writes to
// descriptors 1 and 2 go to stdout and stderr.
func (d *Disk) Start(program cluster.Program, stdout, stderr io.Writer) (*Table, error) {
	if err := errors.Join(d.failure, d.programs.Note(program)); err != nil {
		return nil, err
	}
	d.faults.CloseFiles() // the syncs of a killed process never finish
	d.temp.removeChildren(func(string) bool { return true })
	files := datadir.Files(program)
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if err := d.install(path.Clean(name), files[name]); err != nil {
			return nil, fmt.Errorf("file %s: %w", name, err)
		}
	}
	return newTable(d, stdout, stderr), nil
}

// Join returns the descriptor table of a new process that runs beside those that the disk has already.
func (d *Disk) Join(stdout, stderr io.Writer) *Table { return newTable(d, stdout, stderr) }

// install writes a file to the data directory. It is durable at once, and faults do not apply.
func (d *Disk) install(name string, content []byte) error {
	dir, parts := d.data, strings.Split(name, "/")
	if parts[0] == ".." || name == "." {
		return errors.New("the path is not within the data directory")
	}
	for _, part := range parts[:len(parts)-1] {
		if dir.child(part) == nil {
			dir.link(part, d.newInode(dataZone, unix.S_IFDIR|0o755))
		}
		dir = dir.child(part)
		if !dir.isDir() {
			return unix.ENOTDIR
		}
	}
	return d.installIn(dir, parts[len(parts)-1], content)
}

func (d *Disk) installIn(dir *inode, name string, content []byte) error {
	at := location{dir: dir, name: name}
	if old := dir.child(at.name); old != nil && old.isDir() {
		return unix.EISDIR
	}
	n := dir.disk.newInode(dir.zone, unix.S_IFREG|0o755)
	n.evidence = at.isEvidence()
	dir.link(at.name, n)
	b := n.backing.open()
	_, err := b.WriteAt(content, 0)
	return errors.Join(err, b.Close())
}
