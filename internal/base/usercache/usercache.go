// Package usercache limits the size of Rashomon's directory in the user's cache.
//
// An entry is a file or a directory that can be made again. A process holds a shared lock on each entry that it uses.
package usercache

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// Variable names the environment variable that sets the limit, in MiB.
const Variable = "RASHOMON_CACHE_MIB"

const (
	defaultLimit = 1 << 30
	// An entry stays for grace after its last use, because the process that is creating it may not hold it yet.
	grace = time.Minute
)

// patterns match the entries: rebuilt programs and published servers, overlays, the packages of nodes, and images.
var patterns = []string{"*-linux-*", "*-darwin-*", "go1*", "programs/bin/*", "images/*-*"}

// Limit returns the size of the cache in bytes.
func Limit() (int64, error) {
	text := os.Getenv(Variable)
	if text == "" {
		return defaultLimit, nil
	}
	mib, err := strconv.ParseUint(text, 10, 32)
	if err != nil {
		return 0, fmt.Errorf("%s is %q; want a number of MiB, such as 4096", Variable, text)
	}
	return int64(mib) << 20, nil
}

// held has the entries that this process has locked. It keeps their files from being closed.
var held struct {
	sync.Mutex
	files []*os.File
}

// Hold marks an entry as recently used, and keeps it until the process exits.
func Hold(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	info, err := file.Stat()
	if err == nil {
		err = unix.Flock(int(file.Fd()), unix.LOCK_SH)
	}
	if err == nil {
		err = touch(path, info.IsDir())
	}
	held.Lock()
	defer held.Unlock()
	isSame := func(other *os.File) bool {
		otherInfo, err := other.Stat()
		return err == nil && os.SameFile(info, otherInfo)
	}
	if err != nil || slices.ContainsFunc(held.files, isSame) {
		file.Close()
		return err
	}
	held.files = append(held.files, file)
	return nil
}

// touch records a use, and fails only if the entry is gone. A file's modification time identifies its build, and
// measuring a directory changes its access time.
func touch(path string, isDir bool) error {
	var modified time.Time
	if isDir {
		modified = time.Now()
	}
	if err := os.Chtimes(path, time.Now(), modified); errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

type entry struct {
	path string
	used time.Time
	size int64
}

func list(root string) (entries []entry) {
	for _, pattern := range patterns {
		names, _ := fs.Glob(os.DirFS(root), pattern) // the patterns are valid
		for _, name := range names {
			path := filepath.Join(root, name)
			var stat unix.Stat_t
			if strings.HasSuffix(name, ".lock") || strings.HasSuffix(name, ".pair") || strings.Contains(name, ".work") || unix.Lstat(path, &stat) != nil {
				continue
			}
			switch stat.Mode & unix.S_IFMT {
			case unix.S_IFREG:
				entries = append(entries, entry{path, time.Unix(0, max(stat.Atim.Nano(), stat.Mtim.Nano())), stat.Size / max(int64(stat.Nlink), 1)})
			case unix.S_IFDIR:
				entries = append(entries, entry{path, time.Unix(stat.Mtim.Unix()), sizeOf(path)})
			}
		}
	}
	return entries
}

func sizeOf(dir string) (size int64) {
	_ = filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil {
			size += info.Size()
		}
		return nil
	})
	return size
}

// Trim removes the least recently used entries that no process holds, until the cache in root is within its limit.
// It is called after an entry has been added.
func Trim(root string) {
	limit, err := Limit()
	if err != nil {
		return
	}
	entries := list(root)
	slices.SortFunc(entries, func(a, b entry) int { return a.used.Compare(b.used) })
	total := xslices.Sum(entries, func(e entry) int64 { return e.size })
	for _, e := range entries {
		if total > limit && time.Since(e.used) > grace && Remove(e.path) {
			total -= e.size
		}
	}
}

// Remove removes an entry unless a process holds it, and reports whether it has.
func Remove(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	return unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB) == nil && os.RemoveAll(path) == nil
}

// Dirs lists the directories in root, the most recently used first.
func Dirs(root string) (dirs []string) {
	all, _ := os.ReadDir(root)
	infos := xslices.FilterMap(all, func(entry os.DirEntry) (os.FileInfo, bool) {
		info, err := entry.Info()
		return info, err == nil && info.IsDir()
	})
	slices.SortFunc(infos, func(a, b os.FileInfo) int { return b.ModTime().Compare(a.ModTime()) })
	for _, info := range infos {
		dirs = append(dirs, filepath.Join(root, info.Name()))
	}
	return dirs
}
