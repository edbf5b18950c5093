package history

import (
	"encoding/json"
	"time"
)

// A Request holds the settings of a deterministic run as they were before the harness chose or
// extended any. With the rest of the Manifest, it repeats the run from its seed. Zero values mean
// that the choice was left to the harness.
type Request struct {
	// Build identifies the versions of Go and Rashomon, which determine what a seed means.
	Build string `json:"build"`
	// Order is what the run's worker process was asked for, if it had one. A replay asks for the same.
	Order json.RawMessage `json:"order,omitempty"`
	// NoNemesis distinguishes a trial without a nemesis from one whose schedule is empty.
	NoNemesis bool `json:"no_nemesis,omitempty"`
	// Events is a digest of the run's events, set when it ends. It shows whether they were edited.
	Events string `json:"events,omitempty"`

	Interval time.Duration `json:"interval_ns,omitempty"`
	Waits    []Wait        `json:"waits,omitempty"`
	Rate     float64       `json:"rate,omitempty"`
	Quiet    time.Duration `json:"quiet_ns,omitempty"`
	Faults   time.Duration `json:"faults_ns,omitempty"`
	Timeout  time.Duration `json:"timeout_ns,omitempty"`
	FailFast bool          `json:"fail_fast,omitempty"`
}
