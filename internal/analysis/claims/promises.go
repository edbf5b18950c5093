// Package claims has the names of the promises that claims make, and of the workloads that they can be about.
package claims

import (
	"fmt"
	"strings"
)

// The names of the promises that a claim makes without naming them. Stored results have these texts.
const (
	Consistent   = "operations show only allowed anomalies"
	Kept         = "acknowledged updates are kept"
	Replicated   = "every replica gets every update"
	Durable      = "the data survives a restart of all nodes"
	Serves       = "every node serves after the faults"
	Healthy      = "no node crashes or breaks an invariant"
	TestedEnough = "the run tested enough"
)

// Driven is the name of the promise of a trial that has drivers.
const Driven = "the drivers' own checks pass"

// FailsOver is the name of the promise that a missing failover breaks. It is listed only if a run has one.
const FailsOver = "the majority serves while a minority is away"

// Answers is the name of the promise of history.OnEveryNode.
const Answers = "every running node answers"

// Planned is the name of the promise of a workload that has its own phases or kinds of operations.
const Planned = "the workload issues all that it declares"

// Happens returns the name of the promise that a fault which the user has named is injected.
func Happens(fault string) string { return "the fault " + fault + " happens" }

// Works returns the name of the promise that an optional operation of the client is answered.
func Works(operation string) string { return "the client's " + operation + " works" }

// Runs returns the name of a hunt's promise that some trial of a workload tests enough.
func Runs(workload string) string { return "the " + workload + " workload is tested" }

// Sometimes returns the name of a hunt's promise that an assertion of that kind holds in some trial.
func Sometimes(assertion string) string { return "sometimes: " + assertion }

// Known returns the name of the promise for the key of a known finding. That is never required. It is broken if the
// finding occurred, and held if the run had the events that the finding needs.
func Known(key string) string { return knownPrefix + key }

const knownPrefix = "known finding: "

// IsKnown reports whether the name of a promise is a result of [Known]. A stored result has no other sign of that.
func IsKnown(name string) bool { return strings.HasPrefix(name, knownPrefix) }

// KnownKey is the inverse of [Known].
func KnownKey(name string) string { return strings.TrimPrefix(name, knownPrefix) }

// IsBroken names the violation of a guarantee in a verdict.
func IsBroken(guarantee string) string { return fmt.Sprintf("the guarantee %q is broken", guarantee) }
