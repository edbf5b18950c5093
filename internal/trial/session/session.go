// Package session has an open client of a trial, and the rule by which the error of a call decides its outcome.
package session

import (
	"context"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
)

// A Session is an open client that is bound to the workload.
type Session struct {
	Invoke func(context.Context, history.Operation) (history.Value, error)
	Close  func()
}

// RetryPause is how long a client waits after a refusal and before it repeats an operation, so that
// a dead node does not fill the disk with failures.
const RetryPause = 10 * time.Millisecond
