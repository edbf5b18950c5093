//go:build !(linux && (amd64 || arm64))

package vdso

import (
	"errors"
	"runtime"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// Clocks cannot be set here.
type Clocks struct{}

// New returns Clocks that cannot be set.
func New() *Clocks { return &Clocks{} }

// Set fails.
func (*Clocks) Set(clock cluster.Clock) error {
	if clock == (cluster.Clock{}) {
		return nil
	}
	return errors.New(Lacks())
}

// Close has nothing to do.
func (*Clocks) Close() error { return nil }

// Gate fails.
func Gate([]string) error { return errors.New(Lacks()) }

// Lacks returns why clock faults are impossible here.
func Lacks() string {
	return "clock faults need Linux on amd64 or arm64, not " + runtime.GOOS + "/" + runtime.GOARCH
}

// A Group's clock cannot be set here.
type Group struct{}

// Set fails unless clock is the right one.
func (*Group) Set(clock cluster.Clock) error { return New().Set(clock) }

// Wrong reports false.
func (*Group) Wrong() bool { return false }

// Attach does nothing.
func (*Group) Attach(int) error { return nil }

// Detach does nothing.
func (*Group) Detach() {}

// ProbeGroup returns why a Group cannot work here.
func ProbeGroup() error { return errors.New(Lacks()) }
