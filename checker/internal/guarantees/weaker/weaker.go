// Package weaker checks the guarantees that a claim names, such as sequential consistency, session guarantees, bounded
// staleness and convergence. It implements the checks of the table in package guarantee.
//
// The packages sessions, sequential, stale and loss define the guarantees and prove their methods. This package converts
// a history to their input, and their answers to sentences. It confirms a witness by other means before reporting it:
// with Porcupine, or by going through the definition.
//
// A session is a process. The operations of one process must not overlap, and one with an unknown outcome is its last.
package weaker

import (
	"context"
	"sync"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/court"
	"github.com/rashomon-io/rashomon/checker/internal/models/counters"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/models/sets"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/account"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/modeltable"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee"
)

// A Trial is a run, and what its model found.
type Trial struct {
	Run    *history.Run
	Policy policy.Policy
	// Model is the row of the model that checked the history.
	Model *modeltable.Model
	// Balances are those with which a bank starts, if they are known.
	Balances []int64
	Budget   court.Budget
	// Tell says what an operation on a key was, and when.
	Tell func(key string, o *history.Operation) string

	// Violations are the model's.
	Violations []anomaly.Violation
	// Ordered is the model's result for linearizability. It needs no evidence, nor do Converged and Level.
	Ordered Finding
	// Converged is the result of an eventually consistent model, or nil.
	Converged *Finding
	// Level returns the model's result for an isolation level.
	Level func(name string) Finding
	// Healthy checks the periods in which the system was healthy. It may be nil.
	Healthy func() Finding
	// Corrupt means that a read returned data that nobody wrote, and that the claim does not allow that.
	Corrupt bool
}

// NeedsClient is why the runs of drivers do not test a promise about data.
const NeedsClient = "promises about data are checked only for a client, or in a history that the load writes"

// Check returns a finding for each of the policy's guarantees. It does not change the run.
func Check(ctx context.Context, t Trial) []Finding {
	j := newJudge(t)
	return xslices.Map(t.Policy.Guarantees(), func(g guarantee.Guarantee) Finding {
		if _, err := guarantee.Parse(g.Text); err != nil {
			return Finding{Undecided: err.Error()}
		}
		if t.Model.OnlyDrivers && !g.WithoutClients {
			return Finding{Unexercised: NeedsClient}
		}
		if refusal := t.Policy.Refusal(g, t.Model); refusal != "" {
			return Finding{Inapplicable: refusal}
		}
		f := guarantee.Check(ctx, j, g)
		f.Broken = f.Broken || t.Corrupt && !g.AnyValue && f.Inapplicable == ""
		if f.Broken {
			f.Evidence, f.Detail = 0, ""
		}
		lacksSession := g.PerSession && f.IsUnexercised()
		if driverrun.IsScenario(t.Run.Manifest) && (f.Holds() || lacksSession) {
			f = j.testedBySteps(ctx, g, f)
		}
		return f
	})
}

// A judge has what the checks of one trial share.
type judge struct {
	Trial
	// These are set by split.
	keys  []*key
	order []place // of all operations that say anything, by invocation
	// processes are numbered as sessions.
	processes map[int]int32
	// apart means that no operation of a process began at the very moment at which the one before ended. Two that did
	// are concurrent for linearizability, but not for their session. It is set by noSessions.
	apart bool
	// ofKeyValues means that the registers are the keys of a key-value store, whose writes have no proven order.
	ofKeyValues bool

	// These compute their results once.
	split      func()
	noSessions func() string
	healthy    func() Finding
	observers  func() int

	objects   []*account.Object   // see growing
	bySession map[string]*Finding // see sessions
	eachKey   *keyRegisters       // see keyValues
}

func newJudge(t Trial) *judge {
	j := &judge{Trial: t, processes: map[int]int32{}}
	j.split, j.noSessions, j.healthy = sync.OnceFunc(j.splitKeys), sync.OnceValue(j.checkProcesses), sync.OnceValue(t.Healthy)
	j.observers = sync.OnceValue(func() int { return Observers(t.Run) })
	return j
}

func (j *judge) hasRegisters() bool { return j.Model.WorksOn(guarantee.Registers) }

func (j *judge) hasCounters() bool { return j.Model.WorksOn(guarantee.Counters) }

func (j *judge) hasKeyValues() bool { return j.Model.WorksOn(guarantee.KeyValues) }

