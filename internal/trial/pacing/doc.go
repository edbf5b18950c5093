// Package pacing makes the timing decisions of a trial. A [Calibration] derives the client timeout and
// the request rate from the warm-up, and from the expense of simulated nodes.
// A [Pacer] follows faults, leaders and operations, and decides
// when the fault schedule waits for a failover or for service.
//
// The package has no clock, starts no goroutines and calls nothing in the system under test. The
// harness passes in events with their times, which are durations since the run began, and acts on
// the decisions that it gets back.
package pacing
