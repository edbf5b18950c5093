package lossy

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A watchedFile is a Backing that calls a function before it is closed.
type watchedFile struct {
	*os.File
	beforeClose func()
}

func (f watchedFile) Status() (length int64, linked bool, err error) {
	info, err := f.Stat()
	if err != nil {
		return 0, false, err
	}
	return info.Size(), true, nil
}

func (f watchedFile) Close() error {
	f.beforeClose()
	return f.File.Close()
}

// A namingTree is a Tree that can only name its files, which is all that a power loss needs.
type namingTree struct{ Tree }

func (namingTree) Name(b Backing) string { return filepath.Base(b.(watchedFile).Name()) }

// A world syncs a disk as soon as a node's Init command has exited. The file system notices that exit
// at about the same time and calls CloseFiles, which must not cancel the sync.
func TestCloseFilesDuringSyncedLosesNothing(t *testing.T) {
	const files, content = 20, "formatted"
	dir := t.TempDir()
	disk := NewDisk(namingTree{})
	var closing sync.WaitGroup
	startClosing := sync.OnceFunc(func() { closing.Go(disk.CloseFiles) })
	// The sync closes each file that it has finished. The pause lets CloseFiles run before the next one.
	beforeClose := func() {
		startClosing()
		time.Sleep(time.Millisecond)
	}
	for i := range files {
		file, err := disk.Open(uint64(i+1), func() (Backing, error) {
			store, err := os.Create(filepath.Join(dir, strconv.Itoa(i)))
			return watchedFile{store, beforeClose}, err
		})
		if err != nil {
			t.Fatal(err)
		}
		if _, err := file.Write([]byte(content), 0); err != nil {
			t.Fatal(err)
		}
		file.Close()
	}

	err := disk.Harm(cluster.Synced)
	closing.Wait()
	if err := errors.Join(err, disk.Harm(cluster.Unsynced)); err != nil {
		t.Fatal(err)
	}
	for i := range files {
		got, err := os.ReadFile(filepath.Join(dir, strconv.Itoa(i)))
		if err != nil || string(got) != content {
			t.Errorf("file %d after a power loss = %q, %v; want %q", i, got, err, content)
		}
	}
}
