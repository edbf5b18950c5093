package logs

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

const (
	// maxRotations limits the files of one start. Further processes share the last one.
	maxRotations = 9999
	// rotationPoll is the time between two looks at a file that has no lease.
	rotationPoll = 5 * time.Millisecond
)

// A Rotator gives each process of a node its own [AntithesisFile], because most SDKs truncate the file when they
// start, and do not append. It renames the file as soon as a process opens it. A pipe would not do: the Go SDK writes
// nothing if it cannot truncate.
//
// On Linux, a lease delays the open until the file has been renamed. Elsewhere, the Rotator polls.
type Rotator struct {
	File AntithesisFile
	stop func()
}

// Start starts rotating, and returns the entry of the node's environment that selects the file.
func (r *Rotator) Start() (variable string) {
	path := string(r.File)
	held := takeLease(path)
	r.stop = concurrently.Start(context.Background(), func(ctx context.Context) {
		defer func() { held.release() }()
		for n := 1; n <= maxRotations && awaitUse(ctx, path, held); n++ {
			used := fmt.Sprintf("%s-%04d.jsonl", strings.TrimSuffix(path, ".jsonl"), n)
			next := held.replace(path, used)
			if next == nil {
				if os.Rename(path, used) != nil {
					return // the processes share the file
				}
				next = takeLease(path)
			}
			held.release()
			held = next
		}
	})
	return r.File.Variable()
}

// awaitUse reports whether a process has opened or written the file before ctx ended.
func awaitUse(ctx context.Context, path string, held *lease) bool {
	if held != nil {
		return held.awaitBreak(ctx)
	}
	for concurrently.Sleep(ctx, rotationPoll) {
		if info, err := os.Stat(path); err == nil && info.Size() > 0 {
			return true
		}
	}
	return false
}

// Close stops rotating, and removes the file if it is empty. It does nothing unless r has been started.
func (r *Rotator) Close() {
	if r == nil || r.stop == nil {
		return
	}
	r.stop()
	if info, err := os.Stat(string(r.File)); err == nil && info.Size() == 0 {
		_ = os.Remove(string(r.File)) // an empty file does no harm
	}
}
