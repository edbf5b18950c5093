package command

import (
	"maps"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/rashomon-io/rashomon/internal/base/timespan"
)

var timeoutUsage = map[string]string{
	"start-timeout":      "timeout for the cluster to start (default: 3m, or what the Compose health checks allow)",
	"ready-timeout":      "timeout of each readiness check of a node (default: grows as needed, up to 10s)",
	"leader-timeout":     "timeout of each query for the leader (default: measured, at least 500ms)",
	"failover-timeout":   "longest wait for a failover, or for the cluster to serve between faults (default: 45s)",
	"recovery-timeout":   "timeout for all nodes to serve again after the faults (default: 1m once they listen)",
	"membership-timeout": "timeout for a node to join or leave (default: 20s, more if the cluster starts slowly)",
	"settle-timeout":     "how long to repeat the final reads without progress before missing updates count as lost (default: 10s, and up to 5m in the simulation)",
}

// timeoutFlagNames returns the names of the flags that set harness.Timeouts.
func timeoutFlagNames() []string { return slices.Sorted(maps.Keys(timeoutUsage)) }

// registerTimeouts adds the flags with the given names.
func (f *trialFlags) registerTimeouts(flags *pflag.FlagSet, names ...string) {
	for _, field := range f.given.Fields() {
		if slices.Contains(names, field.Flag) {
			flags.Var(timespan.NewFlag(field.Pointer.(*time.Duration), 0), field.Flag, timeoutUsage[field.Flag])
		}
	}
	group(flags, waitFlags, names...)
}

// validateTimeouts rejects values that would be taken for the default.
func validateTimeouts(command *cobra.Command) error {
	given := slices.DeleteFunc(timeoutFlagNames(), func(name string) bool { return !command.Flags().Changed(name) })
	return positive(command, given...)
}
