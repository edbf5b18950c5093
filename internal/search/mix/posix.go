package mix

import (
	"github.com/rashomon-io/rashomon/harness/cluster"
)

// drawPOSIX decides whether a trial's power losses follow the POSIX rule for file names.
func (m *Mix) drawPOSIX(d *draw, p plan) bool {
	return m.posix && p.faults.has(fault.isPowerLoss) && deal(d, "posix", mostSeeds)
}

// underPOSIX gives a power loss the POSIX rule.
func underPOSIX(f fault) fault {
	if f.isPowerLoss() {
		return f.in(string(cluster.POSIX))
	}
	return f
}
