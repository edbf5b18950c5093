package harness

import (
	"errors"
	"regexp"
	"slices"
	"sync"
	"syscall"
	"time"
)

const (
	// repeatedAfter is how long an error must recur before it is printed. Most clusters fail their first few checks.
	repeatedAfter = 500 * time.Millisecond
	// maxWaitReports limits the lines that a startWait prints.
	maxWaitReports = 5
)

// varyingWord matches a word with a digit, such as a port, a node or a time. Its group is an HTTP status.
var varyingWord = regexp.MustCompile(`(status \d+)|\w*\d[\w.]*`)

// messageKind returns what stays the same when a message is repeated.
func messageKind(message string) string { return varyingWord.ReplaceAllString(message, "$1") }

// A startWait prints the errors that keep a cluster from becoming ready, each kind once. Its methods may be
// called concurrently.
type startWait struct {
	logf func(format string, arguments ...any)

	mu      sync.Mutex
	kind    string    // of the latest error
	since   time.Time // when that kind began
	printed []string  // kinds
}

// failed records an attempt's error, and prints it if it keeps recurring.
func (w *startWait) failed(err error) {
	patience := repeatedAfter
	if errors.Is(err, syscall.ECONNREFUSED) { // The node is probably still starting.
		patience = progressEvery
	}
	w.report(err, patience)
}

// report prints err if its kind is new and has recurred for the given time.
func (w *startWait) report(err error, patience time.Duration) {
	kind := messageKind(err.Error())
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
	w.logf("waiting for the cluster: %v", err)
}
