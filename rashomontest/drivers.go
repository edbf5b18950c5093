package rashomontest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
)

// Drivers are a test that a system already has, such as an importer and a final count. They replace the client, or run
// beside it. Both functions must return when their context ends.
//
// For example, an importer notes each acknowledged record in the run's Dir, and the check looks for those records:
//
//	system.Drivers = rashomontest.Drivers{
//		Load:  func(ctx context.Context, r rashomontest.DriverRun) error { return importRecords(ctx, r.Address, r.Dir) },
//		Check: func(ctx context.Context, r rashomontest.DriverRun) error { return findRecords(ctx, r.Address, r.Dir) },
//	}
type Drivers struct {
	// Load is tried without faults, repeated during them, and afterwards until it succeeds. During the faults, its error
	// means that it may have done any part of its work.
	Load func(context.Context, DriverRun) error
	// Check runs once, after recovery, so it may consume what it reads. Its error is a violation. If several nodes serve and
	// Load is quick, it first waits for the settle timeout, because replication may be late.
	Check func(context.Context, DriverRun) error
	// LoadChecksItself makes every error of Load a violation, and also a run that does not end after the faults.
	LoadChecksItself bool
	// Parallel is how many runs of Load there may be at a time. The default is 1, and the limit is 64.
	Parallel int
	// Timeout limits one run. The default is a minute for Load, and two for Check.
	Timeout time.Duration
	// History, if not empty, is a file in the run's Dir to which Load writes a history that "rashomon check" reads.
	// Load then runs only once. HistoryModel may name its model, such as "register".
	History, HistoryModel string
}

// A DriverRun is what one run of a driver is given.
type DriverRun struct {
	// Address is that of the node to use. It changes after a run has failed. A quick load that does not check itself also gets
	// the other nodes: throughout the trial if they are servers over a store or claim to be available on every node, and
	// otherwise after the check.
	Address string
	// Nodes are all that serve clients. Of their fields, Ports is not set.
	Nodes []Peer
	// Dir is a directory that a trial's runs share. It starts empty, and is removed with the trial.
	Dir string
	// Seed is the trial's, and Number counts its runs from 1.
	Seed   uint64
	Number int
	// Output is saved with the trial. Its last lines are shown if the run fails.
	Output io.Writer
}

func (d Drivers) isZero() bool {
	return d.Load == nil && d.Check == nil && !d.LoadChecksItself && d.Parallel == 0 && d.Timeout == 0 && d.History+d.HistoryModel == ""
}

// pair converts the drivers.
func (d Drivers) pair() (drivers.Pair, error) {
	pair := drivers.Pair{Parallel: d.Parallel}
	_, known := checker.Named(d.HistoryModel)
	switch {
	case d.Load == nil && (d.Check == nil || d.LoadChecksItself || d.History+d.HistoryModel != ""):
		return pair, errors.New("its settings need a Load")
	case d.Timeout < 0:
		return pair, fmt.Errorf("the Timeout is %v (want a positive duration)", d.Timeout)
	case d.History != "" && !filepath.IsLocal(d.History):
		return pair, fmt.Errorf("the History %q is not within the run's Dir", d.History)
	case d.HistoryModel != "" && !known:
		return pair, fmt.Errorf("the HistoryModel %q is unknown", d.HistoryModel)
	}
	if d.Load != nil {
		pair.Load = &drivers.Driver{
			Name: "load", Run: asDriver(d.Load), Timeout: cmp.Or(d.Timeout, drivers.DefaultTimeout),
			Checks: d.LoadChecksItself, MustEnd: d.LoadChecksItself, Model: d.HistoryModel,
		}
	}
	if d.History != "" {
		pair.Load.History = func(_ context.Context, call drivers.Call) ([]byte, error) { return call.ReadFile(d.History) }
	}
	if d.Check != nil {
		pair.Check = &drivers.Driver{Name: "check", Run: asDriver(d.Check), Timeout: cmp.Or(d.Timeout, drivers.CheckTimeout), Checks: true}
	}
	return pair, nil
}

func asDriver(run func(context.Context, DriverRun) error) func(context.Context, drivers.Call) error {
	return func(ctx context.Context, call drivers.Call) error {
		c := call.Cluster
		nodes := xslices.Map(call.Nodes, func(node cluster.Node) Peer {
			return Peer{Name: node, ID: slices.Index(cluster.Names(cluster.MaxNodes), node) + 1, Role: c.Role(node), Address: c.ClientAddress(node, "")}
		})
		return run(ctx, DriverRun{
			Address: c.ClientAddress(call.Node, ""), Nodes: nodes, Dir: call.Dir, Seed: call.Seed, Number: call.Number, Output: call.Output,
		})
	}
}

// useDrivers adds the system's drivers to its target.
func (s System) useDrivers(target *harness.Target, hasSteps bool) error {
	if s.Drivers.isZero() {
		return nil
	}
	pair, err := s.Drivers.pair()
	if err == nil {
		err = pair.Validate(s.Dial != nil || hasSteps)
	}
	if err != nil {
		return fmt.Errorf("invalid System.Drivers: %w", err)
	}
	target.Drivers = pair.Plan
	return nil
}
