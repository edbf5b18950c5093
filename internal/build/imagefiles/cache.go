package imagefiles

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/base/gocommand"
	"github.com/rashomon-io/rashomon/internal/base/usercache"
)

// An entry of the cache is a directory with numbered files and an index, which is written last. Its name
// comes from the image's ID and the time, so a new export never changes files that a process uses.
// A process holds a shared lock on each entry that it uses, which protects it from trim.
const (
	indexName = "index"
	stamp     = 1e9 // the modification time of every numbered file, which reveals a later write
)

var errDamaged = errors.New("the cached copy is damaged")

func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:12])
}

// link creates or replaces a symbolic link atomically.
func link(dir, name string) error {
	temporary := name + "." + strconv.Itoa(os.Getpid()) + "." + strconv.FormatInt(time.Now().UnixNano(), 16)
	if err := os.Symlink(dir, temporary); err != nil {
		return err
	}
	return os.Rename(temporary, name)
}

// openPin checks only the index, because every trial calls it. The files were checked when the pin was made.
func openPin(name string) (*Image, error) {
	dir, err := os.Readlink(name)
	if err != nil {
		return nil, err
	}
	return open(dir, false)
}

// open reads an entry, marks it as recently used, and holds it until the process exits.
func open(dir string, checkFiles bool) (image *Image, err error) {
	fd, err := lock(dir, unix.LOCK_SH)
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			unix.Close(fd)
		}
	}()
	index, err := os.ReadFile(filepath.Join(dir, indexName))
	if err != nil {
		return nil, err
	}
	if image, err = decode(string(index)); err != nil {
		return nil, err
	}
	for i, f := range image.Files {
		if f.Contents == "" {
			continue
		}
		var stat unix.Stat_t
		if checkFiles && (unix.Fstatat(fd, f.Contents, &stat, unix.AT_SYMLINK_NOFOLLOW) != nil || stat.Size != f.Size || stat.Mtim.Sec != stamp) {
			return nil, errDamaged
		}
		image.Files[i].Contents = dir + "/" + f.Contents
	}
	return image, os.Chtimes(dir, time.Time{}, time.Now())
}

// lock locks a directory without waiting. Unlike an os.File, the descriptor is never garbage collected.
func lock(dir string, how int) (int, error) {
	fd, err := unix.Open(dir, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err == nil {
		if err = unix.Flock(fd, how|unix.LOCK_NB); err == nil {
			return fd, nil
		}
		unix.Close(fd)
	}
	return -1, &os.PathError{Op: "lock", Path: dir, Err: err}
}

// store returns the entry of an image, which it exports unless an intact one exists.
func store(ctx context.Context, root string, engine Engine, image Image) (string, error) {
	if err := os.MkdirAll(root, 0o700); err != nil { // Images may contain secrets.
		return "", err
	}
	unlock, err := gocommand.Lock(ctx, filepath.Join(root, "lock"))
	if err != nil {
		return "", err
	}
	defer unlock()
	defer trim(root)
	prefix := filepath.Join(root, digest(indexVersion+image.ID))
	for _, dir := range usercache.Dirs(root) {
		if !strings.HasPrefix(dir, prefix) {
			continue
		}
		if _, err := open(dir, true); err == nil {
			return dir, nil
		}
		os.Remove(filepath.Join(dir, indexName))
	}
	dir := fmt.Sprintf("%s-%016x", prefix, time.Now().UnixNano())
	if err := cmp.Or(os.Mkdir(dir, 0o755), usercache.Hold(dir)); err != nil {
		return "", err
	}
	if err := engine.Export(ctx, image.ID, func(archive io.Reader) error { return image.unpack(archive, dir) }); err != nil {
		os.RemoveAll(dir)
		return "", err
	}
	usercache.Trim(filepath.Dir(root))
	return dir, os.WriteFile(filepath.Join(dir, indexName), encode(&image), 0o444)
}

// trim removes the entries without an index, unless a process holds them.
func trim(root string) {
	for _, dir := range usercache.Dirs(root) {
		if _, err := os.Stat(filepath.Join(dir, indexName)); err != nil {
			usercache.Remove(dir)
		}
	}
}
