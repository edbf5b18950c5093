// Package testhooks connects package rashomontest to code that it cannot import, or that is not exported.
package testhooks

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
)

// CheckOne is like hunt.Check, but runs one trial with the defaults of the run command. Package hunt sets it.
var CheckOne func(t testing.TB, trial harness.Trial)

// Containers returns the docker world. It is nil unless the program imports rashomontest/containers, which
// keeps Docker's modules out of other programs.
var Containers func() cluster.World
