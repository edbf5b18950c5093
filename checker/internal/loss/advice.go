package loss

import (
	"slices"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/account"
)

// MayArrive reports whether a longer wait could have changed the final reads of a key. It could not if they lack only
// updates that their replicas had already had, or that had lost a conflict everywhere.
func (r *Report) MayArrive(key string) bool {
	amiss := xslices.Filter(r.amiss, func(c account.Comparison) bool { return key == "" || c.Best.Object.Key == key })
	return len(amiss) == 0 || slices.ContainsFunc(amiss, r.mayArrive)
}

func (r *Report) mayArrive(c account.Comparison) bool {
	if len(c.Behind) > 0 {
		return slices.ContainsFunc(c.Behind, func(b account.Behind) bool { return !hadBefore(b.Read, b.Gap, Replica(b.Read.Op)) })
	}
	if c.Different != nil {
		return true
	}
	lostConflict := r.claim.Reorders() && winner(c.Best, c.Lost.Updates[0]) != nil
	return !lostConflict && !hadBefore(c.Best, c.Lost, "")
}

// hadBefore reports whether the replica, or any if that is empty, had what a read lacks before that read.
func hadBefore(read *account.Read, gap account.Gap, replica string) bool {
	object := read.Object
	if replica != "" && object.Shape == account.Register && Replica(gap.Updates[0].Op) == replica {
		return true
	}
	return slices.ContainsFunc(object.Reads, func(earlier *account.Read) bool {
		switch {
		case earlier.Op.Complete >= read.Op.Invoke || replica != "" && Replica(earlier.Op) != replica:
			return false
		case object.OnlyGrows():
			return earlier.Sums()[0] > read.Sums()[0]
		}
		u := gap.Updates[0]
		return (object.Shape == account.Register || object.Shape == account.Collection) && earlier.Op.Invoke >= u.Invoke && earlier.Shows(u)
	})
}

// Conflicts reports whether the replicas differ about a key although they had the same updates.
func (r *Report) Conflicts(key string) bool {
	return slices.ContainsFunc(r.amiss, func(c account.Comparison) bool {
		return c.Best.Object.Key == key && c.Best.Object.Shape == account.Register && slices.ContainsFunc(c.Behind, func(b account.Behind) bool {
			source, _ := b.Read.Source()
			return source != nil && Replica(source.Op) != Replica(b.Read.Op) && hadBefore(b.Read, b.Gap, Replica(b.Read.Op))
		})
	})
}
