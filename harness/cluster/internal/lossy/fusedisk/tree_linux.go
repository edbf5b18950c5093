package fusedisk

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/rashomon-io/rashomon/harness/cluster/internal/lossy"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// A tree implements lossy.Tree for a real directory.
type tree struct {
	dir   string
	saved []lossy.Change // undoing them in order recreates the saved files
}

// OpenAll skips files that their owner may not write.
func (d *tree) OpenAll(match func(path string) bool) (opened []lossy.Backing, err error) {
	err = d.walk(func(path string, entry fs.DirEntry) error {
		if !entry.Type().IsRegular() || !match(strings.TrimPrefix(path, d.dir)) {
			return nil
		}
		store, err := os.OpenFile(path, os.O_RDWR, 0)
		if err == nil {
			opened = append(opened, backing{store})
		} else if !errors.Is(err, fs.ErrPermission) {
			return err
		}
		return nil
	})
	return opened, err
}

func (d *tree) Name(open lossy.Backing) string {
	path, err := os.Readlink(descriptorPath(int(open.(backing).Fd())))
	if err != nil {
		return "a file"
	}
	return d.relative(path)
}

// relative returns a path without the tree's directory.
func (d *tree) relative(path string) string {
	if name, err := filepath.Rel(d.dir, path); err == nil && filepath.IsLocal(name) {
		return name
	}
	return filepath.Base(path) // the directory's path has a symbolic link
}

func (d *tree) Save() error {
	var saved []lossy.Change
	err := d.walk(func(path string, _ fs.DirEntry) error {
		c, err := keep(path, d.copy)
		saved = append(saved, c)
		return err
	})
	if err != nil {
		discard(saved)
		return err
	}
	discard(d.saved)
	d.saved = saved
	return nil
}

func discard(changes []lossy.Change) {
	for _, c := range changes {
		c.Discard()
	}
}

// copy returns an unnamed copy of a file.
func (d *tree) copy(path string) (*os.File, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	copied, err := os.CreateTemp(filepath.Dir(d.dir), "saved-")
	if err != nil {
		return nil, err
	}
	return copied, errors.Join(copyInto(copied, file), os.Remove(copied.Name()))
}

// copyInto fills an empty file. It does not copy zeros at the end.
func copyInto(to, from *os.File) error {
	info, err := from.Stat()
	if err != nil {
		return err
	}
	end, err := lossy.NewContent(from, info.Size(), new(lossy.Meter)).Written()
	if err == nil {
		_, err = io.Copy(to, io.NewSectionReader(from, 0, end))
	}
	return errors.Join(err, to.Truncate(info.Size()))
}

func (d *tree) Wipe() (removed int64, err error) {
	err = d.walk(func(_ string, entry fs.DirEntry) error {
		info, err := entry.Info()
		if err == nil && info.Mode().IsRegular() {
			removed += info.Size()
		}
		return err
	})
	return removed, errors.Join(err, d.removeAll())
}

func (d *tree) removeAll() error {
	entries, err := os.ReadDir(d.dir)
	errs := []error{err}
	for _, entry := range entries {
		if !worlds.IsEvidence(entry.Name()) {
			errs = append(errs, os.RemoveAll(filepath.Join(d.dir, entry.Name())))
		}
	}
	return errors.Join(errs...)
}

func (d *tree) RollBack() error {
	errs := []error{d.removeAll()}
	for _, c := range d.saved {
		errs = append(errs, c.Undo())
	}
	return errors.Join(errs...)
}

// walk calls do for each name in the directory, parents first, except for evidence files.
func (d *tree) walk(do func(path string, entry fs.DirEntry) error) error {
	return filepath.WalkDir(d.dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || path == d.dir {
			return err
		}
		if filepath.Dir(path) == filepath.Clean(d.dir) && worlds.IsEvidence(entry.Name()) {
			return nil
		}
		return do(path, entry)
	})
}
