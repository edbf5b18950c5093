package trial

import (
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// unusedOperations names the optional operations that the client has and the run never used.
func unusedOperations(run *history.Run) counts.NotTested {
	if run.Manifest.Replayed {
		return nil
	}
	unused, written := slices.Clone(run.Manifest.Optional), false
	drop := func(kind history.Kind) {
		unused = slices.DeleteFunc(unused, func(other history.Kind) bool { return other == kind })
	}
	for o := range run.History.Each() {
		if len(unused) == 0 {
			break
		}
		drop(o.Kind)
		written = written || o.Kind == history.Write && o.Outcome == history.OK
	}
	if !written { // so there was no value to compare
		drop(history.CompareAndSet)
	}
	return xslices.Map(unused, func(kind history.Kind) counts.Untested {
		return counts.Untested{Text: "some of the client's operations were never used", Feature: string(kind)}
	})
}
