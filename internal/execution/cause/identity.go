package cause

import (
	"cmp"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/identity"
)

// Identity returns the text by which a claim can accept a violation of a trial. If neither replays nor evidence
// point to any event, it names none.
func Identity(run *history.Run, v anomaly.Violation) string {
	if text := cmp.Or(v.Known, v.Identity); text != "" || !run.IsTrial() {
		return text
	}
	kinds, found := neededKinds(run, v)
	return identity.ID{Anomaly: string(v.Anomaly), Needs: identity.Essential(kinds), Unexplained: !found}.String()
}

// neededKinds prefers the events that replays have shown to be needed, or else the likeliest one. The others differ from
// run to run, and would give one bug many identities.
func neededKinds(run *history.Run, v anomaly.Violation) (kinds []identity.Kind, found bool) {
	c, replayed := Read(run.Dir).Find(v)
	for _, e := range c.Events {
		first := !slices.ContainsFunc(kinds, func(k identity.Kind) bool { return !k.OnlyDelays() })
		if e.Kind != "" && (e.Needed || first) {
			kinds = append(kinds, e.Kind)
		}
	}
	if len(kinds) > 0 {
		return kinds, true
	}
	if faults := Faults(run, v); !replayed && len(faults) > 0 && faults[0].Linked {
		return []identity.Kind{identity.Of(faults[0].Event)}, true // which the summary calls the likely cause
	}
	// The final restart takes place only if the reads just before it have found nothing amiss.
	restart := xslices.Find(run.Events, func(e history.Event) bool { return e.Type == history.Restart })
	if !replayed && restart.Took > 0 && restart.Time-restart.Took <= v.At() {
		return []identity.Kind{identity.Restart}, true
	}
	left := *run
	left.Events = xslices.Filter(run.Events, func(e history.Event) bool {
		return !replayed || e.Type == history.Restart && c.Restart || e.Type == history.Inject && slices.Contains(c.Faults, e.Fault)
	})
	kinds = identity.Before(&left, v.At())
	if replayed && c.Undecided == 0 {
		return kinds, true
	}
	return nil, len(kinds) == 0
}

// MayBeOneFinding reports whether nothing shows that two violations, perhaps of different runs, belong to different
// findings. A replay that fails in another way says nothing about the cause of the first.
func MayBeOneFinding(a, b anomaly.Violation) bool {
	return a.Known == b.Known && (a.Identity == "" || b.Identity == "" || identity.Signature(a.Identity) == identity.Signature(b.Identity))
}
