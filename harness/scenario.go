package harness

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
	"github.com/rashomon-io/rashomon/internal/trial/logwatch"
)

// A scenario is a Nemesis whose faults follow from the steps of a function. The faults phase lasts as long as those.
type scenario interface {
	// PlayWith replaces Play. It returns with everything healed.
	PlayWith(context.Context, Stage, drivers.Controls) error
	// End is called before the cluster stops. Until then, a goroutine that the function has left behind can fail the trial.
	End(context.Context)
	// Load returns the source of the workers' operations in a new trial of the workload.
	Load(Workload, drivers.OwnWrites) Workload
	// Idles reports whether the workers, of which there is then one at each node, issue nothing during the steps.
	Idles() bool
	// HasOwnClients reports whether the steps have taken an address, and so may have sent requests that are not recorded.
	HasOwnClients() bool
}

var errStepsEnded = errors.New("the scenario has ended")

// costlyFaults change how a real cluster is built, so a scenario gets them only once a step has asked for them.
var costlyFaults = []cluster.Fault{cluster.ClockFault, cluster.DiskFault, cluster.AddressFault}

// idlesDuringSteps reports whether the trial is a scenario without a load beside its steps.
func (t *trialPlan) idlesDuringSteps() bool {
	return t.faults.scenario != nil && t.faults.scenario.Idles()
}

// prepareForSteps gives a simulated scenario all faults, because that costs nothing there.
func (t *resolver) prepareForSteps(ctx context.Context) {
	if t.faults.scenario != nil && t.isVirtual() {
		t.prepared = xslices.Filter(costlyFaults, func(fault cluster.Fault) bool { return t.Supports(ctx, fault) == nil })
	}
}

// steps returns the function that plays a scenario in place of its Play method.
func (r *run) steps(s scenario) func(context.Context, Stage) error {
	prepared := r.trial.needs()
	controls := drivers.Controls{Do: r.load.Do, Follow: r.followLogs, Prepared: prepared}
	if r.drivers != nil {
		controls.Run = r.drivers.Play
	}
	return func(ctx context.Context, stage Stage) error {
		stage.World = preparedWorld{stage.World, prepared, r.guard.Fail}
		if s.Idles() {
			stage.Serves = nil
		}
		return s.PlayWith(ctx, stage, controls)
	}
}

// followLogs implements Controls.Follow.
func (d *deployment) followLogs(ctx context.Context, visit func(cluster.Node, string)) (stop func()) {
	opened, polls := make(chan struct{}), 0
	announce := sync.OnceFunc(func() { close(opened) })
	nodes := func() []cluster.Node {
		polls++
		if polls > 1 { // The first poll has opened the logs.
			announce()
		}
		return d.members.Nodes()
	}
	stop = concurrently.Start(ctx, func(ctx context.Context) {
		defer announce()
		logwatch.In(d.files).Follow(ctx, nodes, d.logWrites(), visit)
	})
	<-opened
	return stop
}

// A preparedWorld ends the trial when it is asked for a fault that it has, but that the cluster was not built for.
type preparedWorld struct {
	cluster.World
	prepared []cluster.Fault
	fail     func(error)
}

func (w preparedWorld) Supports(ctx context.Context, fault cluster.Fault) error {
	err := w.World.Supports(ctx, fault)
	if err == nil && slices.Contains(costlyFaults, fault) && !slices.Contains(w.prepared, fault) {
		err = unprepared{fault}
		w.fail(err)
	}
	return err
}

// An unprepared error ends a scenario's attempt, so that it can start over on a cluster that has the fault.
type unprepared struct{ fault cluster.Fault }

func (u unprepared) Error() string {
	return fmt.Sprintf("the cluster was not built for %s faults", u.fault)
}

// prepareFor returns the plan with a further fault, if err calls for that. It then removes the last attempt's files.
func (t *trialPlan) prepareFor(err error) (next *trialPlan, again bool) {
	lack, found := errors.AsType[unprepared](err)
	if !found {
		return t, false
	}
	t.tell("starting the scenario again, because %v", lack)
	t.clearLogs()
	for _, name := range []string{history.HistoryFile, history.NemesisFile} {
		if err := os.Remove(filepath.Join(t.Dir, name)); err != nil {
			t.tell("%v", err)
		}
	}
	return t.derive(func(t *trialPlan) { t.prepared = append(slices.Clip(t.prepared), lack.fault) }), true
}
