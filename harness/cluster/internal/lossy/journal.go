package lossy

import (
	"errors"
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/rashomon-io/rashomon/internal/analysis/marks"
)

// A Change is the creation, removal or renaming of a name.
type Change struct {
	// Undo reverts the change. The later changes that it depends on have been reverted before.
	Undo func() error
	// Release, if not nil, frees what Undo needs. It is called once, whether or not Undo was.
	Release func()

	// Text describes the change, as in "state.tmp: renamed to state".
	Text   string
	caller string // see Meter.CurrentCaller

	// Names are the directory entries that change.
	Names []Name
	// File is the ID of the file that gets a name, and Removed that of the file that loses one. Either
	// may be 0.
	File, Removed uint64
	// Creates is set if File is new.
	Creates bool
	// Freed is the length of Removed, if that is a regular file and has no other name.
	Freed int64
	// MovesDir is set if a directory is renamed or removed.
	MovesDir bool
}

// A Name is an entry of the directory with the ID Dir.
type Name struct {
	Dir  uint64
	Name string
}

// Discard calls Release if there is one.
func (c Change) Discard() {
	if c.Release != nil {
		c.Release()
	}
}

// A journal tracks which changes of metadata are durable, under two rules.
//
// In ext4 all changes go through one journal, so a commit makes all earlier changes of names durable.
// Databases rely on this: ZooKeeper and bbolt never sync the directory of a new file. The sync of a
// directory always commits. That of a file commits only if the file's own metadata has changed since the
// last commit, and fdatasync ignores times, modes and names (ext4_fsync_journal in fs/ext4/fsync.c).
//
// The portable rule is stricter: only the sync of its own directory makes a name durable (fsync(2)).
// cluster.POSIX applies it, so committed changes are kept until then.
type journal struct {
	changes   []numberedChange // those that a power loss can undo, oldest first
	committed int64            // the number of the last change that is durable in ext4

	epoch  int64                   // the number of syncs that have begun
	inodes map[uint64]inodeChanges // the files whose metadata has changed since the last commit

	restorable map[uint64]int // how many of changes have removed each file
	// released is called when a file leaves restorable.
	released func(id uint64, wasLast bool)
}

type numberedChange struct {
	Change
	number int64
}

// Committed changes hold descriptors and the space of removed files. Beyond these limits, the oldest
// become durable under both rules, as they would when time passes.
const (
	maxCommitted      = 128
	maxCommittedBytes = 256 << 20
)

// metadata is a kind of change to an inode.
type metadata int

const (
	attributes metadata = iota // times, modes and names, which only fsync commits
	extents                    // the length or the blocks, which fdatasync commits too
)

// inodeChanges has, for each kind of metadata, the first epoch after its last change, or 0.
type inodeChanges [extents + 1]int64

func (j *journal) changedInode(id uint64, kind metadata) {
	changes := j.inodes[id]
	changes[attributes], changes[kind] = j.epoch+1, j.epoch+1
	j.inodes[id] = changes
}

func (j *journal) add(c Change, number int64) {
	j.changes = append(j.changes, numberedChange{c, number})
	if c.Creates {
		j.changedInode(c.File, extents)
	} else if c.File != 0 {
		j.changedInode(c.File, attributes)
	}
	if c.Removed != 0 {
		j.changedInode(c.Removed, attributes)
		j.restorable[c.Removed]++
	}
}

// commit makes the changes durable in ext4 that preceded a sync.
func (j *journal) commit(epoch, names int64) {
	maps.DeleteFunc(j.inodes, func(_ uint64, c inodeChanges) bool { return c[attributes] <= epoch })
	for id, c := range j.inodes {
		if c[extents] <= epoch {
			j.inodes[id] = inodeChanges{attributes: c[attributes]}
		}
	}
	if names <= j.committed {
		return
	}
	j.committed = names
	count, bytes := 0, int64(0)
	for _, c := range slices.Backward(j.changes) {
		if c.number > names {
			continue
		}
		count, bytes = count+1, bytes+c.Freed
		if count > maxCommitted || bytes > maxCommittedBytes {
			j.settle(func(other numberedChange) bool { return other.number <= c.number })
			return
		}
	}
}

// settle makes the changes that match durable under both rules, and the earlier ones that they depend
// on: those of the same names, and all that precede the move of a directory.
func (j *journal) settle(match func(numberedChange) bool) {
	var kept, settled []numberedChange
	names, all := map[Name]bool{}, false
	for _, c := range slices.Backward(j.changes) {
		if !all && !match(c) && !slices.ContainsFunc(c.Names, func(n Name) bool { return names[n] }) {
			kept = append(kept, c)
			continue
		}
		settled, all = append(settled, c), all || c.MovesDir
		for _, n := range c.Names {
			names[n] = true
		}
	}
	slices.Reverse(kept)
	j.changes = kept
	for _, c := range settled {
		c.Discard()
		if c.Removed == 0 {
			continue
		}
		j.restorable[c.Removed]--
		if j.restorable[c.Removed] == 0 {
			delete(j.restorable, c.Removed)
			j.released(c.Removed, c.Freed > 0)
		}
	}
}

// reset makes everything durable. names is the number of the last change.
func (j *journal) reset(names int64) {
	j.settle(func(numberedChange) bool { return true })
	j.commit(j.epoch+1, names)
}

// randomPrefix returns the number of a random change after the given one, or that number itself.
func (j *journal) randomPrefix(random *rand.Rand, after int64) int64 {
	numbers := []int64{after}
	for _, c := range j.changes {
		if c.number > after {
			numbers = append(numbers, c.number)
		}
	}
	return numbers[random.IntN(len(numbers))]
}

// undoAfter reverts the changes after the given one. It describes them, and returns how many of them ext4 had committed.
func (j *journal) undoAfter(number int64) (undone []string, committed int64, err error) {
	for _, c := range slices.Backward(j.changes) {
		if c.number <= number {
			break
		}
		if c.number <= j.committed {
			committed++
		}
		undone = append(undone, marks.UndoneChange(c.Text, c.caller))
		err = errors.Join(err, c.Undo())
	}
	slices.Reverse(undone)
	return undone, committed, err
}
