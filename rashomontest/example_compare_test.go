package rashomontest_test

import (
	"testing"

	"github.com/rashomon-io/rashomon/rashomontest"
)

// This compares two stores under the same partitions. Each is checked against its own claim.
func ExampleCompare() {
	// In a test file, this is func TestCompare(t *testing.T).
	_ = func(t *testing.T) {
		quorum := store // the System of the package's example
		quorum.Faults = "partition"

		gossip := store
		gossip.Package = "./cmd/gossipstore"
		gossip.Guarantees = []string{"last writer wins", "converges"}

		rashomontest.Compare(t, quorum, gossip)
	}
}
