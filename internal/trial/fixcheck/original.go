package fixcheck

import (
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/identity"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/trial/cause"
)

// An Original describes the failure whose fix is checked, so that other findings can be distinguished from it. The anomaly does not
// do that, because one bug often causes several. Nothing differs from the zero value.
type Original struct {
	violation anomaly.Violation // A saved failure has only its anomaly.
	// faults are the kinds of events that it needs, or else those that preceded it.
	faults []identity.Kind
	// needsFaults means that replays or shrinking have shown that it does not occur without any.
	needsFaults bool
	// updates are the kinds in its witness, or else those that shrinking has left.
	updates []history.Kind
	saved   bool // whether only its plan is known
}

// OriginalIn describes the failure of a run directory or a saved failure. Only is as in a [Record].
func OriginalIn(dir string, only anomaly.Name) Original {
	var result checker.Result
	if textfile.ReadJSON(filepath.Join(dir, history.ResultFile), &result) != nil {
		return originalOfPlan(dir)
	}
	o := OutcomeIn(dir, result, only, nil)
	m, failures := o.run.Manifest, o.Failures
	if len(failures) == 0 {
		return Original{}
	}
	recorded := slices.IndexFunc(failures, func(v anomaly.Violation) bool { return string(v.Anomaly) == m.RecordedAnomaly })
	v := failures[max(recorded, 0)]
	found, _ := o.causes.Find(v)
	faults := xslices.FilterMap(found.Events, func(e cause.Event) (identity.Kind, bool) { return e.Kind, e.Needed && e.Kind != "" })
	needsFaults := len(faults) > 0 || m.Replayed
	if len(faults) == 0 {
		faults = identity.Before(o.needed(v), v.At())
	}
	return Original{violation: v, faults: decisive(faults), needsFaults: needsFaults, updates: updatesIn(v.Witness, m)}
}

// originalOfPlan describes a failure that was saved without its result.
func originalOfPlan(dir string) Original {
	plan, err := history.ReadRun(dir)
	if err != nil {
		return Original{}
	}
	var faults []identity.Kind
	if slices.ContainsFunc(plan.Events, func(e history.Event) bool { return e.Type == history.Inject }) {
		faults = decisive(identity.Before(plan, 0)) // The final restart alone says nothing, because shrinking keeps it.
	}
	return Original{
		violation:   anomaly.Violation{Anomaly: anomaly.Name(plan.Manifest.RecordedAnomaly)},
		faults:      faults,
		updates:     updatesIn(plan.History.Operations, plan.Manifest),
		saved:       true,
		needsFaults: true,
	}
}

// readEvents returns a run without its history. It has no manifest or no events if it ended before it wrote those.
func readEvents(dir string) *history.Run {
	run := &history.Run{Dir: dir}
	run.Manifest, _ = history.ReadManifest(dir)
	run.Events, _ = runfiles.EventsIn(filepath.Join(dir, history.NemesisFile))
	return run
}

// decisive leaves out roles, implied kinds and delays, which differ between the runs of one bug.
func decisive(kinds []identity.Kind) []identity.Kind {
	essential := identity.Essential(xslices.Map(kinds, identity.Kind.General))
	return slices.DeleteFunc(essential, identity.Kind.OnlyDelays)
}

// updatesIn leaves out undeclared kinds, because a witness may have a model's description of an operation in their place.
func updatesIn(operations []history.Operation, m history.Manifest) []history.Kind {
	return xslices.Distinct(xslices.FilterMap(operations, func(o history.Operation) (history.Kind, bool) {
		request, sent := opclass.RequestOf(&o, m.Kinds, m.Timeout)
		return o.Kind, sent && request.Class == opclass.Updates
	}))
}

// lacksFaults reports whether a run had none of the original's faults by a time, which is the run's end if it is zero.
func (f Original) lacksFaults(run *history.Run, at time.Duration) bool {
	if len(f.faults) == 0 || run == nil {
		return false
	}
	return !slices.ContainsFunc(identity.Before(run, at), func(k identity.Kind) bool { return slices.Contains(f.faults, k.General()) })
}

// couldShowIn reports whether a run that failed in another way was also a test of the original failure.
func (f Original) couldShowIn(o Outcome) bool {
	checked := o.Verdict != "" && o.Err == nil && o.Unchecked == nil
	finished := o.run != nil && o.run.PhaseBegins(history.Done) != history.Never
	return checked && finished && !f.lacksFaults(o.run, 0)
}

// DiffersFrom reports whether some runs have failed, and all their violations differ from the original in the same way.
func (f Original) DiffersFrom(outcomes ...Outcome) bool {
	var shared difference
	for _, o := range outcomes {
		shared.add(f, o)
	}
	return shared.exists()
}

// likest returns the first of a failed run's violations that does not differ from the original, or else its foremost.
func (f Original) likest(o Outcome) anomaly.Violation {
	violations := o.relevant()
	i := slices.IndexFunc(violations, func(v anomaly.Violation) bool { return !f.differenceOf(v, o.needed(v)).exists() })
	return violations[max(i, 0)]
}

// A difference is what sets all of some violations apart from the original.
type difference struct {
	violations int
	// signature means that they are other crashes, log lines or assertions.
	signature bool
	// without has the original's faults, if none of them needed one of those.
	without []identity.Kind
	// updates are the kinds that all their witnesses have, and the original's lacks.
	updates []history.Kind
}

func (d difference) exists() bool { return d.signature || len(d.without) > 0 || len(d.updates) > 0 }

// add narrows the difference to what the violations of a run share with it.
func (d *difference) add(original Original, o Outcome) {
	for _, v := range o.relevant() {
		next := original.differenceOf(v, o.needed(v))
		if d.violations > 0 {
			next.signature = next.signature && d.signature
			next.without = common(next.without, d.without)
			next.updates = common(next.updates, d.updates)
		}
		next.violations = d.violations + 1
		*d = next
	}
}

func common[T comparable](a, b []T) []T {
	return xslices.Filter(a, func(element T) bool { return slices.Contains(b, element) })
}

// differenceOf compares one violation with the original. The run may be nil.
func (f Original) differenceOf(v anomaly.Violation, run *history.Run) difference {
	d := difference{signature: f.violation.Identity != "" && !cause.MayBeOneFinding(f.violation, v)}
	// A plan may have faults that the original did not need either.
	repeatsPlan := f.saved && run != nil && run.Manifest.Replayed && v.Anomaly == f.violation.Anomaly
	if !repeatsPlan && f.lacksFaults(run, v.At()) {
		d.without = f.faults
	}
	if len(f.updates) > 0 && run != nil {
		d.updates = xslices.Filter(updatesIn(v.Witness, run.Manifest), func(k history.Kind) bool { return !slices.Contains(f.updates, k) })
	}
	return d
}

// String returns a clause such as "unlike the recorded violation, the new one involved the operation delete".
func (d difference) String() string {
	var ways []string
	if d.signature {
		ways = append(ways, "had another function or message")
	}
	if len(d.without) > 0 {
		ways = append(ways, "needed no "+identity.Join(d.without, " or "))
	}
	if len(d.updates) > 0 {
		names := xslices.Map(d.updates, func(k history.Kind) string { return string(k) })
		ways = append(ways, "involved the "+plural.Noun(len(names), "operation")+" "+plural.And(names))
	}
	subject := "the new one"
	if d.violations > 1 {
		subject = "each of the " + plural.Digits(d.violations) + " new ones"
	}
	return "unlike the recorded violation, " + subject + " " + strings.Join(ways, ", and ")
}
