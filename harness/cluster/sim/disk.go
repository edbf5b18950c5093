package sim

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/lossy"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/base/paths"
	"github.com/rashomon-io/rashomon/internal/base/sparse"
	"github.com/rashomon-io/rashomon/internal/node/inspect"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// A disk is a directory of files in memory.
type disk struct {
	meter lossy.Meter
	trace inspect.Disk
	// syncTime is the typical duration of a sync. It is zero if syncs take no time.
	syncTime time.Duration
	// syncs chooses the duration of each sync, and losses what a power loss keeps.
	syncs, losses *rand.Rand

	mu     sync.Mutex
	files  map[string]*content // as processes see them
	synced map[string]*content // that there would be after a power loss
	saved  map[string]*content // that there were when the disk was saved
	life   int                 // of the node that may use it
	harm   cluster.Harm        // that lasts
	fault  *lossy.Fault        // the choices of that harm

	syncedNames int64 // how many of the meter's NameChanges are durable
	// committedNames is how many of them would be durable in ext4, where syncing a file can commit them.
	committedNames int64
	// unsyncedNames describes the last changes of names, as far as they are not durable.
	unsyncedNames []string

	// evidence holds the evidence files, and is never harmed; see cluster.EvidenceSuffix. It is
	// nil in that disk itself.
	evidence *disk
}

func newDisk() *disk {
	evidence := &disk{files: map[string]*content{}, fault: new(lossy.Fault)}
	return &disk{files: map[string]*content{}, synced: map[string]*content{}, syncs: unseeded, losses: unseeded, fault: new(lossy.Fault), evidence: evidence}
}

// traceTo makes the disk record its operations.
func (d *disk) traceTo(trace inspect.Disk) {
	d.trace, d.meter.Caller, d.meter.Spares = trace, trace.Caller, trace.Spares
}

// maxUnsyncedNames limits disk.unsyncedNames.
const maxUnsyncedNames = 100

// changedName counts and describes a change of the directory. The caller holds mu.
func (d *disk) changedName(text string) {
	d.meter.ChangedName()
	d.trace.Record("%s", text)
	recent := d.unsyncedNames[max(len(d.unsyncedNames)-maxUnsyncedNames, 0):]
	d.unsyncedNames = append(recent, marks.UndoneChange(text, d.meter.CurrentCaller()))
}

// Activity returns what has happened to the disk since it was created.
func (d *disk) Activity() worlds.DiskActivity { return d.meter.Activity() }

// Usage implements storage.
func (d *disk) Usage() worlds.DiskUsage {
	return worlds.DiskUsage{DiskActivity: d.Activity(), Lost: d.meter.Lost()}
}

// Harm implements storage.
func (d *disk) Harm(harm cluster.Harm) error { return d.suffer(harm) }

// Collect implements storage.
func (d *disk) Collect(_ context.Context, dir string, patterns []string) error {
	return d.copyTo(dir, patterns)
}

// mount returns the disk as the node's next life sees it.
func (d *disk) mount() cluster.Disk {
	return &mounted{d, d.nextLife()}
}

// unmount has whatever the node still does to its disk fail.
func (d *disk) unmount() { d.nextLife() }

func (d *disk) nextLife() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.evidence != nil {
		d.evidence.nextLife()
	}
	d.life++
	return d.life
}

func (d *disk) copyTo(dir string, patterns []string) error {
	if err := os.MkdirAll(dir, 0o777); err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for name, file := range d.files {
		if len(patterns) > 0 && !paths.MatchAny(patterns, name) {
			continue
		}
		copied, err := os.Create(filepath.Join(dir, name))
		if err != nil {
			return err
		}
		if err := errors.Join(sparse.Copy(copied, io.NewSectionReader(file.memory, 0, file.memory.size)), copied.Close()); err != nil {
			return err
		}
	}
	if d.evidence != nil {
		return d.evidence.copyTo(dir, patterns)
	}
	return nil
}

// suffer does that harm. The node is down, unless the harm lasts.
func (d *disk) suffer(harm cluster.Harm) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch kind, _ := harm.Files(); kind {
	case cluster.Unsynced:
		d.lose(func() bool { return false })
	case cluster.Torn:
		d.lose(func() bool { return d.losses.IntN(2) == 0 })
	case cluster.POSIX: // this disk always follows that rule
		torn := d.losses.IntN(2) == 0
		d.lose(func() bool { return torn && d.losses.IntN(2) == 0 })
	case cluster.Flipped, cluster.Truncated:
		d.sync()
		return d.spoil(harm)
	case cluster.Synced:
		d.sync()
	case cluster.Saved:
		d.saved = d.copied(d.files)
	case cluster.Wiped:
		for _, file := range d.files {
			d.meter.Add(worlds.DiskActivity{BytesDropped: file.memory.size})
		}
		clear(d.files)
		d.sync()
	case cluster.RolledBack:
		d.files = d.copied(d.saved)
		d.sync()
	default:
		return d.replaceFault(harm)
	}
	return nil
}

// replaceFault ends the lasting fault that is active, and starts another.
func (d *disk) replaceFault(harm cluster.Harm) (err error) {
	for _, name := range slices.Sorted(maps.Keys(d.files)) {
		err = errors.Join(err, d.fault.End(d.files[name].Content))
	}
	d.harm, d.fault = harm, lossy.NewFault(harm, d.losses)
	return err
}

