package hunt

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/feature/testhooks"
)

func init() {
	testhooks.Run = func(t testing.TB, trial harness.Trial) {
		t.Helper()
		check(systemTest{t}, trial, Options{}, true)
	}
	testhooks.Hunt = func(t testing.TB, trial harness.Trial) {
		t.Helper()
		check(systemTest{t}, trial, Options{}, false)
	}
	testhooks.Compare = func(t testing.TB, trials []harness.Trial) {
		t.Helper()
		compare(systemTest{t}, trials)
	}
}

// A systemTest is a test of a rashomontest.System. Its failures name the fields of System in place of the command's
// flags, which its author cannot use.
type systemTest struct{ testing.TB }

func (t systemTest) Error(args ...any) {
	t.Helper()
	t.TB.Error(reword(fmt.Sprint(args...)))
}

func (t systemTest) Errorf(format string, args ...any) {
	t.Helper()
	t.Error(fmt.Sprintf(format, args...))
}

func (t systemTest) Fatal(args ...any) {
	t.Helper()
	t.TB.Fatal(reword(strings.TrimPrefix(fmt.Sprint(args...), "hunt: ")))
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

func reword(message string) string {
	return timeoutAdvice.ReplaceAllStringFunc(otherAdvice.Replace(message), func(advice string) string {
		parts := timeoutAdvice.FindStringSubmatch(advice)
		return parts[1] + "System.Timeouts." + strings.ToUpper(parts[2][:1]) + parts[2][1:]
	})
}
