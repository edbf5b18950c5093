//go:build amd64 || arm64

package vdso

import (
	"errors"
	"fmt"
	"sync/atomic"
)

// missed holds the first unreported reason why a program that started during a fault has the right clock.
type missed struct{ first atomic.Pointer[error] }

func (m *missed) add(reason error) { m.first.CompareAndSwap(nil, &reason) }

// take returns the reason, or nil, and forgets it.
func (m *missed) take() error {
	reason := m.first.Swap(nil)
	if reason == nil {
		return nil
	}
	return fmt.Errorf("a program started during the clock fault: %w: %w", *reason, errors.ErrUnsupported)
}
