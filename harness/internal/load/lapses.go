package load

import (
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/serving"
)

// requestPatience is how long the workload may take to send a node both a read and an update.
const requestPatience = 2 * time.Second

// replies is a serving.Tracker that all workers share.
type replies struct {
	mu      sync.Mutex
	tracker serving.Tracker
}

func (r *replies) observe(o *history.Operation, kinds history.Kinds, timeout time.Duration) {
	class, ok := serving.ClassOf(o, kinds)
	if !ok {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.tracker.Observe(o, class, serving.ReplyTo(o, timeout))
}

func (r *replies) endWarmUp(roles map[cluster.Node]string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.tracker.EndWarmUp(roles)
}

// FullRecovery is like Recovery, but each node must serve both reads and updates, as far as its role does.
func (l *Load) FullRecovery(since time.Duration) Recovery {
	now := l.Recovery(since)
	if l.LeaderOnly || len(now.Lacks) > 0 {
		return now
	}
	mayBeAsked := l.Recorder.Now()-since < requestPatience+l.Calibration.Timeout()
	for _, node := range l.Members.Nodes() {
		lapse, found := l.replies.lapse(node, since)
		if !found || l.Members.State(node) != cluster.Running {
			continue
		}
		now.Waits = now.Waits || lapse.Asked || mayBeAsked
		if lapse.Asked {
			now.Unserved = append(now.Unserved, node)
		}
	}
	return now
}

func (r *replies) lapse(node cluster.Node, since time.Duration) (serving.Lapse, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.tracker.Lapse(node, since)
}
