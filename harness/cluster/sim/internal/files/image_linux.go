package files

import (
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strconv"

	"golang.org/x/sys/unix"
)

// imageIndex lists the files of an exported data directory. The contents of a regular file, up to its trailing
// zeros, are in a file that is named after its inode number.
const imageIndex = "index.json"

// An imageEntry is one name. Names are bytes, because they need not be UTF-8.
type imageEntry struct {
	Name, Target       []byte
	Number             uint64
	Mode, UID, GID     uint32
	Length, Extent     int64
	Accessed, Modified unix.Timespec
	Evidence           bool
	Entries            []imageEntry
}

const copyBufferSize = 1 << 20

// Export writes the data directory, as processes see it, to a new real directory.
func (d *Disk) Export(dir string) error {
	if err := errors.Join(d.absorbAll(), os.MkdirAll(dir, 0o700)); err != nil {
		return err
	}
	entries, err := exportEntries(d.data, dir, make([]byte, copyBufferSize))
	if err != nil {
		return err
	}
	text, err := json.Marshal(entries)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, imageIndex), text, 0o600)
}

func contentPath(dir string, number uint64) string {
	return filepath.Join(dir, strconv.FormatUint(number, 10))
}

func exportEntries(parent *inode, dir string, buffer []byte) (entries []imageEntry, err error) {
	for _, child := range parent.entries {
		n := child.node
		e := imageEntry{
			Name: []byte(child.name), Target: []byte(n.target), Number: n.number, Mode: n.mode, UID: n.uid, GID: n.gid,
			Length: n.size(), Accessed: n.accessed, Modified: n.modified, Evidence: n.evidence,
		}
		if n.backing != nil {
			e.Extent, err = n.backing.extent, n.backing.export(contentPath(dir, n.number), buffer)
		} else {
			e.Entries, err = exportEntries(n, dir, buffer)
		}
		if err != nil {
			return nil, err
		}
		entries = append(entries, e)
	}
	return entries, nil
}

func (b *backing) export(path string, buffer []byte) error {
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	_, err = io.CopyBuffer(io.NewOffsetWriter(file, 0), io.NewSectionReader(b.open(), 0, b.extent), buffer)
	return errors.Join(err, b.Close(), file.Close())
}

// Import fills the data directory of a disk that has not been used with what Export has written. It is durable at once.
// Contents are copied only when they change, so dir must stay until the disk is closed.
func (d *Disk) Import(dir string) error {
	var entries []imageEntry
	text, err := os.ReadFile(filepath.Join(dir, imageIndex))
	if err == nil {
		err = json.Unmarshal(text, &entries)
	}
	if err == nil {
		importEntries(d.data, entries, dir, map[uint64]*inode{})
	}
	return err
}

// importEntries fills a directory. Inodes has those so far by their exported numbers, so that hard links stay.
func importEntries(parent *inode, entries []imageEntry, dir string, inodes map[uint64]*inode) {
	for _, e := range entries {
		if n := inodes[e.Number]; n != nil {
			parent.link(string(e.Name), n)
			continue
		}
		n := parent.disk.newInode(dataZone, e.Mode)
		inodes[e.Number], n.uid, n.gid, n.target, n.evidence = n, e.UID, e.GID, string(e.Target), e.Evidence
		parent.link(string(e.Name), n)
		if b := n.backing; b != nil {
			b.original, b.length, b.extent = contentPath(dir, e.Number), e.Length, e.Extent
		}
		importEntries(n, e.Entries, dir, inodes)
		n.accessed, n.modified = e.Accessed, e.Modified
	}
}
