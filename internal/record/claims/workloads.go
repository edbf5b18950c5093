package claims

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
)

// BuiltInWorkloads are the names of workloads.All, for the layers below that package.
var BuiltInWorkloads = []string{
	"register", "set", "counter", "queue", "lock", "bank", "unique-ids", "log", "atomic-commit",
	"list-append", "rw-register", "long-fork", "write-skew", "txn-lock", "monotonic", "txn-bank", "kv", "watch", "lease",
}

// Validate is like history.Claim.Validate, but also refuses a claim for a workload that is neither
// built in nor one of the custom ones.
func Validate(claim history.Claim, custom ...string) error {
	known := slices.Concat(BuiltInWorkloads, custom)
	slices.Sort(known)
	for _, name := range slices.Sorted(maps.Keys(claim.Workloads)) {
		if !slices.Contains(known, name) {
			return fmt.Errorf("unknown workload %q (available: %s)", name, strings.Join(slices.Compact(known), ", "))
		}
	}
	return claim.Validate()
}
