package files

import (
	"encoding/binary"
	"slices"

	"golang.org/x/sys/unix"
)

// An EventQueue is the descriptor of an instance of inotify(7). It must be comparable.
type EventQueue interface {
	// Add appends a struct inotify_event, unless the last unread one is the same.
	Add(event []byte)
	// Full reports whether there is room for only one more event.
	Full() bool
	Closed() bool
}

// A watch reports the events of one file, and of a directory's entries.
type watch struct {
	queue  EventQueue
	number int32
	node   *inode
	mask   uint32
}

// AddWatch implements inotify_add_watch.
func (t *Table) AddWatch(queue EventQueue, path string, mask uint32) (int, error) {
	lookup := 0
	if mask&unix.IN_DONT_FOLLOW != 0 {
		lookup = unix.AT_SYMLINK_NOFOLLOW
	}
	n, err := t.find(unix.AT_FDCWD, path, lookup)
	switch {
	case mask == 0:
		return 0, unix.EINVAL
	case err != nil:
		return 0, err
	case mask&unix.IN_ONLYDIR != 0 && !n.isDir():
		return 0, unix.ENOTDIR
	}
	d := n.disk
	d.watches = slices.DeleteFunc(d.watches, func(w *watch) bool { return w.queue.Closed() })
	i := slices.IndexFunc(d.watches, func(w *watch) bool { return w.queue == queue && w.node == n })
	switch {
	case i < 0:
		t.lastWatch++
		d.watches = append(d.watches, &watch{queue, t.lastWatch, n, mask})
		return int(t.lastWatch), nil
	case mask&unix.IN_MASK_CREATE != 0:
		return 0, unix.EEXIST
	case mask&unix.IN_MASK_ADD != 0:
		mask |= d.watches[i].mask
	}
	d.watches[i].mask = mask
	return int(d.watches[i].number), nil
}

// RemoveWatch implements inotify_rm_watch.
func (t *Table) RemoveWatch(queue EventQueue, number int) error {
	watches := t.disk.watches
	for _, other := range t.disk.visited {
		watches = slices.Concat(watches, other.watches)
	}
	i := slices.IndexFunc(watches, func(w *watch) bool { return w.queue == queue && int(w.number) == number })
	if i < 0 {
		return unix.EINVAL
	}
	watches[i].end()
	return nil
}

func (w *watch) end() {
	w.send(unix.IN_IGNORED, 0, "")
	d := w.node.disk
	d.watches = slices.DeleteFunc(d.watches, func(other *watch) bool { return other == w })
}

func (w *watch) send(mask, cookie uint32, name string) {
	event := unix.InotifyEvent{Wd: w.number, Mask: mask, Cookie: cookie}
	if w.queue.Full() {
		event = unix.InotifyEvent{Wd: -1, Mask: unix.IN_Q_OVERFLOW}
	} else if name != "" { // it ends with at least one zero
		event.Len = uint32(len(name)/unix.SizeofInotifyEvent+1) * unix.SizeofInotifyEvent
	}
	record := make([]byte, unix.SizeofInotifyEvent+event.Len)
	_, _ = binary.Encode(record, binary.NativeEndian, event) // it fits
	copy(record[unix.SizeofInotifyEvent:], name)
	w.queue.Add(record)
}

// announce passes an event to the watches of n. The name is that of a directory's entry, or empty for n itself.
func (n *inode) announce(mask, cookie uint32, name string) {
	for _, w := range slices.Clone(n.disk.watches) {
		if w.node != n || w.queue.Closed() {
			continue
		}
		wanted := w.mask&mask&unix.IN_ALL_EVENTS != 0
		if wanted {
			w.send(mask, cookie, name)
		}
		if wanted && w.mask&unix.IN_ONESHOT != 0 || mask == unix.IN_DELETE_SELF {
			w.end()
		}
	}
}

// withKind marks an event if it concerns a directory.
func (n *inode) withKind(event uint32) uint32 {
	if n.isDir() {
		return event | unix.IN_ISDIR
	}
	return event
}

// notify reports the use of a file to the watches of its directory, and then to its own.
func (n *inode) notify(event uint32) {
	if len(n.disk.watches) == 0 {
		return
	}
	if n.parent != nil && n.parent != n {
		n.parent.announce(n.withKind(event), 0, n.name)
	}
	n.announce(n.withKind(event), 0, "")
}

// notifyReplaced reports that the location's file has lost its name, to that of from if it is not nil.
func (l location) notifyReplaced(from *location) {
	if from != nil {
		from.notifyMoved(l)
	}
	old := l.node
	if old != nil && (from != nil || !old.isDir()) {
		old.announce(old.withKind(unix.IN_ATTRIB), 0, "") // its number of links
	}
	if from != nil {
		from.node.announce(unix.IN_MOVE_SELF, 0, "")
	}
	if old != nil && old.links == 0 { // Linux waits until it is closed as well
		old.announce(unix.IN_DELETE_SELF, 0, "")
	}
	if from == nil {
		l.dir.announce(old.withKind(unix.IN_DELETE), 0, l.name)
	}
}

// notifyMoved reports a renaming to the watches of both directories.
func (l location) notifyMoved(to location) {
	d := l.dir.disk
	d.renamings++
	l.dir.announce(l.node.withKind(unix.IN_MOVED_FROM), d.renamings, l.name)
	to.dir.announce(l.node.withKind(unix.IN_MOVED_TO), d.renamings, to.name)
}
