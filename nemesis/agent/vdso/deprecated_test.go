package vdso

import (
	"testing"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// The test sets no wrong clock: that needs a PID namespace, and is tested in the current package.
func TestUndoAndCloseWithoutAFault(t *testing.T) {
	clocks := New()
	for i, err := range []error{clocks.Set(cluster.Clock{}), clocks.Undo(), clocks.Close(), clocks.Close()} {
		if err != nil {
			t.Errorf("call %d: %v", i, err)
		}
	}
	if Gate(nil) == nil {
		t.Error("Gate accepted no command")
	}
}
