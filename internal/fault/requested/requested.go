// Package requested describes the faults that a schedule was asked for, so that nothing has to parse its name.
package requested

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
)

// Default are the faults of a trial that names none.
const Default = faulttext.Default

// Faults are the parts of a schedule.
type Faults struct {
	// Name is that of the schedule. A custom nemesis that only embeds a schedule has another one.
	Name  string
	Words []Word
	// All means that the words include those that "all" stands for.
	All bool
	// Limits are the words that rule something out. Without has the families among that, and MaxSkew the limit on clock errors.
	Limits, Without []string
	MaxSkew         time.Duration
	// OnlyDefaults means that no fault was named.
	OnlyDefaults bool
	// FinalPowerLoss is the mode in which the nodes lose power at the restart that ends the trial, or "" if they are only killed.
	FinalPowerLoss cluster.Harm
	// Timed means that some faults have a timing or a trigger of their own.
	Timed bool
	// Episodes is their number. Their faults are among the Words.
	Episodes int
	// Cues means that the faults are a replay that repeats some cues, of episodes or of an ordinary schedule.
	Cues bool
	// Cases is the timing of a comparison's faults. Its Hold is zero in other schedules.
	Cases cases.Timing
}

// A Word selects faults of one family.
type Word struct {
	Text string
	// Parts are those of the text.
	Parts faulttext.Fault
	Family
	// Whole means that it has no shape, mode, option or trigger.
	Whole bool
}

// A Family is one that a trial was asked to inject, as trial.json records it.
type Family struct {
	Name string `json:"name"`
	// Named means that the user asked for it by its name, and not only by "all" or "default".
	Named bool `json:"named,omitempty"`
	// IfSupported means that the trial may pass in a world that cannot inject it.
	IfSupported bool `json:"if_supported,omitempty"`
	// Variants are the family's words that the user gave a shape or a trigger. Only [Faults.Families] sets them.
	Variants []Variant `json:"variants,omitempty"`
}

// A Variant is a word that selects only some faults of its family.
type Variant struct {
	Word string `json:"word"`
	// These are the parts of the word.
	Shape   string `json:"shape,omitempty"`
	Pattern string `json:"pattern,omitempty"`
	Site    string `json:"site,omitempty"`
}

// Families returns each family of the words once.
func (f Faults) Families() (families []Family) {
	for _, word := range f.Words {
		i := slices.IndexFunc(families, func(known Family) bool { return known.Name == word.Name })
		if i < 0 {
			i = len(families)
			families = append(families, word.Family)
		}
		parts := word.Parts
		if word.Named && !word.IfSupported && parts.Shape+parts.Trigger.Pattern+parts.Trigger.Site != "" {
			variant := Variant{Word: word.Text, Shape: parts.Shape, Pattern: parts.Trigger.Pattern, Site: parts.Trigger.Site}
			families[i].Variants = append(families[i].Variants, variant)
		}
		families[i].Named = families[i].Named || word.Named
		families[i].IfSupported = families[i].IfSupported && word.IfSupported
	}
	return families
}
