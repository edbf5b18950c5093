package rashomontest_test

import (
	"testing"

	"github.com/rashomon-io/rashomon/rashomontest"
)

// A write that a majority has acknowledged must not be missing at a node that was cut off meanwhile.
func ExamplePlay() {
	var t *testing.T // the test's

	system := store
	system.Nodes = 3
	rashomontest.Play(t, system, func(s *rashomontest.Scenario) {
		s.Cut("n3")
		s.Await("a write", func() error { return s.Write("n1", "x", 1) })
		if _, _, err := s.Read("n3", "x"); err == nil {
			s.Error("n3 has answered without a majority")
		}
		s.Heal()
	})
}
