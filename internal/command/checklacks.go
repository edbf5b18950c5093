package command

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/examine"
)

// unsampled are the optional operations that an examination may leave out, with the reasons.
var unsampled = []struct {
	kind   history.Kind
	reason string
}{
	{history.CompareAndSet, "the client has none"},
	{history.CreateIfAbsent, "the client declares none"},
	{history.Delete, "the client declares none"},
	{kv.Compact, "the system reports no revisions"},
}

// takeLacks removes the optional requests that the client declined from the look, and describes all that it lacks.
// It also removes the creates that were rightly refused.
func takeLacks(look *examine.Look) (lacks []string) {
	works := func(kind history.Kind) bool {
		return slices.ContainsFunc(look.Operations, func(o history.Operation) bool { return o.Kind == kind && o.Outcome == history.OK })
	}
	row := workloadtable.Of(look.Workload)
	for _, u := range unsampled {
		optional := u.kind == row.Removal || slices.Contains(row.Optional, u.kind)
		if optional && look.Works() && !slices.Contains(kinds(look.Operations), u.kind) {
			lacks = append(lacks, fmt.Sprintf("%s: %s (%s)", look.Workload, u.kind, u.reason))
		}
	}
	told, created := map[any]bool{}, map[string]bool{}
	samples := xslices.Filter(look.Operations[:look.Restart], func(o history.Operation) bool {
		if o.Kind == history.CreateIfAbsent {
			refusedRightly := created[o.Key] && o.Outcome == history.Fail && o.Answered()
			created[o.Key] = o.Outcome == history.OK
			return !refusedRightly
		}
		request, err := kvop.ParseRequest(&o)
		declined := kvop.IsUnsupported(&o) || o.Outcome == history.Fail && o.Answered()
		if err != nil || !declined || request.Features() == 0 || o.Kind == kv.Watch && !works(kv.Watch) {
			return true
		}
		what, key := string(o.Kind), any(o.Kind)
		if request.Progress {
			what = "progress requests"
		} else if works(o.Kind) {
			what, key = request.String(), request.Features()
		}
		if !told[key] {
			reason := cmp.Or(kvop.Reason(&o), kv.ErrCompacted.Error())
			lacks = append(lacks, fmt.Sprintf("%s: %s (%s)", look.Workload, what, reason))
			told[key] = true
		}
		return false
	})
	look.Operations, look.Restart = append(samples, look.Operations[look.Restart:]...), len(samples)
	return lacks
}
