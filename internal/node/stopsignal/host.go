//go:build linux || darwin

package stopsignal

import (
	"errors"
	"fmt"
	"syscall"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A Host is a [Node] whose processes are real ones.
type Host struct {
	StopSignal syscall.Signal
	// IDs lists the node's processes, with the main one first.
	IDs func() []int
}

// Processes implements [Node].
func (h Host) Processes() []Process {
	return xslices.FilterMap(h.IDs(), func(id int) (Process, bool) { return describe(id, h.StopSignal), h.Runs(id) })
}

// Signal implements [Node].
func (h Host) Signal(id int) error {
	if err := syscall.Kill(id, h.StopSignal); err != nil && !errors.Is(err, syscall.ESRCH) {
		return fmt.Errorf("cannot send %v to process %d: %w", h.StopSignal, id, err)
	}
	return nil
}
