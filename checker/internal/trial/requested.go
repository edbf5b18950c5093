package trial

import (
	"regexp"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/requested"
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

var (
	// formerAll are the words that "all" stood for in the releases that recorded only the name of the nemesis.
	formerAll = []string{"partition", "kill", "pause", "latency", "loss", "flaky", "slow", "clock", "powerloss", "slowdisk"}

	quotedText  = regexp.MustCompile(`"[^"]*"`)
	leadingName = regexp.MustCompile(`^[a-z][a-z0-9-]*`)
)

// familiesInName is for the runs of those releases, and for a nemesis that is no schedule.
func familiesInName(nemesis string) []requested.Family {
	words := strings.Split(quotedText.ReplaceAllString(nemesis, ""), ",")
	hasAll := !slices.ContainsFunc(formerAll, func(name string) bool { return !slices.Contains(words, name) })
	var faults requested.Faults
	for _, word := range words {
		name := leadingName.FindString(strings.TrimSpace(word))
		custom := !slices.ContainsFunc(history.Families, func(f history.Family) bool { return f.Name == name })
		ofAll := hasAll && word == name && (custom || slices.Contains(formerAll, name))
		faults.Words = append(faults.Words, requested.Word{Family: requested.Family{Name: name, Named: !ofAll, IfSupported: strings.Contains(word, ":if-supported")}})
	}
	return faults.Families()
}
