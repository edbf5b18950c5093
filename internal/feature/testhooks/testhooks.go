// Package testhooks connects package rashomontest to code that it cannot import, or that is not exported.
package testhooks

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
)

// These implement the functions of the same names in package rashomontest. Package hunt sets them.
var (
	Run, Hunt func(t testing.TB, trial harness.Trial)
	Compare   func(t testing.TB, trials []harness.Trial)
)

// Containers returns the docker world. It is nil unless the program imports rashomontest/containers, which
// keeps Docker's modules out of other programs.
var Containers func() cluster.World
