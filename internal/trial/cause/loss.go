package cause

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// Loss returns a clause about one change that the fault has discarded, or "" if there was none. If the caller is not empty,
// it must have made the change. A file that is named after the key is preferred. For a crash, only the files of that node count.
func (f Fault) Loss(key, caller string) string {
	lost := xslices.Filter(f.Lost, func(sentence string) bool {
		loss, ok := marks.ParseLoss(sentence)
		ofNode := f.crashed == "" || loss.Node == f.crashed
		return ok && ofNode && loss.MadeBy(caller)
	})
	if len(lost) == 0 {
		return ""
	}
	ofKey := xslices.Find(lost, func(sentence string) bool { return key != "" && strings.Contains(sentence, key) })
	loss, _ := marks.ParseLoss(cmp.Or(ofKey, lost[0]))
	return fmt.Sprintf(", which %s an unsynced change to %s's file %q: %s", lossVerbs[loss.Fate], loss.Node, loss.File, loss.Change)
}

var lossVerbs = map[marks.Fate]string{marks.Lost: "lost", marks.Torn: "tore", marks.Undone: "undid"}
