// Package testtier divides this module's tests into three tiers, each of which includes the one before.
// The fast tier is what "go test ./..." runs. The full tier, which .ci/run runs, also builds programs and runs
// real servers. The nightly tier, which .ci/nightly runs, adds long matrices.
package testtier

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
)

// Variable is the environment variable that enables the full tier when it is set to 1.
const Variable = "RASHOMON_FULL_TESTS"

// NightlyVariable is the environment variable that enables all tiers when it is set to 1.
const NightlyVariable = "RASHOMON_NIGHTLY_TESTS"

// The scripts in .ci set these variables.
const (
	requireVariable  = "RASHOMON_REQUIRE_TOOLS"   // 1 makes Missing fail
	realTimeVariable = "RASHOMON_REAL_TIME_TESTS" // 0 makes RealTime skip in every tier
	skippedVariable  = "RASHOMON_SKIPPED_TESTS"   // a file that lists the skipped tests, for a later stage to run
)

// packageDir is read before a test can change the working directory.
var packageDir, _ = os.Getwd()

// Enabled reports whether the full tier runs.
func Enabled() bool { return os.Getenv(Variable) == "1" || NightlyEnabled() }

// NightlyEnabled reports whether the nightly tier runs. See [Nightly] for where to call it.
func NightlyEnabled() bool { return os.Getenv(NightlyVariable) == "1" }

// Full marks a test of the full tier that compiles or computes, and that passes however busy the machine is.
// The reason says what makes it slow, such as "builds a module".
func Full(t testing.TB, reason string) {
	t.Helper()
	if !Enabled() {
		skip(t, "full", reason)
	}
}

// RealTime marks a test of the full tier that runs processes or containers against the clock.
// CI runs these tests when no compiler is running.
func RealTime(t testing.TB, reason string) {
	t.Helper()
	if !Enabled() || os.Getenv(realTimeVariable) == "0" {
		skip(t, "real-time", reason)
	}
}

// Nightly marks a test of the nightly tier. A test in real time also needs [RealTime].
// Call it from a _test.go file, where .ci/nightly looks for it.
func Nightly(t testing.TB, reason string) {
	t.Helper()
	if !NightlyEnabled() {
		t.Skipf("nightly tier only (%s): set %s=1", reason, NightlyVariable)
	}
}

// Missing ends a test because the machine lacks a program or a service that CI provides.
// It skips the test, except in CI, where it fails the test.
func Missing(t testing.TB, why ...any) {
	t.Helper()
	if os.Getenv(requireVariable) == "1" {
		t.Fatalf("%s (%s=1 forbids skipping)", fmt.Sprint(why...), requireVariable)
	} else {
		t.Skip(why...)
	}
}

// NeedsPatchedRuntime marks a test that works only with the simulation's runtime, and skips it if unpatched is
// not nil. The tests of package overlay find this mark in package sim and run those tests with that runtime.
func NeedsPatchedRuntime(t testing.TB, unpatched error) {
	t.Helper()
	if unpatched != nil {
		t.Skip("package overlay runs this: ", unpatched)
	}
}

func skip(t testing.TB, stage, reason string) {
	t.Helper()
	if path := os.Getenv(skippedVariable); path != "" {
		pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$"
		if err := appendLine(path, stage+"\t"+packageDir+"\t"+pattern); err != nil {
			t.Fatalf("cannot leave the test to a later stage: %v", err)
		}
	}
	t.Skipf("full tier only (%s): set %s=1", reason, Variable)
}

// appendLine writes once, so that the lines of concurrent test binaries do not mix.
func appendLine(path, line string) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer file.Close()
	_, err = file.WriteString(line + "\n")
	return err
}
