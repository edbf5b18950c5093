// Package protocol defines the messages between the benchmark and its worker. The worker takes a
// Request in JSON as its only argument, and prints a Response in JSON.
package protocol

// Checks selects what a hunt may observe.
type Checks string

// The sets of checks, from most to least.
const (
	Trace   Checks = "trace"   // everything that the target offers, including Target.ReplicatedLog
	Probe   Checks = "probe"   // no Target.ReplicatedLog
	History Checks = "history" // neither Target.ReplicatedLog nor Target.Probe
)

// AllChecks lists the sets of checks.
var AllChecks = []Checks{Trace, Probe, History}

// A Request describes one hunt. The mutant is selected by the worker's environment.
type Request struct {
	Library   string
	Checks    Checks
	FirstSeed uint64
	Seeds     int
	Parallel  int    // 0 means one trial per CPU
	KeepGoing bool   // run all seeds, even after a finding
	Fixed     string // a spec.Trial in JSON whose fields apply to every seed; may be empty
	Dir       string // where failing runs are saved
}

// A Response is the result of a hunt.
type Response struct {
	// Findings are ordered by seed. With a mutant, they include only runs that pass without it.
	Findings []Finding
	// Excluded are the findings with a mutant whose trials do not pass without it.
	Excluded []Finding
	// Trials counts the seeds that ran, and Violations those with any finding.
	Trials, Violations int
	// Inconclusive counts the seeds that had no verdict or could not be run.
	Inconclusive int
	// Summary is the hunt's own description of its coverage.
	Summary string
}

// A Finding is a saved run that shows an anomaly.
type Finding struct {
	Seed        uint64
	Anomaly     string
	Explanation string
	Flags       string // what the seed chose
	Dir         string
}
