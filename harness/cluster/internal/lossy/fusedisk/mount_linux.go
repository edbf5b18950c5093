package fusedisk

import (
	"errors"
	"fmt"
	"io"
	"log"
	"maps"
	"slices"
	"sync"
	"syscall"
	"time"

	gofs "github.com/hanwen/go-fuse/v2/fs"
	"github.com/hanwen/go-fuse/v2/fuse"
)

// MountOptions are the options, after fd=DEVICE, of a file system to be passed to Serve.
const MountOptions = "rootmode=40000,user_id=0,group_id=0,allow_other,default_permissions"

// A mount serves a Disk for one life of a node.
type mount struct {
	fuse.RawFileSystem

	// reuse keeps a node from being forgotten between the moment a request finds it in nodes
	// and the moment go-fuse counts the new reference.
	reuse sync.RWMutex

	// mu guards nodes and their locations. It is held while a path into the underlying directory
	// is in use, and is taken before the locks of the lossy.Disk.
	mu    sync.Mutex
	nodes map[uint64]*node // that the kernel knows, by inode number; without the root

	syncedWrites syncedWrites
}

// Serve answers requests from device, an open /dev/fuse that has been mounted, until no process
// uses the file system any more. It takes ownership of device. If the disk was served before,
// Serve first waits for that to end.
func (d *Disk) Serve(device int) error {
	if err := d.rest(); err != nil {
		return errors.Join(err, syscall.Close(device))
	}
	m := &mount{nodes: map[uint64]*node{}}
	forever := time.Hour // files change only through the kernel
	m.RawFileSystem = gofs.NewNodeFS(&node{mount: m, disk: d}, &gofs.Options{
		EntryTimeout: &forever, AttrTimeout: &forever, NegativeTimeout: &forever, NullPermissions: true,
	})
	server, err := fuse.NewServer(m, fmt.Sprintf("/dev/fd/%d", device), &fuse.MountOptions{
		MaxWrite: 1 << 20, DisableXAttrs: true, DisableReadDirPlus: true, ExplicitDataCacheControl: true,
		Logger: log.New(io.Discard, "", 0), // it reports each optional request, such as POLL
		// By default a panic becomes EIO, and the node would be blamed for a fault that nobody injected.
		PanicHandler: func(value any) fuse.Status { panic(value) },
	})
	if err != nil {
		return fmt.Errorf("serve the file system: %w", err)
	}
	ended := make(chan struct{})
	d.mu.Lock()
	defer d.mu.Unlock()
	d.mount, d.ended = m, ended
	go func() {
		defer close(ended)
		server.Serve()
		for _, n := range m.known() {
			n.OnForget()
		}
		d.faults.CloseFiles() // killed processes do not release their handles
	}()
	return nil
}

func (m *mount) Lookup(cancel <-chan struct{}, header *fuse.InHeader, name string, out *fuse.EntryOut) fuse.Status {
	m.reuse.RLock()
	defer m.reuse.RUnlock()
	return m.RawFileSystem.Lookup(cancel, header, name, out)
}

func (m *mount) Forget(id, lookups uint64) {
	m.reuse.Lock()
	defer m.reuse.Unlock()
	m.RawFileSystem.Forget(id, lookups)
}

func (m *mount) known() []*node {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Collect(maps.Values(m.nodes))
}

// dropPageCache makes the kernel read all files again.
func (m *mount) dropPageCache() {
	for _, n := range m.known() {
		n.NotifyContent(0, 0)
	}
}
