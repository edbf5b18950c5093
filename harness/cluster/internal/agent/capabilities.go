package agent

import (
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// Capabilities are what an agent needs for the faults, and to pause nodes whose data are copied, as
// containers are granted them.
func Capabilities(faults []cluster.Fault) []string {
	needs := map[cluster.Fault][]string{
		cluster.CutFault:   {"NET_ADMIN"},
		cluster.DelayFault: {"NET_ADMIN"},
		cluster.RateFault:  {"NET_ADMIN"},
		cluster.LossFault:  {"NET_ADMIN"},
		// To write a process's memory, also another user's.
		cluster.ClockFault: {"SYS_PTRACE", "DAC_OVERRIDE"},
		// To mount the disk in the target's mount namespace, and to serve any user's files.
		// NET_ADMIN silences a node that has lost power.
		cluster.DiskFault: {"SYS_ADMIN", "SYS_CHROOT", "SYS_PTRACE", "MKNOD", "DAC_OVERRIDE", "CHOWN", "FOWNER", "NET_ADMIN"},
	}
	granted := map[string]bool{"KILL": true} // to signal another user's process
	for _, fault := range faults {
		for _, capability := range needs[fault] {
			granted[capability] = true
		}
	}
	return slices.Sorted(maps.Keys(granted))
}
