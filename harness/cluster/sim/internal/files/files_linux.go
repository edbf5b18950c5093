// Package files implements the file system calls of simulated processes.
package files

import (
	"context"
	"io"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"
)

// A Config describes a node's disk.
type Config struct {
	// Backing is an existing, empty directory for the real files. The caller removes it after Close.
	Backing string
	// Data and Temp are the absolute paths at which processes see the data directory and a temporary
	// directory. They do not exist on the real file system. Data is also the working directory.
	Data, Temp string
	// Seed determines what power losses keep.
	Seed uint64
	// SyncTime returns the duration of the next sync.
	SyncTime func() time.Duration
	// Now returns the node's wall clock, for modification times.
	Now func() time.Time
}

// A Disk holds the files of one node across restarts.
type Disk struct{}

// NewDisk returns an empty disk.
func NewDisk(Config) (*Disk, error) { return &Disk{}, nil }

// Harm injects a disk fault. If the fault is AtRest, the last Table must have been released.
func (d *Disk) Harm(cluster.Harm) error { return nil }

// Usage returns what has happened to the disk.
func (d *Disk) Usage() cluster.DiskUsage { return cluster.DiskUsage{} }

// Collect implements cluster.Cluster's Collect for this disk.
func (d *Disk) Collect(ctx context.Context, dir string, patterns []string) error { return nil }

// Close releases the disk. The last Table must have been released.
func (d *Disk) Close() {}

// Start writes the program's Files and returns the descriptor table of a new process. Writes to
// descriptors 1 and 2 go to stdout and stderr.
func (d *Disk) Start(program cluster.Program, stdout, stderr io.Writer) (*Table, error) {
	return &Table{}, nil
}

// A Table holds the open files, locks and mappings of one process.
type Table struct{}

// Do executes a system call. The error is nil, a syscall.Errno, a [syscalls.Escape], or
// [syscalls.ErrNotHandled] if the call has nothing to do with files or memory mappings.
func (t *Table) Do(c *syscalls.Call) (uintptr, error) { return 0, syscalls.ErrNotHandled }

// Release closes everything, as the kernel does when a process dies. Goroutines that were sleeping in
// Do never resume.
func (t *Table) Release() {}
