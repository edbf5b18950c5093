package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// A Fault is a stretch of the run with one fault in force.
type Fault struct {
	Hue   string         `json:"hue"`  // one of hues
	Lane  string         `json:"lane"` // its family, or "other"
	Name  incident.Title `json:"-"`    // the label without its details
	Label string         `json:"label"`
	Nodes string         `json:"nodes"` // with spaces between them
	From  time.Duration  `json:"from"`
	To    time.Duration  `json:"to"`
}

// hues are what has a colour of its own: the built-in families, and crashes.
// The rest is "other".
var hues = append(xslices.Map(history.Families, func(f history.Family) string { return f.Name }), crash, other)

const (
	crash = "crash"
	other = "other"
	// maxLanes bounds the families that have a lane of a chart, besides those with a colour.
	maxLanes = 6
)

// hue is the colour of a family.
func hue(family string) string {
	if slices.Contains(hues, family) {
		return family
	}
	return other
}

// familyColours are rules that define the colour of each family. Those of the other hues are in page.css.
func familyColours() string {
	var light, dark strings.Builder
	for _, row := range family.All {
		fmt.Fprintf(&light, "--%s: %s; ", row.Name, row.Color.Light)
		fmt.Fprintf(&dark, "--%s: %s; ", row.Name, row.Color.Dark)
	}
	return fmt.Sprintf(":root { %s}\n@media (prefers-color-scheme: dark) { :root { %s} }\n", light.String(), dark.String())
}

// tints are rules that give what is of a hue its colours, of which the shade is the paler one.
func tints() string {
	var b strings.Builder
	for _, name := range hues {
		percent := 16
		if family.Named(name).On == family.OnClocks { // such faults overlap each other and all the rest
			percent = 3
		}
		fmt.Fprintf(&b, ":root { --%s-shade: color-mix(in srgb, var(--%[1]s) %[2]d%%, transparent); }\n", name, percent)
		fmt.Fprintf(&b, ".%s { --hue: var(--%[1]s); --tint: var(--%[1]s-shade); }\n", name)
	}
	return b.String()
}

// Faults pairs each of the first maxFaults injections with its healing, and has
// each crash among them. What was never healed lasts until end.
func Faults(events []history.Event, end time.Duration) []Fault {
	var all []Fault
	incidents := incident.Until(events, history.Never)
	for _, f := range incidents[:min(len(incidents), maxFaults)] {
		plain := inPlainWords(f.Event)
		drawn := Fault{
			Hue: hue(f.Family), Lane: cmp.Or(f.Family, other), Name: incident.TitleOf(plain), Label: incident.Label(plain),
			Nodes: strings.Join(f.Nodes, " "), From: f.Time, To: end,
		}
		if f.Of().On == history.OnMembers {
			drawn.From = f.Begin
		}
		if f.Type == history.Crash { // a moment; other events show when the node came back
			drawn.Hue, drawn.Lane, drawn.To = crash, crash, f.Time
		} else if f.Over() {
			drawn.To = max(drawn.From, f.End)
		}
		all = append(all, drawn)
	}
	return all
}

// stepsLane is the lane of a scenario's steps. No family can have that name.
const stepsLane = "the steps"

// stepBars returns the steps of a scenario, to be drawn like faults. It leaves out those within another, as in an Await.
func stepBars(events []history.Event) (bars []Fault) {
	steps := driverrun.StepsOf(events)
	slices.SortStableFunc(steps, func(a, b driverrun.Step) int { return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(b.To, a.To)) })
	var end time.Duration
	for _, step := range steps {
		if len(bars) < maxFaults && (step.To > end || step.From >= end) {
			bars, end = append(bars, Fault{Hue: other, Lane: stepsLane, Label: step.Call + " (" + step.Place + ")", From: step.From, To: step.To}), step.To
		}
	}
	return bars
}

// happened are the events without those that say that a moment is over, and without the
// Coverage event, which has its own table.
func happened(events []history.Event) []history.Event {
	instant := map[int]bool{}
	return slices.DeleteFunc(slices.Clone(events), func(e history.Event) bool {
		instant[e.Fault] = instant[e.Fault] || e.Type == history.Inject && e.Of().Instant
		return e.Type == history.Heal && instant[e.Fault] || e.Type == history.Coverage
	})
}

// Lanes are the families of faults, in the order of hues, and then of the faults. Those
// beyond maxLanes share one.
func Lanes(faults []Fault) []string {
	var own []string
	for i, f := range faults {
		switch {
		case f.Hue != other || f.Lane == other || slices.Contains(own, f.Lane):
		case len(own) < maxLanes:
			own = append(own, f.Lane)
		default:
			faults[i].Lane = other
		}
	}
	return slices.DeleteFunc(slices.Concat(hues, own), func(lane string) bool {
		return !slices.ContainsFunc(faults, func(f Fault) bool { return f.Lane == lane })
	})
}

// A Phase is where one begins.
type Phase struct {
	Name string        `json:"name"`
	From time.Duration `json:"from"`
}

func Phases(events []history.Event) []Phase {
	var all []Phase
	for _, event := range events {
		known := []history.Phase{history.Quiet, history.Faults, history.Load, history.Recovery, history.Healthy, history.Settling, history.Final}
		if event.Type == history.PhaseBegins && slices.Contains(known, event.Phase) && len(all) < len(known) {
			all = append(all, Phase{phaseName(event.Phase), event.Time})
		}
	}
	return all
}

// phaseName is the name that reports use for a phase.
func phaseName(phase history.Phase) string {
	if phase == history.Quiet {
		return "warm-up"
	}
	return string(phase)
}

// End is when the run was over, as far as anything tells.
func End(e Cleaned) time.Duration {
	var latest time.Duration
	if n := len(e.Run.Events); n > 0 {
		latest = e.Run.Events[n-1].Time
	}
	if n := len(e.Result.Statistics.Series); n > 0 {
		latest = max(latest, e.Result.Statistics.Series[n-1].Start+e.Result.Statistics.SeriesStep)
	}
	return latest
}
