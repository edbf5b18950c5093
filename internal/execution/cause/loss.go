package cause

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// Loss returns a clause about one change that the fault has discarded, or "" if there was none. If the caller is not empty,
// it must have made the change. A file that is named after the key is preferred. For a crash, only the files of that node count.
func (f Fault) Loss(key, caller string) string {
	const separator = ", never synced, " // see history.Activity.Lost
	lost := xslices.Filter(f.Lost, func(s string) bool {
		return strings.Contains(s, caller+separator) && (f.crashed == "" || strings.HasPrefix(s, f.crashed+" "))
	})
	if len(lost) == 0 {
		return ""
	}
	ofKey := xslices.Find(lost, func(s string) bool { return key != "" && strings.Contains(s, key) })
	change, fate, _ := strings.Cut(cmp.Or(ofKey, lost[0]), separator)
	node, change, _ := strings.Cut(change, " ")
	file, change, _ := strings.Cut(change, ": ")
	verb := "lost"
	if fate == "undone" {
		verb = "undid"
	} else if fate != "lost" {
		verb = "tore"
	}
	return fmt.Sprintf(", which %s an unsynced change to %s's file %q: %s", verb, node, file, change)
}
