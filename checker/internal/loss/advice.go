package loss

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/internal/analysis/account"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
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
	return shownBefore(read, gap, replica)
}

// shownBefore is like hadBefore, but counts only reads.
func shownBefore(read *account.Read, gap account.Gap, replica string) bool {
	object := read.Object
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

// Condition says in a sentence whether the data that the final reads lack is behind, in conflict or lost. It is empty
// if they lack nothing.
func (r *Report) Condition() string {
	var behind, conflicting, forgetful []string
	lost := 0
	for _, c := range r.amiss {
		if c.Lost.Count > 0 && (!r.claim.Reorders() || winner(c.Best, c.Lost.Updates[0]) == nil) {
			lost += c.Lost.Count
		}
		for _, b := range c.Behind {
			// A node that acknowledged an update may only have passed it on, unless it has applied later ones.
			replica := Replica(b.Read.Op)
			had := shownBefore(b.Read, b.Gap, replica) || r.newest[replica] > b.Updates[0].Complete && hadBefore(b.Read, b.Gap, replica)
			switch {
			case conflicts(c, b, had):
				conflicting = append(conflicting, replica, Replica(b.Ahead.Op))
			case had:
				forgetful = append(forgetful, replica)
			default:
				behind = append(behind, replica)
			}
		}
	}
	var clauses []string
	add := func(format string, replicas []string) {
		if len(replicas) > 0 {
			clauses = append(clauses, fmt.Sprintf(format, plural.And(slices.Compact(slices.Sorted(slices.Values(replicas))))))
		}
	}
	if lost > 0 {
		clauses = append(clauses, "lost: no replica has some acknowledged updates")
	}
	add("lost on %s, which once had the updates", forgetful)
	add("in conflict: %s kept different updates", conflicting)
	add("behind: updates that other replicas have may still reach %s", behind)
	return strings.Join(clauses, "; ")
}

// conflicts reports whether a replica has kept other updates than the one ahead of it, instead of only fewer. Had says
// whether it once had what it lacks.
func conflicts(c account.Comparison, b account.Behind, had bool) bool {
	if b.Ahead == nil {
		return false
	}
	if b.Read.Object.Shape == account.Register {
		source, _ := b.Read.Source()
		return b.Concurrent || had && source != nil && Replica(source.Op) != Replica(b.Read.Op)
	}
	return b.Read.Object.Shape == account.Collection && slices.ContainsFunc(c.Behind, func(other account.Behind) bool {
		return other.Read == b.Ahead && other.Without(b.Gap).Count > 0
	})
}
