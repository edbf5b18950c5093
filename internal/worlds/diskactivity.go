package worlds

// DiskActivity counts what a node did to its fault-injecting disk, and what faults did to it.
// The counts are cumulative over the life of the disk, including restarts of the node.
type DiskActivity struct {
	// Writes counts successful calls that changed a file's data or length, or a directory.
	Writes int64 `json:"writes,omitempty"`
	// BytesWritten is the amount of file data in Writes.
	BytesWritten int64 `json:"bytes_written,omitempty"`
	// Syncs counts successful syncs of files and directories.
	Syncs int64 `json:"syncs,omitempty"`
	// BytesDropped is the amount of unsynced data that power losses discarded, in whole
	// sectors except at the end of a file, plus the bytes that Truncated and Wiped removed.
	BytesDropped int64 `json:"bytes_dropped,omitempty"`
	// Failed counts calls that a fault made fail.
	Failed int64 `json:"failed,omitempty"`
	// Delayed counts syncs that a fault slowed down.
	Delayed int64 `json:"delayed,omitempty"`
	// BitsFlipped counts the bits that Flipped changed.
	BitsFlipped int64 `json:"bits_flipped,omitempty"`
	// CommittedNamesLost counts the creations, removals and renamings that power losses undid although
	// ext4 would have kept them, because the sync of a file had committed its journal.
	CommittedNamesLost int64 `json:"committed_names_lost,omitempty"`
}

// Add returns the sum of a and b.
func (a DiskActivity) Add(b DiskActivity) DiskActivity { return a.addScaled(b, 1) }

// Sub returns the activity between an earlier reading and a.
func (a DiskActivity) Sub(earlier DiskActivity) DiskActivity { return a.addScaled(earlier, -1) }

func (a DiskActivity) addScaled(b DiskActivity, factor int64) DiskActivity {
	a.Writes += factor * b.Writes
	a.BytesWritten += factor * b.BytesWritten
	a.Syncs += factor * b.Syncs
	a.BytesDropped += factor * b.BytesDropped
	a.Failed += factor * b.Failed
	a.Delayed += factor * b.Delayed
	a.BitsFlipped += factor * b.BitsFlipped
	a.CommittedNamesLost += factor * b.CommittedNamesLost
	return a
}