// Linearizable returns the model's result.
func (j *judge) Linearizable(context.Context, guarantee.Guarantee) Finding {
	return j.needsRealTime(j.withObservers(j.Ordered))
}

// Isolation returns the model's result for a level. Under "linearizable when healthy", the level only has to hold
// while the system is healthy.
func (j *judge) Isolation(_ context.Context, g guarantee.Guarantee) Finding {
	f := j.withObservers(j.Level(g.Name))
	if !f.Clean() && f.Inapplicable == "" && j.Healthy != nil && j.Policy.Has(history.LinearizableWhenHealthy) {
		f = j.healthy()
		f.Violation, f.Detail = nil, "only while the system was healthy" // one witness is enough
	}
	if g.Timeless {
		return f
	}
	return j.needsRealTime(f)
}

// needsRealTime doubts a finding if the history has only sessions, because all its operations then seem concurrent.
func (j *judge) needsRealTime(f Finding) Finding {
	if j.Run.History.SessionsOnly {
		f.Undecided = "the history has sessions but no real-time order"
	}
	return f
}

// Session checks a session guarantee.
func (j *judge) Session(ctx context.Context, g guarantee.Guarantee) Finding {
	f := j.inSessions(ctx, g)
	f.Needed = true
	return f
}

func (j *judge) inSessions(ctx context.Context, g guarantee.Guarantee) Finding {
	switch {
	case j.hasKeyValues():
		return j.keyValues(ctx, g, (*judge).inSessions)
	case !j.hasRegisters():
		return j.growing(ctx, g)
	case j.noSessions() != "":
		return Finding{Undecided: j.noSessions()}
	}
	if j.bySession == nil {
		j.sessions(ctx)
	}
	f := *j.bySession[g.Name]
	if f.Unexercised == "" {
		f.Evidence = max(j.sessionEvidence(g), 1) // a compare-and-set alone can test it too
	}
	if f.Violation != nil { // a claim may repeat the guarantee
		f.Violation = new(*f.Violation)
	}
	return f
}

// Staleness checks a staleness bound, or that writes are linearizable.
func (j *judge) Staleness(ctx context.Context, g guarantee.Guarantee) Finding {
	if g.Time > 0 && j.Run.History.Untimed {
		return Finding{Undecided: untimed}
	}
	f := j.needsRealTime(j.staleReads(ctx, g))
	if g.Time == 0 || !f.Clean() || j.Ordered.Clean() {
		return f
	}
	// No read has broken the bound, so whatever the final reads lack is younger than that.
	if report, _ := j.finalReport(ctx, nil); report != nil && report.Missing() != "" {
		f.doubt(endedEarly(report.Missing(), g.Time))
	}
	return f
}

func (j *judge) staleReads(ctx context.Context, g guarantee.Guarantee) (f Finding) {
	switch {
	case j.hasKeyValues():
		return j.keyValues(ctx, g, (*judge).staleReads)
	case j.hasRegisters():
		f = j.stale(ctx, g)
	default:
		f = j.growing(ctx, g)
	}
	j.countStale(&f, g)
	return f
}

// CounterBounds checks that each read of a counter lies between the increments before it and those that may be.
func (j *judge) CounterBounds(ctx context.Context, g guarantee.Guarantee) Finding {
	f := findingOf(counters.CheckBounds(ctx, j.Run, j.Budget))
	if f.Violation != nil {
		f.Violation.Anomaly = brokenName(g)
	}
	return j.withObservers(f)
}

// AddWins checks that a set's remove cancels only the adds that it had seen.
func (j *judge) AddWins(ctx context.Context, _ guarantee.Guarantee) Finding {
	answer, evidence := sets.CheckAddWins(ctx, j.Run, j.Budget)
	f := findingOf(answer)
	f.count(evidence.Elements, "the check needs a remove of an element that the client had seen, and final reads that agree on it")
	f.Needed = true
	if f.Holds() && evidence.Conflicts == 0 {
		f.Partly = "no partition separated an add from a remove"
	}
	return f
}

// findingOf returns the finding of a check whose violations have whole sentences.
func findingOf(answer *model.Answer) (f Finding) {
	for i := range answer.Violations {
		f.refute(&answer.Violations[i])
	}
	if answer.KeysUnknown > 0 {
		f.doubt(answer.Reason)
	}
	return f
}
