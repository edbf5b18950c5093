package trial

import (
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
	"github.com/rashomon-io/rashomon/internal/fault/requested"
)

// requestedFamilies returns the families that a run was asked to inject, by name.
func requestedFamilies(m history.Manifest) map[string]requested.Family {
	families := m.RequestedFaults
	if families == nil {
		families = familiesInName(m.Nemesis)
	}
	byName := map[string]requested.Family{}
	for _, f := range families {
		byName[f.Name] = f
	}
	return byName
}

// formerAll are the words that "all" stood for in the releases that recorded only the name of the nemesis.
var formerAll = []string{"partition", "kill", "pause", "latency", "loss", "flaky", "slow", "clock", "powerloss", "slowdisk"}

// familiesInName is for the runs of those releases, and for a nemesis that is no schedule.
func familiesInName(nemesis string) []requested.Family {
	words := faulttext.Skim(nemesis)
	lacks := func(name string) bool { return !slices.Contains(words, faulttext.Mention{Name: name, Alone: true}) }
	hasAll := !slices.ContainsFunc(formerAll, lacks)
	var faults requested.Faults
	for _, word := range words {
		mayBeInAll := family.Named(word.Name).Custom || slices.Contains(formerAll, word.Name)
		ofAll := hasAll && word.Alone && mayBeInAll
		asked := requested.Family{Name: word.Name, Named: !ofAll, IfSupported: word.IfSupported}
		faults.Words = append(faults.Words, requested.Word{Family: asked})
	}
	return faults.Families()
}
