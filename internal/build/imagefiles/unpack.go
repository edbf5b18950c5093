package imagefiles

import (
	"archive/tar"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"time"
)

// addedByEngine lists what an engine creates in every container.
var addedByEngine = []string{
	"/.dockerenv", "/dev/console", "/dev/pts", "/dev/shm", "/etc/hostname", "/etc/hosts", "/etc/mtab", "/etc/resolv.conf", "/proc", "/sys",
}

// unpack sets Files from an archive, and writes their contents to dir. Contents are relative to dir.
func (i *Image) unpack(archive io.Reader, dir string) error {
	files, err := readArchive(archive, dir)
	if err != nil {
		return err
	}
	// Creating the container may have changed these times, and two exports of an image must be equal.
	for _, name := range slices.Concat(addedByEngine, i.Volumes, []string{i.WorkDir}) {
		for name = path.Clean("/" + name); name != "/"; name = path.Dir(name) {
			if f, ok := files[name]; ok {
				f.Modified = 0
				files[name] = f
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(files)) {
		if name == "/" || files[name].Mode == 0 {
			continue
		}
		if files[path.Dir(name)].Mode&syscall.S_IFMT != syscall.S_IFDIR {
			return fmt.Errorf("the parent of %q is not a directory", name)
		}
		i.Files = append(i.Files, files[name])
	}
	return nil
}

// readArchive returns the files and their parents by path. Devices and pipes have the Mode 0.
func readArchive(archive io.Reader, dir string) (map[string]File, error) {
	files := map[string]File{}
	reader := tar.NewReader(io.MultiReader(archive, truncated{}))
	for n := 0; ; n++ {
		h, err := reader.Next()
		if errors.Is(err, io.EOF) {
			return files, nil
		}
		if err != nil && !errors.Is(err, tar.ErrInsecurePath) {
			return nil, err
		}
		f := File{Mode: uint32(h.Mode & 0o7777), UID: uint32(h.Uid), GID: uint32(h.Gid), Modified: h.ModTime.Unix()}
		switch h.Typeflag {
		case tar.TypeDir:
			f.Mode |= syscall.S_IFDIR
		case tar.TypeSymlink:
			f.Mode, f.Size, f.Target = syscall.S_IFLNK|0o777, int64(len(h.Linkname)), h.Linkname
		case tar.TypeReg, tar.TypeGNUSparse:
			f.Mode, f.Size, f.Contents = f.Mode|syscall.S_IFREG, h.Size, strconv.Itoa(n)
			if err := writeContents(filepath.Join(dir, f.Contents), reader); err != nil {
				return nil, fmt.Errorf("%q: %w", h.Name, err)
			}
		case tar.TypeLink:
			f = files[path.Clean("/"+h.Linkname)]
			if f.Path == "" {
				return nil, fmt.Errorf("%q is a hard link to the missing file %q", h.Name, h.Linkname)
			}
		default:
			f.Mode = 0
		}
		f.Path = path.Clean("/" + h.Name)
		files[f.Path] = f
		for parent := path.Dir(f.Path); files[parent].Path == ""; parent = path.Dir(parent) {
			files[parent] = File{Path: parent, Mode: syscall.S_IFDIR | 0o755}
		}
	}
}

// truncated follows an archive, because package tar accepts one that ends between two files.
type truncated struct{}

func (truncated) Read([]byte) (int, error) { return 0, io.ErrUnexpectedEOF }

func writeContents(name string, contents io.Reader) error {
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o555)
	if err != nil {
		return err
	}
	_, err = io.Copy(file, contents)
	return errors.Join(err, file.Close(), os.Chtimes(name, time.Time{}, time.Unix(stamp, 0)))
}
