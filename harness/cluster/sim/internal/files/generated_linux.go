package files

import (
	"path"
	"strings"

	"golang.org/x/sys/unix"
)

// Publish adds a read-only file, such as one in /proc, whose contents come from text whenever it is read from its
// start. It replaces the file of an earlier process.
func (t *Table) Publish(name string, text func() string) {
	n := t.disk.newInode(hostZone, unix.S_IFREG|0o444)
	n.device, n.text = generated, text
	t.disk.hostDir(path.Dir(name)).link(path.Base(name), n)
}

// PublishLink is like Publish for a symbolic link.
func (t *Table) PublishLink(name, target string) {
	n := t.disk.newInode(hostZone, unix.S_IFLNK|0o777)
	n.target = target
	t.disk.hostDir(path.Dir(name)).link(path.Base(name), n)
}

// Unpublish removes what Publish or PublishLink has added.
func (t *Table) Unpublish(name string) { t.disk.hostDir(path.Dir(name)).remove(path.Base(name)) }

// TouchPublished sets the modification time of a published file whose text has changed. It ignores other files.
func (d *Disk) TouchPublished(name string) {
	n := d.root
	for part := range strings.SplitSeq(name[1:], "/") {
		n = n.child(part)
		if n == nil {
			return
		}
	}
	if n.device == generated {
		n.touch()
	}
}

// hostDir returns a simulated directory of the host zone, and creates it if necessary.
func (d *Disk) hostDir(name string) *inode {
	dir := d.root
	for part := range strings.FieldsFuncSeq(name, func(r rune) bool { return r == '/' }) {
		if dir.child(part) == nil {
			dir.link(part, d.newInode(hostZone, unix.S_IFDIR|0o755))
		}
		dir = dir.child(part)
	}
	return dir
}

func (f *openFile) readGenerated(p []byte, at int64) int {
	position := at
	if at == atOffset {
		position = f.offset
	}
	if position == 0 || f.text == "" {
		f.text = f.node.text()
	}
	count := copy(p, f.text[min(position, int64(len(f.text))):])
	if at == atOffset {
		f.offset += int64(count)
	}
	return count
}

// isHidden reports whether a path is in a real directory whose contents vary between runs.
func isHidden(name string) bool {
	return strings.HasPrefix(name+"/", "/proc/") || strings.HasPrefix(name+"/", "/sys/")
}

// An editor receives the changes to a generated file.
type editor interface {
	write(text string) error
	clear()
}

// A setter is the editor of a file in which each write replaces a value.
type setter func(text string)

func (s setter) write(text string) error {
	s(text)
	return nil
}

func (setter) clear() {}

// maxEdited limits what processes can write to a file of PublishEditable.
const maxEdited = 1 << 20

// Edits are what processes have done to a file of PublishEditable. Every write appends.
type Edits struct {
	Cleared bool
	Added   string
}

func (e *Edits) write(text string) error {
	if len(e.Added)+len(text) > maxEdited {
		return unix.ENOSPC
	}
	e.Added += text
	return nil
}

func (e *Edits) clear() { *e = Edits{Cleared: true} }

// PublishEditable is like Publish, but the file is writable if the disk has an image.
func (t *Table) PublishEditable(name string, text func(Edits) string) {
	edits := new(Edits)
	t.Publish(name, func() string { return text(*edits) })
	if t.disk.root.zone == imageZone {
		n := t.disk.hostDir(path.Dir(name)).child(path.Base(name))
		n.mode |= 0o200
		n.editor = edits
	}
}
