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
	"github.com/rashomon-io/rashomon/harness/pool"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
	"github.com/rashomon-io/rashomon/internal/execution/triggers"
	"github.com/rashomon-io/rashomon/internal/record/eventfile"
	"github.com/rashomon-io/rashomon/internal/record/family"
	"github.com/rashomon-io/rashomon/internal/record/identity"
	"github.com/rashomon-io/rashomon/internal/verdict/policy"
	"github.com/rashomon-io/rashomon/internal/world/sites"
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
	states    []string // in order
	starts    int      // of nodes after faults
}

// observe reads a run directory. A trial that failed may have left only a part of it, so errors only lessen the result.
//
// The states of a trial are the sites that it visited, the lines that it logged, what each fault found its victims
// doing, and what the probes saw.
func observe(runDir string) (seen observation) {
	if runDir == "" {
		return seen
	}
	var probes history.Probes
	_ = textfile.ReadJSON(filepath.Join(runDir, history.ResultFile), &seen.Result)
	_ = textfile.ReadJSON(filepath.Join(runDir, history.ProbesFile), &probes)
	states := map[string]bool{}
	note := func(parts ...any) { states[fmt.Sprintln(parts...)] = true }

	seen.visits, _ = sites.ReadVisits(filepath.Join(runDir, history.LogsDir)) // only simulated packages have any
	for _, v := range seen.visits {
		note(v.File, v.Line, v.Starting > 0)
	}
	lines := triggers.Read(runDir)
	seen.templates = triggers.Count(lines)
	for template := range seen.templates {
		note(template)
	}
	if own := lines["n1"]; len(own) > 0 {
		seen.started = own[0].Template
	}
	events, _ := eventfile.Read(filepath.Join(runDir, history.NemesisFile))
	run := &history.Run{Events: events}
	run.Manifest, _ = history.ReadManifest(runDir)
	seen.kinds, seen.sightings = identity.Before(run, 0), sightingsOf(run, seen.Result)
	if text, err := os.ReadFile(filepath.Join(runDir, pool.CrashFile)); err == nil { // A node's panic has ended the worker.
		id := identity.OfCrash("", string(text))
		known := policy.Of(run.Manifest.Claim).Accepts(id).Text
		seen.sightings = append(seen.sightings, sighting{cmp.Or(known, id.String()), known != "", seen.kinds})
	}
	var began time.Time
	deposed := map[int]history.Event{} // by fault
	for _, e := range events {
		if !e.Wall.IsZero() {
			began = e.Wall.Add(-e.Time)
		}
		if cause, ok := deposed[e.Fault]; e.TakesLeader() != "" {
			deposed[e.Fault] = e
		} else if ok && e.Type == history.Heal && e.Leader != "" && e.Leader != cause.TakesLeader() {
			seen.takeovers = append(seen.takeovers, triggers.OnlyOf(lines, e.Leader, began.Add(cause.Time), began.Add(e.Time)))
		}
		for _, node := range e.Nodes {
			if e.Type == history.Inject {
				note(e.Family, triggers.Before(lines[node], began.Add(e.Time-e.Took)))
			} else if e.Type == history.Heal && family.Named(e.Family).Crashes() {
				seen.starts++
			}
		}
	}
	latest := map[string]history.NodeState{}
	for _, sample := range probes.Samples {
		latest[sample.Node] = sample.NodeState
		for _, other := range latest { // the orders of magnitude by which another node is behind
			note(sample.Leader, other.Leader, bits.Len64(sample.Term-min(other.Term, sample.Term)), bits.Len64(sample.Applied-min(other.Applied, sample.Applied))/3)
		}
	}
	for _, assertion := range probes.Assertions {
		note(assertion.Name, assertion.Held > 0)
	}
	seen.states = slices.Sorted(maps.Keys(states))
	return seen
}

// cost estimates the time that a trial has taken, in operations. Unlike a measurement, it repeats.
func (seen observation) cost(trial plan) float64 {
	const perTrial, perSecond, perStart, bytesPerOperation = 400, 30, 30, 8 << 10
	operations := float64(seen.Statistics.Operations) * (1 + float64(trial.ValueSize)/bytesPerOperation)
	return (perTrial+perSecond*trial.Duration.Seconds()+operations)*float64(2+trial.Nodes)/5 + perStart*float64(seen.starts)
}
