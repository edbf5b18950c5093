// Package datadir manages the data directory of a node that runs on the harness's file system.
package datadir

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"sync"
	"syscall"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/collect"
	"github.com/rashomon-io/rashomon/internal/worlds"
)

// A Dir is a node's Place.Data. Its methods may be called concurrently.
type Dir struct {
	path string

	mu      sync.Mutex
	given   map[string]bool // names in Program.Files
	outside []string        // Program.DataDirs that are not in the directory
}

// New returns the Dir at path.
func New(path string) *Dir { return &Dir{path: path, given: map[string]bool{}} }

// Note records the files and directories that a program of the node names. It rejects files that
// only a container can have.
func (d *Dir) Note(program cluster.Program) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	for name := range Files(program) {
		if path.IsAbs(name) {
			return fmt.Errorf("file %s: absolute paths work only in containers; use a path relative to the data directory, or --world docker", name)
		}
		_, d.given[name] = program.Files[name]
	}
	for _, dir := range program.DataDirs {
		relative, err := filepath.Rel(d.path, dir)
		if (err != nil || !filepath.IsLocal(relative)) && !slices.Contains(d.outside, dir) {
			d.outside = append(d.outside, dir)
		}
	}
	return nil
}

// Usage returns the disk's usage, given all files that have changed. It modifies changed.
func (d *Dir) Usage(activity worlds.DiskActivity, changed map[string]int64, lost []string) worlds.DiskUsage {
	d.mu.Lock()
	defer d.mu.Unlock()
	maps.DeleteFunc(changed, func(name string, _ int64) bool { return d.given[name] })
	return worlds.DiskUsage{DiskActivity: activity, Changed: changed, Outside: slices.Clone(d.outside), Lost: lost}
}

// Files returns the files to write before a program runs: its Init.Files and its Files.
func Files(program cluster.Program) map[string][]byte {
	files := map[string][]byte{}
	maps.Copy(files, program.Init.Files)
	maps.Copy(files, program.Files)
	return files
}

// Write writes files, by name.
func (d *Dir) Write(files map[string][]byte) error {
	root, err := os.OpenRoot(d.path)
	if err != nil {
		return err
	}
	defer root.Close()
	for name, content := range files {
		if err := root.MkdirAll(path.Dir(name), 0o777); err != nil {
			return err
		}
		// A process forked meanwhile would hold the file open for writing, and executing it would fail.
		syscall.ForkLock.RLock()
		err := root.WriteFile(name, content, 0o755)
		syscall.ForkLock.RUnlock()
		if err != nil {
			return err
		}
	}
	return nil
}

// Collect implements cluster.Cluster's Collect for this directory.
func (d *Dir) Collect(ctx context.Context, dir string, patterns []string) (err error) {
	into, err := collect.Into(dir, d.path, worlds.CollectLimit, patterns...)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, into.Close()) }()
	return filepath.WalkDir(d.path, func(path string, _ fs.DirEntry, err error) error {
		if err == nil {
			err = ctx.Err()
		}
		if err != nil {
			return err
		}
		name, err := filepath.Rel(d.path, path)
		if err != nil || !into.Wants(name) {
			return err
		}
		return add(into, name, path)
	})
}

// add copies what is at path, without the entries of a directory.
func add(into *collect.Copy, name, path string) error {
	info, err := os.Lstat(path)
	switch {
	case err != nil:
		return err
	case info.IsDir():
		return into.AddDir(name, info.Mode())
	case info.Mode().Type() == fs.ModeSymlink:
		target, err := os.Readlink(path)
		if err != nil {
			return err
		}
		return into.AddSymlink(name, target)
	case !info.Mode().IsRegular():
		into.Omit(name)
		return nil
	}
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	return into.Add(name, info.Mode(), info.Size(), file)
}
