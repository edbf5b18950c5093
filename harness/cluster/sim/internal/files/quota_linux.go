package files

import "math"

// A quota limits what a node stores in its data and temporary directories, and so protects the host. It counts what
// has been written, because servers reserve much more with ftruncate and fallocate, which costs the host nothing.
type quota struct {
	limit, used int64 // a limit of 0 means none
	reached     bool  // it has refused a write
}

// Limit sets the disk's quota, in bytes. Writes beyond it fail with ENOSPC.
func (d *Disk) Limit(bytes int64) { d.quota.limit = bytes }

// ReachedLimit returns the quota if it has ever refused a write, and otherwise 0.
func (d *Disk) ReachedLimit() int64 {
	if !d.quota.reached {
		return 0
	}
	return d.quota.limit
}

func (q *quota) free() int64 {
	if q.limit == 0 {
		return math.MaxInt64
	}
	return max(q.limit-q.used, 0)
}

func (q *quota) admits(bytes int64) bool {
	fits := bytes <= q.free()
	q.reached = q.reached || !fits
	return fits
}

// growth returns what a write adds to the file's share of the quota. Which parts of a file are holes is not known here,
// so each write counts until the share has reached the end of the written part.
func (b *backing) growth(at int64, length int) int64 {
	return min(int64(length), max(b.extent, at+int64(length))-b.stored)
}

func (b *backing) setStored(bytes int64) {
	b.node.disk.quota.used += bytes - b.stored
	b.stored = bytes
}
