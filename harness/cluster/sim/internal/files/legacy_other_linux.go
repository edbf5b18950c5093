//go:build !amd64

package files

import "github.com/rashomon-io/rashomon/harness/cluster/sim/internal/syscalls"

// callLegacy has nothing to do: only amd64 has older variants of the calls.
func (*Table) callLegacy(*syscalls.Call) (uintptr, error) { return 0, syscalls.ErrNotHandled }
