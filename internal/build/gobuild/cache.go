package gobuild

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"sync/atomic"

	"github.com/rashomon-io/rashomon/internal/base/gocommand"
	"github.com/rashomon-io/rashomon/internal/base/usercache"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/node/codecoverage"
)

// The cache has three kinds of directories:
//
//	bin/HASH/NAME        a binary, by the hash of its contents; NAME.sources locates its covered packages
//	work/KEY/            the lock, scratch module and link to the last binary of one build
//	invocations/ID/KEY   a link to the binary that one invocation uses for a build; see also SharedDir
//
// A process holds a shared lock on each directory that it uses, which protects it from trim.
const (
	binaries    = "bin"
	workspaces  = "work"
	invocations = "invocations"
)

// These many unused directories stay in the cache, whose size counts only binaries. An invocation may hold the disks of nodes.
const keptWorkspaces, keptInvocations = 20, 2

// invocationVariable passes the directory of an invocation to its workers.
const invocationVariable = "RASHOMON_BUILDS"

// A cache is one invocation's view of the built programs.
type cache struct {
	root, invocation string
}

// opened is set by the first build.
var opened atomic.Pointer[cache]

// Environment returns the variables with which a worker process uses the binaries of this process.
// It is empty if nothing has been built and [Share] has not been called.
func Environment() []string {
	if c := opened.Load(); c != nil {
		return []string{invocationVariable + "=" + c.invocation}
	}
	return nil
}

// Share makes the workers of this process build each package once between them. It is for a process
// that does not know their packages, and so cannot build them first.
func Share() error {
	_, err := SharedDir()
	return err
}

// SharedDir returns a directory that this process shares with its parent, if it is a worker, and with the workers
// that it starts from now on. Other commands and test binaries have their own.
func SharedDir() (dir string, err error) {
	built.Lock()
	defer built.Unlock()
	c, err := openCache()
	if err != nil {
		return "", err
	}
	return c.invocation, nil
}

// openCache joins the invocation of the parent process, or starts one. The caller holds built's lock.
func openCache() (*cache, error) {
	dir, err := rebuild.Cache()
	if err != nil {
		return nil, err
	}
	root := filepath.Join(dir, "programs")
	if c := opened.Load(); c != nil && c.root == root {
		return c, nil
	}
	c := &cache{root: root, invocation: os.Getenv(invocationVariable)}
	if c.invocation == "" || usercache.Hold(c.invocation) != nil {
		parent := filepath.Join(root, invocations)
		if err := os.MkdirAll(parent, 0o755); err != nil {
			return nil, err
		}
		// A new directory is empty even if the patched runtime repeats its random name.
		if c.invocation, err = os.MkdirTemp(parent, ""); err != nil {
			return nil, err
		}
		if err := c.create(c.invocation); err != nil { // Another process may have trimmed it.
			return nil, err
		}
		trim(parent, keptInvocations)
	}
	opened.Store(c)
	return c, nil
}

// create is like [usercache.Hold], but creates the directory if necessary.
func (c *cache) create(dir string) error {
	for {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			return err
		}
		if err := usercache.Hold(dir); !errors.Is(err, os.ErrNotExist) {
			return err
		}
	}
}

// recorded returns the binary that a process of this invocation has built for the key.
func (c *cache) recorded(key string) (path string, ok bool) {
	path, err := os.Readlink(filepath.Join(c.invocation, key))
	return path, err == nil && usercache.Hold(filepath.Dir(path)) == nil
}

// add calls compile, stores its output under the name, and records it for the invocation.
func (c *cache) add(ctx context.Context, key, name string, compile func(work, output string) error) (string, error) {
	work := filepath.Join(c.root, workspaces, key)
	if err := c.create(work); err != nil {
		return "", err
	}
	unlock, err := gocommand.Lock(ctx, filepath.Join(work, "lock"))
	if err != nil {
		return "", err
	}
	defer unlock()
	if path, ok := c.recorded(key); ok {
		return path, nil
	}
	output, last := filepath.Join(work, "output"), filepath.Join(work, "last")
	os.Remove(output)
	defer os.Remove(output)
	if previous, err := os.Readlink(last); err == nil {
		// The go command skips linking if its output is up to date, and otherwise replaces the file.
		_ = os.Link(previous, output)
	}
	if err := compile(work, output); err != nil {
		return "", err
	}
	path, err := c.store(output, name)
	if err != nil {
		return "", err
	}
	for _, suffix := range []string{codecoverage.SourcesSuffix, codecoverage.DependenciesSuffix} {
		if err := os.Rename(output+suffix, path+suffix); err != nil && !errors.Is(err, os.ErrNotExist) {
			return "", err
		}
	}
	for _, link := range []string{last, filepath.Join(c.invocation, key)} {
		os.Remove(link)
		if err := os.Symlink(path, link); err != nil {
			return "", err
		}
	}
	trim(filepath.Join(c.root, workspaces), keptWorkspaces)
	return path, nil
}

// store moves a binary to the directory for its contents.
func (c *cache) store(output, name string) (string, error) {
	file, err := os.Open(output)
	if err != nil {
		return "", err
	}
	defer file.Close()
	hash := sha256.New()
	if _, err := io.Copy(hash, file); err != nil {
		return "", err
	}
	dir := filepath.Join(c.root, binaries, fmt.Sprintf("%.12x", hash.Sum(nil)))
	if err := c.create(dir); err != nil {
		return "", err
	}
	path := filepath.Join(dir, name)
	if _, err := os.Stat(path); err == nil {
		return path, nil
	}
	defer usercache.Trim(filepath.Dir(c.root))
	return path, os.Rename(output, path)
}

// trim removes the directories in parent that no process holds, except the most recently used.
func trim(parent string, kept int) {
	dirs := usercache.Dirs(parent)
	for _, dir := range dirs[min(kept, len(dirs)):] {
		usercache.Remove(dir)
	}
}

func digest(text string) string { return fmt.Sprintf("%.12x", sha256.Sum256([]byte(text))) }
