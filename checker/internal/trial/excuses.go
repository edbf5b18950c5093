package trial

import (
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/internal/sentence"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/identity"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/guarantee/defaults"
)

// excused reports whether a fault explains a crash or a forbidden log line.
func excused(run *history.Run, e history.Event) bool {
	if e.Type == history.Logged && strings.Contains(e.Reason, "DATA RACE") {
		return false
	}
	narrow := run.Manifest.Defaults.Has(defaults.NarrowExcuses)
	return slices.ContainsFunc(sentence.FaultsUntil(run.Events, e.Time), func(f incident.Incident) bool {
		switch {
		case !mayEnd(f) || !slices.Contains(f.Nodes, e.Nodes[0]):
			return false
		case stays(f): // Damaged files may have any effect on a process that has read them.
			return !narrow || !precedes(e, f)
		case !coincides(e, f):
			return false
		}
		return !narrow || explains(run, f, e)
	})
}

// mayEnd reports whether the victims of a fault may exit: their disk fails, or some of their processes were killed.
func mayEnd(f incident.Incident) bool {
	family := f.Of()
	return family.Exits || family.Ends && f.Processes != ""
}

// coincides reports whether a fault may have been in force at a crash, or when a line was logged. Of a line, it is only known
// when its process started.
func coincides(e history.Event, f incident.Incident) bool {
	if e.Type == history.Logged {
		return e.Took == 0 || !f.Before(e.Time-e.Took)
	}
	return !f.Over()
}

// precedes reports whether a line is of a process that had started before a fault which ends its victims.
func precedes(e history.Event, f incident.Incident) bool {
	hasStart := e.Type == history.Logged && e.Took > 0
	return hasStart && f.Of().Ends && e.Time-e.Took < f.Begin
}

// explains reports whether a fault that leaves the files intact explains the way in which a node has reacted. A node may
// exit, and may panic or abort if it says that its disk has failed. Nothing explains an invalid access or another forbidden line.
func explains(run *history.Run, f incident.Incident, e history.Event) bool {
	if identity.IsInvalidAccess(e.Detail, e.Reason) {
		return false
	}
	if e.Type == history.Logged {
		return repeatsExcusedPanic(run, e)
	}
	if lostProcess := !f.Of().Exits; lostProcess || !identity.IsAbnormal(e.Detail, e.Reason) {
		return true
	}
	reportedDisk := e.Activity != nil && e.Activity.Counts[marks.DiskErrors] > 0
	mappedFile := strings.Contains(e.Detail, "bus error") // which is how a disk's error reaches its reader
	return reportedDisk || mappedFile
}

// repeatsExcusedPanic reports whether a line has the message of a panic with which its node was allowed to end.
func repeatsExcusedPanic(run *history.Run, line history.Event) bool {
	_, message, panics := strings.Cut(line.Reason, "panic: ")
	return panics && slices.ContainsFunc(eventsOf(run, history.Crash), func(crash history.Event) bool {
		return slices.Equal(crash.Nodes, line.Nodes) && strings.Contains(crash.Reason, message) && excused(run, crash)
	})
}

// ExcusesAssertion reports whether a failed assertion may only say that a disk has failed, as servers use the Antithesis SDKs
// to do. Those record no times, so each node that failed it must have had such a fault at some time.
func ExcusesAssertion(run *history.Run, a history.Assertion) bool {
	var victims []string
	for _, e := range eventsOf(run, history.Inject) {
		if e.Of().Exits {
			victims = append(victims, e.Nodes...)
		}
	}
	if ofSDK := a.Location != "" || a.Unlocated; !ofSDK || len(victims) == 0 {
		return false
	}
	spared := func(node string) bool { return !slices.Contains(victims, node) }
	return !run.Manifest.Defaults.Has(defaults.NarrowExcuses) || !spared(a.Node) && !slices.ContainsFunc(a.OtherNodes, spared)
}

// narrowAdvice returns sentences after a space on a violation during a fault that allows an exit, or else "".
func narrowAdvice(run *history.Run, e history.Event, name anomaly.Name) string {
	fault := xslices.Find(sentence.FaultsUntil(run.Events, e.Time), func(f incident.Incident) bool {
		allowsOnlyExit := mayEnd(f) && !stays(f)
		return allowsOnlyExit && slices.Contains(f.Nodes, e.Nodes[0]) && coincides(e, f)
	})
	if fault.Family == "" || !run.Manifest.Defaults.Has(defaults.NarrowExcuses) {
		return ""
	}
	return " The " + fault.Noun() + " allows only an orderly exit." + allowAdvice(run, defaults.NarrowExcuses, name)
}
