package starting

import (
	"errors"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/rashomon-io/rashomon/harness/internal/limits"
	"github.com/rashomon-io/rashomon/internal/trial/logwatch"
)

const (
	// repeatedAfter is how long an error must recur before it is printed. Most clusters fail their first few checks.
	repeatedAfter = 500 * time.Millisecond
	// maxWaitReports limits the lines that a startWait prints.
	maxWaitReports = 5
)

// A Wait prints the errors that keep a cluster from becoming ready, each kind once. Its methods may be
// called concurrently.
type Wait struct {
	Logf func(format string, arguments ...any)

	mu      sync.Mutex
	kind    string    // of the latest error
	since   time.Time // when that kind began
	printed []string  // kinds
}

// Failed records an attempt's error, and prints it if it keeps recurring.
func (w *Wait) Failed(err error) {
	patience := repeatedAfter
	if errors.Is(err, syscall.ECONNREFUSED) { // The node is probably still starting.
		patience = limits.Silence
	}
	w.report(err, patience)
}

// report prints err if its kind is new and has recurred for the given time.
func (w *Wait) report(err error, patience time.Duration) {
	kind := logwatch.MessageKind(err.Error())
	w.mu.Lock()
	defer w.mu.Unlock()
	if kind != w.kind {
		w.kind = kind
		w.since = time.Now()
	}
	if time.Since(w.since) < patience || len(w.printed) == maxWaitReports || slices.Contains(w.printed, kind) {
		return
	}
	w.printed = append(w.printed, kind)
	w.Logf("waiting for the cluster: %v", err)
}