// lose takes away what was not synced, but for what is kept.
func (d *disk) lose(keep func() bool) {
	if keep() {
		d.syncNames()
	}
	d.meter.Add(worlds.DiskActivity{CommittedNamesLost: max(d.committedNames-d.syncedNames, 0)})
	d.files = maps.Clone(d.synced)
	var lost []string
	for _, name := range slices.Sorted(maps.Keys(d.files)) {
		d.files[name].Lose(keep, d.syncedNames)
		lost = append(lost, d.files[name].Losses(name)...)
	}
	undone := int(d.meter.NameChanges() - d.syncedNames)
	d.meter.SetLost(append(lost, d.unsyncedNames[max(len(d.unsyncedNames)-undone, 0):]...))
	d.syncNames()
}

// syncNames makes the directory durable.
func (d *disk) syncNames() { d.synced, d.syncedNames = maps.Clone(d.files), d.meter.NameChanges() }

// sync makes everything durable.
func (d *disk) sync() {
	for _, file := range d.files {
		file.Sync()
	}
	d.syncNames()
}

// spoil does that harm to a file whose name has the part that it names.
func (d *disk) spoil(harm cluster.Harm) error {
	_, part := harm.Files()
	var files []*lossy.Content
	for _, name := range slices.Sorted(maps.Keys(d.files)) {
		if strings.Contains(name, part) {
			files = append(files, d.files[name].Content)
		}
	}
	return lossy.Spoil(files, harm)
}

// refuse returns what a call is told while the disk suffers from one of these harms.
func (d *disk) refuse(call, name string, by ...cluster.Harm) error {
	if d.harm == cluster.Unharmed || !slices.Contains(by, d.harm) {
		return nil
	}
	d.meter.Add(worlds.DiskActivity{Failed: 1})
	d.trace.Failed(call, name, d.trace.Caller())
	why := syscall.EIO
	if d.harm == cluster.Full {
		why = syscall.ENOSPC
	}
	return &fs.PathError{Op: call, Path: name, Err: why}
}

// crawl sleeps for the duration of a sync.
func (d *disk) crawl() {
	d.mu.Lock()
	delay := d.harm.SyncDelay()
	d.mu.Unlock()
	if delay > 0 {
		d.meter.Add(worlds.DiskActivity{Delayed: 1})
	}
	time.Sleep(delay + syncDuration(d.syncs, d.syncTime))
}

// errGone is what a killed node is told.
var errGone = errors.New("the node has been killed")

// A mounted disk implements cluster.Disk for one life of a node.
type mounted struct {
	disk *disk
	life int
}

// hold locks the disk, unless the life is over.
func (m *mounted) hold() error {
	m.disk.mu.Lock()
	if m.disk.life != m.life {
		m.disk.mu.Unlock()
		return errGone
	}
	return nil
}

// holder returns the disk that files of that name are on.
func (m *mounted) holder(name string) *mounted {
	if worlds.IsEvidence(name) {
		return &mounted{m.disk.evidence, m.life}
	}
	return m
}

func (m *mounted) Open(name string, flags int) (cluster.File, error) {
	m = m.holder(name)
	if err := m.hold(); err != nil {
		return nil, err
	}
	defer m.disk.mu.Unlock()
	found := m.disk.files[name]
	switch {
	case found == nil && flags&os.O_CREATE == 0:
		return nil, &fs.PathError{Op: "open", Path: name, Err: fs.ErrNotExist}
	case found == nil:
		if err := m.disk.refuse("create", name, cluster.WriteErrors); err != nil {
			return nil, err
		}
		if !m.disk.fault.FitsName(false) {
			return nil, m.disk.refuse("create", name, cluster.Full)
		}
		found = m.disk.newContent(new(memory))
		m.disk.changedName(name + ": created")
		m.disk.files[name] = found
	case flags&os.O_TRUNC != 0:
		if err := m.disk.refuse("truncate", name, cluster.WriteErrors); err != nil {
			return nil, err
		}
		m.disk.fault.Truncate(found.Content, 0)
	}
	return &file{mounted: m, name: name, content: found, appends: flags&os.O_APPEND != 0}, nil
}

// change has a file of that name replaced or removed.
func (m *mounted) change(call, name, what string, change func(found *content)) error {
	if err := m.hold(); err != nil {
		return err
	}
	defer m.disk.mu.Unlock()
	found := m.disk.files[name]
	if found == nil {
		return &fs.PathError{Op: call, Path: name, Err: fs.ErrNotExist}
	}
	if err := m.disk.refuse(call, name, cluster.WriteErrors); err != nil {
		return err
	}
	delete(m.disk.files, name)
	change(found)
	m.disk.changedName(name + ": " + what)
	return nil
}

func (m *mounted) Rename(from, to string) error {
	if worlds.IsEvidence(from) || worlds.IsEvidence(to) {
		return &os.LinkError{Op: "rename", Old: from, New: to, Err: syscall.EXDEV}
	}
	return m.change("rename", from, "renamed to "+to, func(found *content) { m.disk.files[to] = found })
}

func (m *mounted) Remove(name string) error {
	return m.holder(name).change("remove", name, "removed", func(*content) {})
}

// Sync makes the names durable that existed when it began.
func (m *mounted) Sync() (err error) {
	m.disk.trace.Record(".: sync begins")
	defer func() { m.disk.trace.EndSync(".", err) }()
	m.disk.mu.Lock()
	files, names := maps.Clone(m.disk.files), m.disk.meter.NameChanges()
	m.disk.mu.Unlock()
	m.disk.crawl()
	if err := m.hold(); err != nil {
		return err
	}
	defer m.disk.mu.Unlock()
	if err := m.disk.refuse("sync", ".", cluster.SyncErrors, cluster.WriteErrors); err != nil {
		return err
	}
	if names > m.disk.syncedNames {
		m.disk.synced, m.disk.syncedNames = files, names
	}
	m.disk.meter.Add(worlds.DiskActivity{Syncs: 1})
	return nil
}
