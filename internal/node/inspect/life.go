package inspect

import (
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// A Life lists where a violation's keys were sent, stored and lost, or what a node read before it crashed. Only traces
// of releases up to 0.6.0 have one.
type Life struct {
	Title string        `json:"title"`
	Until time.Duration `json:"until_ns"`
	Rows  []LifeRow     `json:"rows"`
	// Notes name absences, opaque data and limits.
	Notes []string `json:"notes,omitempty"`
	// Witness has the operations that a report shows among the rows.
	Witness  []history.Operation `json:"witness,omitempty"`
	Elements []int64             `json:"elements,omitempty"` // as in anomaly.Violation
	// Updates has the other operations that may have changed the keys or elements, such as deletes.
	Updates []history.Operation `json:"updates,omitempty"`
}

// A LifeRow is one step, which several nodes may have taken.
type LifeRow struct {
	Time    time.Duration `json:"time_ns"`
	Nodes   []string      `json:"nodes"`
	Verb    string        `json:"verb"`
	Subject string        `json:"subject,omitempty"` // such as "k7=86"
	Detail  string        `json:"detail,omitempty"`
	Bytes   string        `json:"bytes,omitempty"`
	Frames  []string      `json:"frames,omitempty"` // innermost first
	// Notable marks the loss of a node's last copy, and an older value that follows a newer one.
	Notable bool `json:"notable,omitempty"`
}
