package doctest

import (
	"regexp"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// faultFamilies may be compared only in their table, and in the places that the exceptions name.
var faultFamilies = subject{
	names:   xslices.Map(history.Families, func(f history.Family) string { return f.Name }),
	operand: regexp.MustCompile(`(?i)famil|\.Of\(\)`),
	rowType: regexp.MustCompile(`^(Family|Row)$`),
	aliases: regexp.MustCompile(`^harness/history\.Family[A-Z]`),
	tables:  []string{"harness/history/family.go"},
	exceptions: map[string]string{
		"checker":                     "does not use the table yet",
		"harness/history/activity.go": "does not use the table yet",
		"harness/internal/coverage":   "does not use the table yet",
		"harness/shrink":              "does not use the table yet",
		"internal/feature/experiment": "does not use the table yet",
		"internal/feature/mix":        "does not use the table yet",
		"internal/feature/trialloop":  "does not use the table yet",
		"internal/record":             "does not use the table yet",
		"nemesis":                     "does not use the table yet",
		"reports":                     "does not use the table yet",
		"targets/fromfile":            "does not use the table yet",
	},
}

func TestOnlyTablesKnowFamiliesByName(t *testing.T) { faultFamilies.check(t, readSources(t)) }
