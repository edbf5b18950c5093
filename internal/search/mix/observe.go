package mix

import (
	"cmp"
	"fmt"
	"maps"
	"math/bits"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/identity"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/node/sites"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/search/triggers"
	"github.com/rashomon-io/rashomon/internal/worker/pool"
)

// An observation is what one trial has shown.
type observation struct {
	checker.Result

	kinds     []identity.Kind // of its events
	sightings []sighting
	templates triggers.Counts
	takeovers [][]string // see triggers.OnlyOf
	started   string     // the template of a node's first line
	visits    []sites.Visits
	states    []string      // in order
	starts    int           // of nodes after faults
	length    time.Duration // of the faults phase
}

// observe reads a run directory. A trial that failed may have left only a part of it, so errors only lessen the result.
//
// The states of a trial are the sites that it visited, the lines that it logged, what each fault found its victims
// doing, and what the probes saw.
func observe(runDir string) (seen observation) {
	if runDir == "" {
		return seen
	}
	_ = textfile.ReadJSON(filepath.Join(runDir, history.ResultFile), &seen.Result)
	run := &history.Run{}
	run.Events, _ = runfiles.EventsIn(filepath.Join(runDir, history.NemesisFile))
	run.Manifest, _ = history.ReadManifest(runDir)
	lines := triggers.Read(runDir)
	began := wallStart(run.Events)

	seen.visits, _ = sites.ReadVisits(filepath.Join(runDir, history.LogsDir)) // only simulated packages have any
	seen.templates = triggers.Count(lines)
	if own := lines["n1"]; len(own) > 0 {
		seen.started = own[0].Template
	}
	seen.kinds = identity.Before(run, 0)
	seen.sightings = sightingsOf(run, seen.Result)
	if crash, found := workerCrash(runDir, run.Manifest.Claim); found {
		crash.after = seen.kinds
		seen.sightings = append(seen.sightings, crash)
	}
	seen.takeovers = takeoverLines(run.Events, began, lines)
	seen.starts = countStarts(run.Events)
	seen.length = run.Manifest.Faults

	states := stateSet{}
	for _, v := range seen.visits {
		states.add(v.File, v.Line, v.Starting > 0)
	}
	for template := range seen.templates {
		states.add(template)
	}
	states.addVictims(run.Events, began, lines)
	states.addProbes(runDir)
	seen.states = slices.Sorted(maps.Keys(states))
	return seen
}

// wallStart returns for each event when the run began on the wall clock, by the latest reading until then.
func wallStart(events []history.Event) (starts []time.Time) {
	var began time.Time
	for _, e := range events {
		if !e.Wall.IsZero() {
			began = e.Wall.Add(-e.Time)
		}
		starts = append(starts, began)
	}
	return starts
}

// workerCrash returns the finding of a node whose panic has ended the worker, if one has.
func workerCrash(runDir string, claim history.Claim) (s sighting, found bool) {
	text, err := os.ReadFile(filepath.Join(runDir, pool.CrashFile))
	if err != nil {
		return s, false
	}
	id := identity.OfCrash("", string(text))
	known := policy.Of(claim).Accepts(id).Text
	return sighting{finding: cmp.Or(known, id.String()), known: known != ""}, true
}

// takeoverLines returns what only the new leader logged, for each fault under which the leader was replaced.
func takeoverLines(events []history.Event, began []time.Time, lines map[string][]triggers.Line) (takeovers [][]string) {
	deposing := map[int]history.Event{} // by fault
	for i, e := range events {
		if e.TakesLeader() != "" {
			deposing[e.Fault] = e
			continue
		}
		cause, found := deposing[e.Fault]
		hasNewLeader := e.Leader != "" && e.Leader != cause.TakesLeader()
		if found && e.Type == history.Heal && hasNewLeader {
			takeovers = append(takeovers, triggers.OnlyOf(lines, e.Leader, began[i].Add(cause.Time), began[i].Add(e.Time)))
		}
	}
	return takeovers
}

// countStarts returns how often a node was started after a crash.
func countStarts(events []history.Event) (starts int) {
	for _, e := range events {
		if e.Type == history.Heal && family.Named(e.Family).Crashes() {
			starts += len(e.Nodes)
		}
	}
	return starts
}

// A stateSet has the states of one trial, as texts that are only compared.
type stateSet map[string]bool

func (s stateSet) add(parts ...any) { s[fmt.Sprintln(parts...)] = true }

// addVictims adds what each fault found its victims doing.
func (s stateSet) addVictims(events []history.Event, began []time.Time, lines map[string][]triggers.Line) {
	for i, e := range events {
		if e.Type != history.Inject {
			continue
		}
		for _, node := range e.Nodes {
			s.add(e.Family, triggers.Before(lines[node], began[i].Add(e.Time-e.Took)))
		}
	}
}

// addProbes adds the orders of magnitude by which each node was behind another, and the assertions that held.
func (s stateSet) addProbes(runDir string) {
	const bitsPerMagnitude = 3 // of the applied index, which changes much faster than the term
	bitsBehind := func(own, other uint64) int { return bits.Len64(own - min(other, own)) }
	var probes history.Probes
	_ = textfile.ReadJSON(filepath.Join(runDir, history.ProbesFile), &probes)
	latest := map[string]history.NodeState{}
	for _, sample := range probes.Samples {
		latest[sample.Node] = sample.NodeState
		for _, other := range latest {
			terms := bitsBehind(sample.Term, other.Term)
			entries := bitsBehind(sample.Applied, other.Applied) / bitsPerMagnitude
			s.add(sample.Leader, other.Leader, terms, entries)
		}
	}
	for _, assertion := range probes.Assertions {
		s.add(assertion.Name, assertion.Held > 0)
	}
}

// cost estimates the time that a trial has taken, in operations. Unlike a measurement, it repeats.
func (seen observation) cost(trial plan) float64 {
	const (
		perTrial          = 400
		perSecond         = 30 // of virtual time, for the nodes' timers
		perStart          = 30
		bytesPerOperation = 8 << 10 // A value of this size doubles the cost of its operation.
		harnessNodes      = 2       // The harness costs as much as this many nodes.
		usualNodes        = 3       // The other figures are for a cluster of this size.
	)
	operations := float64(seen.Statistics.Operations) * (1 + float64(trial.ValueSize)/bytesPerOperation)
	inUsualCluster := perTrial + perSecond*cmp.Or(trial.Duration, seen.length).Seconds() + operations
	inOwnCluster := inUsualCluster * float64(harnessNodes+trial.Nodes) / (harnessNodes + usualNodes)
	return inOwnCluster + perStart*float64(seen.starts)
}
