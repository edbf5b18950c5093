package harness

import (
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
)

// sparesOperations reports whether the trial avoids operations that are unlikely to show anything. That pays where
// the simulation traces every system call, but would bias the figures of a comparison.
func (d *deployment) sparesOperations() bool {
	return d.programs.Traced() && !d.trial.faults.hasCases && d.trial.hasClients()
}

// focusesLoad reports whether the load is concentrated around the faults. It stays even if a rate or a number
// of operations was asked for.
func (d *deployment) focusesLoad() bool {
	choosesLoad := d.trial.automatic.rate && d.trial.Operations == 0
	return d.sparesOperations() && choosesLoad && len(d.trial.needs()) > 0
}

// limitExpense lowers the default rate if the nodes are expensive to simulate. It uses no timer, which would
// change the trials of all other systems.
func (d *deployment) limitExpense(load *clientload.Load) {
	if !d.trial.automatic.rate || !d.trial.hasClients() {
		return
	}
	simulation, ok := cluster.As[interface{ Work() time.Duration }](d.members)
	if !ok || simulation.Work() == 0 {
		return
	}
	now := load.Recorder.Now()
	if expense := load.Calibration.Afford(now, simulation.Work()); expense > 0 {
		d.measured.Rate = load.Calibration.Rate()
		d.measured.Expensive = true
		d.trial.tell("the system is expensive to simulate (an estimated %.1f s of CPU time for each second); "+
			"using a rate of %g operations/s from %.1f s on", expense, d.measured.Rate, now.Seconds())
	}
}
