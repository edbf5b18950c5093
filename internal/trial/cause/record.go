package cause

import (
	"errors"
	"path/filepath"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/internal/analysis/identity"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/runfiles"
)

// File is the name of the Record in a run directory.
const File = "cause.json"

// A Record has what replays have shown about some violations of a run.
type Record struct {
	Version int     `json:"version"`
	Causes  []Cause `json:"causes"`
}

// A Cause lists the events that were left when replays had removed as many as they could.
type Cause struct {
	Anomaly anomaly.Name  `json:"anomaly"`
	Time    time.Duration `json:"time_ns"` // of the violation
	// Story tells the faults among the Events in one sentence, if there are several.
	Story string `json:"story,omitempty"`
	// Events are those that were needed or probably were, the most certain first. Undecided counts the others that are left.
	Events    []Event `json:"events"`
	Undecided int     `json:"undecided"`
	// Open counts the undecided events by their families, as in "partition 3".
	Open []string `json:"open,omitempty"`
	// Faults has the numbers of all faults that are left.
	Faults   []int `json:"faults"`
	Restart  bool  `json:"restart,omitempty"` // whether the restart of all nodes after the load is left
	Injected int   `json:"injected"`          // the number of events before the replays
	Replays  int   `json:"replays"`
}

// An Event is a fault, the delays at one line of code, or a setting.
type Event struct {
	Text string        `json:"text"`
	Kind identity.Kind `json:"kind,omitempty"` // of a fault or a restart
	// Needed means that replays without the event passed too often for chance.
	Needed bool `json:"needed"`
	// Calls are the places in the code that the event has affected, such as "main.save (state.go:31)".
	Calls []string      `json:"calls,omitempty"`
	Node  string        `json:"node,omitempty"`
	Time  time.Duration `json:"time_ns,omitempty"`
}

// Read returns the record of a run directory. It is empty if there is none that can be read, since a run's own evidence
// then takes its place.
func Read(dir string) Record {
	var r Record
	if dir == "" || fileversion.Read(filepath.Join(dir, File), fileversion.Cause, &r) != nil {
		return Record{}
	}
	return r
}

// Find returns the cause of a violation.
func (r Record) Find(v anomaly.Violation) (Cause, bool) {
	for _, c := range r.Causes {
		if c.Anomaly == v.Anomaly && c.Time == v.At() {
			return c, true
		}
	}
	return Cause{}, false
}

// Save adds the cause to the record of a run directory, in place of an earlier one of the same violation.
func (c Cause) Save(dir string) error {
	path := filepath.Join(dir, File)
	var r Record
	if err := fileversion.Read(path, fileversion.Cause, &r); errors.Is(err, fileversion.ErrNewer) {
		return err
	}
	others := slices.DeleteFunc(r.Causes, func(other Cause) bool { return other.Anomaly == c.Anomaly && other.Time == c.Time })
	return runfiles.WriteJSON(path, Record{fileversion.Cause, append(others, c)})
}
