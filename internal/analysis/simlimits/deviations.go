// Package simlimits records where the simulation has behaved unlike Linux, so that a server is not blamed for it.
package simlimits

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/plural"
)

// Races is the caveat of a trial in which a simulated program had threads, or processes that shared memory.
const Races = "some races between a program's threads show only in real time"

const (
	file    = "deviations.json"
	version = 1

	maxDeviations = 256 // of a trial
	maxDescribed  = 3
)

// A Kind is a way of deviating from Linux.
type Kind string

// The kinds of deviations.
const (
	Refused  Kind = "refused"  // the call failed
	Imitated Kind = "imitated" // the call succeeded, but lacked its effect
	Missing  Kind = "missing"  // a file of /proc or /sys did not exist; many programs look for such files when they start
)

// A Deviation is the first time that any node made some request which the simulation lacks.
type Deviation struct {
	Kind Kind   `json:"kind"`
	What string `json:"what"` // such as "the system call bpf"
	Node string `json:"node"`
	// Time counts from the start of the history, and is negative while the cluster starts.
	Time time.Duration `json:"time_ns"`

	at time.Time
}

// A Log has the deviations of a trial. It uses no lock or map, so it cannot change the order of a simulation.
type Log struct{ deviations []Deviation }

// IsEmpty reports whether no deviation has occurred.
func (l *Log) IsEmpty() bool { return len(l.deviations) == 0 }

// add returns when the deviation first occurred, or the zero time if the log is nil or full.
func (l *Log) add(d Deviation) time.Time {
	if l == nil {
		return time.Time{}
	}
	if i := slices.IndexFunc(l.deviations, func(other Deviation) bool { return other.What == d.What }); i >= 0 {
		return l.deviations[i].at
	}
	// Paths vary without limit, so they must leave room for the calls.
	if len(l.deviations) >= maxDeviations || d.Kind == Missing && len(l.deviations) >= maxDeviations/2 {
		return time.Time{}
	}
	d.at = time.Now()
	l.deviations = append(l.deviations, d)
	return d.at
}

type document struct {
	Version    int         `json:"version"`
	Deviations []Deviation `json:"deviations"`
}

// Write stores the log, unless it is nil or empty, in the logs directory of a history that began at origin.
func (l *Log) Write(logs string, origin time.Time) error {
	if l == nil || len(l.deviations) == 0 {
		return nil
	}
	for i, d := range l.deviations {
		l.deviations[i].Time = d.at.Sub(origin)
	}
	text, err := json.MarshalIndent(document{version, l.deviations}, "", "\t")
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(logs, file), append(text, '\n'), 0o666)
}

// Describe returns a clause such as "refused the system call bpf on n1" about the stored deviations up to a time, the
// latest first. It returns "" if there are none.
func Describe(logs string, until time.Duration) string {
	var stored document
	if fileversion.Read(filepath.Join(logs, file), version, &stored) != nil {
		return ""
	}
	var clauses []string
	for _, d := range slices.Backward(stored.Deviations) {
		switch {
		case d.Time > until, d.Kind == Missing && d.Time <= 0:
		case d.Kind == Imitated:
			clauses = append(clauses, "only imitated "+d.What+" on "+d.Node)
		default:
			clauses = append(clauses, "refused "+d.What+" on "+d.Node)
		}
	}
	return strings.Join(plural.Abridge(clauses, maxDescribed), ", ")
}
