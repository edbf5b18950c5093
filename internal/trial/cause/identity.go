package cause

import (
	"cmp"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/identity"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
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
	scene := In(run).sceneOf(v)
	faults := scene.faults()
	linked := xslices.Filter(faults, func(f Fault) bool { return f.Linked })
	if replayed {
		linked = c.stillLinked(faults)
	}
	if len(linked) > 0 {
		return []identity.Kind{identity.Of(Grouped(linked)[0][0].Event)}, true // which the summary calls the likely cause
	}
	if _, restarted := scene.finalRestart(); restarted && (!replayed || c.leavesRestart()) {
		return []identity.Kind{identity.Restart}, true
	}
	left := *run
	left.Events = xslices.Filter(run.Events, func(e history.Event) bool {
		return !replayed || e.Type == history.Restart && c.Restart || e.Type == history.Inject && slices.Contains(c.Faults, e.Fault)
	})
	kinds = identity.Before(&left, v.At())
	if replayed && c.Undecided == 0 || driverrun.IsScenario(run.Manifest) { // whose steps are its cause
		return kinds, true
	}
	return nil, len(kinds) == 0
}

// MayBeOneFinding reports whether nothing shows that two violations, perhaps of different runs, belong to different
// findings. A replay that fails in another way says nothing about the cause of the first.
func MayBeOneFinding(a, b anomaly.Violation) bool {
	return a.Known == b.Known && (a.Identity == "" || b.Identity == "" || identity.Signature(a.Identity) == identity.Signature(b.Identity))
}
