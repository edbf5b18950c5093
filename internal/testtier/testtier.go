// Package testtier divides this module's tests into a fast tier, which "go test ./..."
// runs, and a full tier, which also runs real servers and builds images and modules.
package testtier

import (
	"os"
	"testing"
)

// Variable is the environment variable that enables the full tier when it is set to 1.
const Variable = "RASHOMON_FULL_TESTS"

// Enabled reports whether the full tier runs.
func Enabled() bool { return os.Getenv(Variable) == "1" }

// Full marks the calling test as part of the full tier. The reason says what makes it
// slow, such as "runs etcd".
func Full(t testing.TB, reason string) {
	t.Helper()
	if !Enabled() {
		t.Skipf("full tier only (%s): set %s=1", reason, Variable)
	}
}
