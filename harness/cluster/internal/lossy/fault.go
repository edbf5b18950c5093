package lossy

import (
	"math/rand/v2"
	"sync"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// A Fault is a lasting disk fault, with the choices that the seed has made where Linux allows several
// outcomes. The zero Fault is a disk that works. It is safe for concurrent use.
type Fault struct {
	harm     cluster.Harm
	eviction eviction
	// reusesSpace is false if another program takes the blocks that the node frees on a full disk.
	reusesSpace bool
	// fitsNames is true if directories on a full disk have room for more entries.
	fitsNames bool

	mu     sync.Mutex
	random *rand.Rand
	free   int64 // blocks of a full disk
	filled bool  // a write has taken the last blocks; see Fit
}

// An eviction says when the pages that a failed sync has dropped leave the cache.
//
// ext4, XFS and Btrfs mark such pages clean (Rebello et al., "Can Applications Recover from fsync
// Failures?", USENIX ATC 2020), and the kernel may evict a clean page at any time.
type eviction int

const (
	evictNone   eviction = iota
	evictAtOnce          // when the sync fails
	evictAtEnd           // when the fault ends
	evictSome            // likewise, but only random pages
)

var evictions = [...]eviction{evictNone, evictSome, evictAtOnce, evictAtOnce, evictAtEnd, evictAtEnd, evictAtEnd, evictAtEnd}

// maxLastBlocks limits the blocks that are left for the write that fills a disk.
const maxLastBlocks = 16

// NewFault starts a fault.
func NewFault(harm cluster.Harm, random *rand.Rand) *Fault {
	f := &Fault{harm: harm}
	if harm == cluster.Full || harm == cluster.SyncErrors || harm == cluster.WriteErrors {
		f.random = rand.New(rand.NewPCG(random.Uint64(), 0))
	}
	switch harm {
	case cluster.Full:
		f.fitsNames, f.reusesSpace, f.filled = f.flip(), f.flip(), f.flip()
	case cluster.SyncErrors, cluster.WriteErrors:
		f.eviction = evictions[f.random.IntN(len(evictions))]
	}
	return f
}

func (f *Fault) flip() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.random.IntN(2) == 0
}

// Fail ends a flush whose sync the fault has made fail. Later syncs do not write its pages.
func (f *Fault) Fail(flush *Flush) error {
	flush.fail()
	if f.eviction != evictAtOnce {
		return nil
	}
	return flush.content.evict(func() bool { return true })
}

// End must be called for each file when the fault ends.
func (f *Fault) End(c *Content) error {
	return c.evict(func() bool { return f.eviction != evictNone && (f.eviction != evictSome || f.flip()) })
}

// Fit returns how many bytes of a write the disk has space for, and takes that space.
//
// A write is short if there is insufficient space (write(2)). On a full ext4 it stops at the first block
// that is not allocated: it can fill the last block, overwrite data and use reserved space, but it cannot
// fill a hole. Unless the seed decides otherwise, some blocks are left for the first write that needs
// several, so that writes of whole blocks can be short too.
func (f *Fault) Fit(c *Content, at int64, length int) int {
	if f.harm != cluster.Full || length == 0 {
		return length
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	gaps := c.layout.allocated.gaps(spanOf(at, at+int64(length)))
	if missing := gaps.count() - f.free; missing > 1 && !f.filled {
		f.free, f.filled = f.free+1+f.random.Int64N(min(missing-1, maxLastBlocks)), true
	}
	for _, gap := range gaps {
		taken := min(gap.end-gap.start, f.free)
		f.free -= taken
		if gap.start+taken < gap.end {
			return int(max((gap.start+taken)*block-at, 0))
		}
	}
	return length
}

// FitsName reports whether there is space for a new name. A new directory takes a block. Any other name
// takes one only if its directory has to grow.
func (f *Fault) FitsName(isDir bool) bool { return f.fitsNames && !isDir || f.take(1) }

// Truncate sets the length of a file, and accounts for the space that this frees.
func (f *Fault) Truncate(c *Content, length int64) error {
	if f.reusesSpace {
		before := c.layout.allocated.count()
		defer func() { f.release(before - c.layout.allocated.count()) }()
	}
	return c.Resize(length)
}

// take allocates all of the blocks or none.
func (f *Fault) take(blocks int64) bool {
	if f.harm != cluster.Full {
		return true
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if blocks > f.free {
		return false
	}
	f.free -= blocks
	return true
}

func (f *Fault) release(blocks int64) {
	if f.reusesSpace {
		f.mu.Lock()
		defer f.mu.Unlock()
		f.free += blocks
	}
}

func (f *Fault) freeBlocks() (blocks int64, limited bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.free, f.harm == cluster.Full
}
