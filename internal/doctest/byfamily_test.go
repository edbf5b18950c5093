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
	tables:  []string{"internal/fault/family"},
	exceptions: map[string]string{
		"checker/internal/trial/requested.go:formerAll": "lists what all meant in old stored runs, which no new row may change",
		"reports/internal/fixture":                      "is the made-up run of the reports' tests",
		"targets/fromfile/maintenance.go:addOperations": "names keys of a target file, each of which has a field of its own",
	},
}

func TestOnlyTablesKnowFamiliesByName(t *testing.T) { faultFamilies.check(t, readSources(t)) }
