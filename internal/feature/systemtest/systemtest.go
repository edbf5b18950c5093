// Package systemtest has what package rashomontest passes to hunt.Check, and gets from package containers, without
// adding to their APIs.
package systemtest

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
)

// Containers returns the docker world. It is nil unless the program imports rashomontest/containers, which
// keeps Docker's modules out of other programs.
var Containers func() cluster.World

// A T is a test of a rashomontest.System. Its failures name the fields of System in place of the command's
// flags, which its author cannot use.
type T struct {
	testing.TB
	// Single replaces the hunt by one trial with the defaults of the run command.
	Single bool
	// Compared, if not nil, replaces it by a comparison of these trials.
	Compared []harness.Trial
}

func (t T) Error(args ...any) {
	t.Helper()
	t.TB.Error(Reword(fmt.Sprint(args...)))
}

func (t T) Errorf(format string, args ...any) {
	t.Helper()
	t.Error(fmt.Sprintf(format, args...))
}

func (t T) Fatal(args ...any) {
	t.Helper()
	t.TB.Fatal(Reword(strings.TrimPrefix(fmt.Sprint(args...), "hunt: ")))
}

const smallerSearch = "return rashomontest.Definite errors where possible; with a Model, also set ReadOnly, and use Draw.Key or RunKey"

var (
	timeoutAdvice = regexp.MustCompile(`(\(|raise )--([a-z]+)-timeout(, or Trial\.Timeouts\.\w+)?`)
	otherAdvice   = strings.NewReplacer(
		"choose another --workload", "choose another System.Workload",
		"use --workload ", "set System.Workload to ",
		"raise --check-time, or spread the operations over more keys", smallerSearch,
		"raise --check-memory, or spread the operations over more keys", smallerSearch,
		"raise --check-time or --check-memory", smallerSearch,
		"Name the data directory in Program.DataDirs, or store data in Place.Data", "Store data in Node.Data, or mount a volume at the data directory",
		"Place.Data", "Node.Data",
		"; raise Budget.Witness", "",
		"Options.Seeds or Options.For", "-rashomon.seeds or -rashomon.for",
	)
)

// Reword replaces advice about the command's flags by the fields of System.
func Reword(message string) string {
	return timeoutAdvice.ReplaceAllStringFunc(otherAdvice.Replace(message), func(advice string) string {
		parts := timeoutAdvice.FindStringSubmatch(advice)
		return parts[1] + "System.Timeouts." + strings.ToUpper(parts[2][:1]) + parts[2][1:]
	})
}
