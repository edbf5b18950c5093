// Package harness runs trials: many clients issue operations against one
// cluster while a nemesis injects faults; the history is recorded, and a
// checker asks whether one sequential history explains it.
//
//	trial := harness.Trial{Target: target, Workload: workloads.Register{}, Nemesis: nemesis.Partitions(), World: process.World()}
//	run, result, err := harness.Run(ctx, trial)
//	if err != nil {
//		log.Fatal(err)
//	}
//	fmt.Println(harness.Summary(run, result))
//
// For a first test, use package rashomontest, which builds on this one.
//
// A [Trial] runs a [Target], the system under test, in a cluster.World. Its [Workload] generates the clients'
// operations and checks them, and its [Nemesis] injects the faults. [Run] runs a trial and returns the recorded
// history with the checker's result. In a test, pass the trial to package rashomontest instead.
//
// # Goroutines and time
//
// Every goroutine that Run starts has ended when Run returns, except one that
// sits in a client call that ignores both its context and Close; such calls are
// counted and reported. Only the standard time package is used, so a trial also
// runs inside a testing/synctest bubble.
package harness
