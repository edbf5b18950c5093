package marks

import (
	"fmt"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/plural"
)

// MappedMemory stands for the caller of a write that no call has made. Stored traces have it in this form.
const MappedMemory = " to mapped memory"

const neverSynced = ", never synced, "

// A Fate is what a power loss has done to an unsynced change.
type Fate string

// The fates.
const (
	Lost   Fate = "lost"
	Torn   Fate = "torn"
	Undone Fate = "undone"
)

// LostWrites describes the unsynced writes of one caller to a file. The caller is empty if it is unknown.
func LostWrites(file, caller string, written, lost int64) string {
	change := file + ": " + plural.Count(int(written), "byte") + " written" + by(caller)
	if lost == written {
		return change + neverSynced + string(Lost)
	}
	return fmt.Sprintf("%s%s%s (%d lost)", change, neverSynced, Torn, lost)
}

// UndoneChange describes a change of a name or a length, such as "state.tmp: renamed to state".
func UndoneChange(change, caller string) string {
	return change + by(caller) + neverSynced + string(Undone)
}

func by(caller string) string {
	if caller == "" || caller == MappedMemory {
		return caller
	}
	return " by " + caller
}

// AtNode adds the node to a sentence about its disk.
func AtNode(node, sentence string) string { return node + " " + sentence }

// A Loss is a change that a power loss has discarded.
type Loss struct {
	Node, File string
	// Change ends with the caller, if that is known.
	Change string
	Fate   Fate
}

// ParseLoss reads a result of [AtNode]. It returns false for a sentence that is not about one change.
func ParseLoss(sentence string) (loss Loss, ok bool) {
	subject, fate, ok := strings.Cut(sentence, neverSynced)
	if !ok {
		return Loss{}, false
	}
	loss.Node, subject, _ = strings.Cut(subject, " ")
	loss.File, loss.Change, _ = strings.Cut(subject, ": ")
	loss.Fate = Fate(fate)
	if loss.Fate != Lost && loss.Fate != Undone { // The number of lost bytes follows.
		loss.Fate = Torn
	}
	return loss, true
}

// MadeBy reports whether a caller has made the change. The caller "" matches every change.
func (l Loss) MadeBy(caller string) bool { return strings.HasSuffix(l.Change, caller) }
