package mix

import (
	"cmp"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/spec"
)

// drawPOSIX decides whether a trial's power losses follow the POSIX rule for file names. Once that has made a trial
// fail, only a target that claims the rule gets it again.
func (m *Mix) drawPOSIX(d *draw, p plan) bool {
	if !m.posix || !p.faults.has(fault.isPowerLoss) {
		return false
	}
	if d.learned.failsPOSIX && !m.policy(p.Workload).POSIX() {
		return false
	}
	return deal(d, "posix", mostSeeds)
}

// underPOSIX gives a power loss the POSIX rule.
func underPOSIX(f fault) fault {
	if f.isPowerLoss() {
		return f.in(string(cluster.POSIX))
	}
	return f
}

// OnExt4 returns the trial of an index under ext4's rule for file names, if Draw has given it the stricter one of POSIX
// although the target does not claim that. Most users need not care about a failure that ext4 would have prevented.
func (m *Mix) OnExt4(index uint64, drawn spec.Trial) (spec.Trial, bool) {
	expression, ok := m.onExt4.LoadAndDelete(index)
	drawn.Nemesis, _ = expression.(string)
	return drawn, ok && !m.policy(cmp.Or(drawn.Workload, m.fixed.Workload)).POSIX()
}
