package clientload

import (
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
)

const (
	// focusedInterval is the least time between two observations under a Focus, whose pulses already reach every node.
	focusedInterval = time.Second
	// maxWaitIntervals limits how much further apart they are while the load is throttled.
	maxWaitIntervals = 10
)

// failingKeys is a service.Keys that all workers share.
type failingKeys struct {
	mu      sync.Mutex
	tracker *service.Keys
}

func (k *failingKeys) observe(o *history.Operation, request opclass.Request, interval time.Duration) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.tracker.Observe(o, request, interval)
}

// ObservationInterval returns the time between two observations of a node's reads, or of its updates.
func (l *Load) ObservationInterval() time.Duration {
	interval := service.Interval(l.Calibration.Rate(), l.slots)
	if l.Focus != nil {
		return max(interval, focusedInterval)
	}
	if since := time.Duration(l.throttled.Load()); since > 0 { // A long wait must not fill the history.
		return min(service.Pause(interval, l.Recorder.Now()-since), maxWaitIntervals*interval).Truncate(interval)
	}
	return interval
}

// FailingKey calls [service.Keys.Due].
func (l *Load) FailingKey(node cluster.Node, class opclass.Class, usable func(key string) bool) (string, bool) {
	l.keys.mu.Lock()
	defer l.keys.mu.Unlock()
	return l.keys.tracker.Due(node, class, l.Recorder.Now(), l.ObservationInterval(), usable)
}

// KeysFail reports whether the reads or the updates of some key keep failing at every node that serves others.
func (l *Load) KeysFail() bool {
	l.keys.mu.Lock()
	defer l.keys.mu.Unlock()
	return l.keys.tracker.Failing(l.Recorder.Now(), l.ObservationInterval())
}

// KeysInDoubt reports whether a key that was failing at the given time still has to be tried. That takes only a few observations.
func (l *Load) KeysInDoubt(healed, since time.Duration) bool {
	const observations = 10
	l.keys.mu.Lock()
	defer l.keys.mu.Unlock()
	now, interval := l.Recorder.Now(), l.ObservationInterval()
	return now-since < observations*interval && l.keys.tracker.InDoubt(healed, since, now, interval)
}
