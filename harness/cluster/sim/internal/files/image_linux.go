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
	Length             int64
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
			err = n.backing.export(contentPath(dir, n.number), buffer)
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
func (d *Disk) Import(dir string) error {
	var entries []imageEntry
	text, err := os.ReadFile(filepath.Join(dir, imageIndex))
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, &entries); err != nil {
		return err
	}
	return importer{dir, make([]byte, copyBufferSize), map[uint64]*inode{}}.fill(d.data, entries)
}

type importer struct {
	dir    string
	buffer []byte
	inodes map[uint64]*inode // by exported number, so that hard links stay
}

func (in importer) fill(parent *inode, entries []imageEntry) (err error) {
	for _, e := range entries {
		if n := in.inodes[e.Number]; n != nil {
			parent.link(string(e.Name), n)
			continue
		}
		n := parent.disk.newInode(dataZone, e.Mode)
		in.inodes[e.Number], n.uid, n.gid, n.target, n.evidence = n, e.UID, e.GID, string(e.Target), e.Evidence
		parent.link(string(e.Name), n)
		if n.backing != nil {
			err = n.backing.load(contentPath(in.dir, e.Number), e.Length, in.buffer)
		} else {
			err = in.fill(n, e.Entries)
		}
		if err != nil {
			return err
		}
		n.accessed, n.modified = e.Accessed, e.Modified
	}
	return nil
}

func (b *backing) load(path string, length int64, buffer []byte) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	_, err = io.CopyBuffer(io.NewOffsetWriter(b.open(), 0), io.NewSectionReader(file, 0, length), buffer)
	return errors.Join(err, b.Truncate(length), b.Close(), file.Close())
}
