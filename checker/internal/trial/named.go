package trial

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/requested"
	"github.com/rashomon-io/rashomon/internal/guarantee/defaults"
)

// A NamedFault is a family or a word that the user has named, and whether it happened.
type NamedFault struct {
	Text, Family string
	Times        int
	// Missing is a sentence on why it never happened, or could not have an effect. It is empty otherwise.
	Missing string
}

// NamedFaults returns the faults that a finished trial had to inject, given its coverage. A replay injects only what was
// recorded, and a comparison lists the cases that it left out, so those have none.
func NamedFaults(run *history.Run, coverage []counts.Coverage) (named []NamedFault) {
	m := run.Manifest
	endedEarly := run.PhaseBegins(history.Done) == history.Never || len(eventsOf(run, history.Stop)) > 0
	playsOwnList := m.Replayed || hasCases(run)
	if !m.Defaults.Has(defaults.Tested) || playsOwnList || endedEarly {
		return nil
	}
	for _, family := range m.RequestedFaults {
		if !family.Named || family.IfSupported {
			continue
		}
		events := xslices.Filter(run.Events, func(e history.Event) bool { return e.Family == family.Name })
		variants := xslices.Map(family.Variants, func(v requested.Variant) NamedFault { return variantIn(run, events, v) })
		whole := NamedFault{Text: family.Name, Times: xslices.Count(events, isInject)}
		row := xslices.Find(coverage, func(row counts.Coverage) bool { return row.Name == family.Name })
		switch explained := xslices.Find(variants, func(v NamedFault) bool { return v.Missing != "" }); {
		case row.Reach == counts.Unreachable:
			whole.Missing = unreachedSentence(row)
		case whole.Times > 0:
		case allEpisodesPlayed(run): // They cut links only if they need to.
			continue
		default:
			whole.Missing = cmp.Or(explained.Missing, neverInjected(m, family.Name, events))
		}
		for _, f := range append(variants, whole) {
			f.Family = family.Name
			named = append(named, f)
		}
	}
	return named
}

func isInject(e history.Event) bool { return e.Type == history.Inject }

// variantIn looks for a word among the events of its family.
func variantIn(run *history.Run, events []history.Event, v requested.Variant) NamedFault {
	if v.Pattern+v.Site == "" {
		ofShape := xslices.Filter(events, func(e history.Event) bool { return e.Shape == v.Shape })
		if len(ofShape) == 0 { // Events have another name for it, or the family has none.
			ofShape = events
		}
		events = ofShape
	} else {
		events = xslices.Filter(events, func(e history.Event) bool {
			return e.Moment != nil && e.Moment.Pattern == v.Pattern && e.Moment.Site == v.Site
		})
	}
	f := NamedFault{Text: v.Word, Times: xslices.Count(events, isInject)}
	wasTriggered := slices.ContainsFunc(events, func(e history.Event) bool { return e.Moment != nil && e.Moment.Writer != "" })
	switch {
	case f.Times > 0:
	case v.Pattern != "" && !wasTriggered:
		f.Missing = fmt.Sprintf("The fault %s never happened, because no line that a node logged during the faults matched its pattern. %s", v.Word, likelyTypo(run, v.Pattern))
	case v.Site != "" && !wasTriggered:
		f.Missing = fmt.Sprintf("The fault %s never happened, because no node reached that site during the faults. Check it for a typo.", v.Word)
	default:
		f.Missing = neverInjected(run.Manifest, v.Word, events)
	}
	return f
}

// neverInjected returns the sentences on a family or a word with these events.
func neverInjected(m history.Manifest, text string, events []history.Event) string {
	// A fault that went wrong may be why later ones were skipped, although it is recorded after them.
	failed := xslices.Find(events, func(e history.Event) bool { return e.Type == history.Trouble && e.Reason != "" })
	if failed.Reason == "" {
		failed = xslices.Find(events, func(e history.Event) bool { return e.Reason != "" })
	}
	if failed.Reason == "" {
		return fmt.Sprintf("The run ended before a %s fault was due. Run longer, or remove it from %s.", text, faultsSetting(m))
	}
	reason := strings.TrimSuffix(sentence.OneLine(failed.Reason), ".")
	return fmt.Sprintf("No %s fault was injected: %s. Fix that, or remove it from %s.", text, reason, faultsSetting(m))
}
