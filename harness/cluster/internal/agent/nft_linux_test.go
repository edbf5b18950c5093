package agent

import (
	"slices"
	"testing"

	"github.com/google/nftables/expr"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// The kernel of Docker Desktop lacks nft_numgen.
func TestLossNeedsNoRandomNumbersFromTheKernel(t *testing.T) {
	for _, c := range []cluster.Condition{{Loss: 0.5}, {Duplicate: 0.5}} {
		for _, e := range slices.Concat(rulesFor(peerAddr, c, nativeQueue(1))...) {
			if _, draws := e.(*expr.Numgen); draws {
				t.Errorf("%+v: a rule uses numgen", c)
			}
		}
		if !needsQueue(c) {
			t.Errorf("%+v: no queue draws the packets", c)
		}
	}
}
