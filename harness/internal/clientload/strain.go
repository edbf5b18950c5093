package clientload

import (
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
)

// strainedRate is the highest rate while a node may be overloaded.
const strainedRate = 10

// strain knows which nodes have let their last read or update time out, without a fault of their own. The clients may have
// overloaded those. Before that counts as an outage, they lighten the load and ask again with more patience.
type strain struct {
	mu    sync.Mutex
	until map[strainKey]time.Duration // unless the node answers earlier
}

type strainKey struct {
	node  cluster.Node
	class opclass.Class
}

// patience returns the timeout of a request to a strained node, or 0 if the trial does not treat those differently.
func (l *Load) patience() time.Duration {
	if l.Patience == nil {
		return 0
	}
	return l.Patience(l.Calibration.Timeout())
}

func (l *Load) noteStrain(o *history.Operation, request opclass.Request) {
	patience := l.patience()
	if patience == 0 {
		return
	}
	strained := request.Reply == opclass.TimedOut && l.Situation.sparesNode(request.Node, o.Invoke)
	key := strainKey{request.Node, request.Class}
	l.strain.mu.Lock()
	defer l.strain.mu.Unlock()
	if !strained {
		delete(l.strain.until, key)
		return
	}
	if l.strain.until == nil {
		l.strain.until = map[strainKey]time.Duration{}
	}
	l.strain.until[key] = o.Complete + max(2*patience, forgetStrain)
}

// forgetStrain is how long a node stays strained if it is not asked again. It outlasts the pauses of a light load.
const forgetStrain = 10 * time.Second

// isStrained reports whether the given node is, or any if that is "".
func (l *Load) isStrained(node cluster.Node) bool {
	if l.Patience == nil {
		return false
	}
	now := l.Recorder.Latest()
	l.strain.mu.Lock()
	defer l.strain.mu.Unlock()
	for key, until := range l.strain.until {
		if until > now && (node == "" || node == key.node) {
			return true
		}
	}
	return false
}

// OfferedRate is the rate at which the workers send now.
func (l *Load) OfferedRate() float64 {
	rate := l.Calibration.OfferedRate()
	if rate > 0 && l.isStrained("") {
		return min(rate, strainedRate)
	}
	return rate
}

// sparesNode reports whether the faults since a time have left a node's process, its disk and its links to clients alone.
func (s *Situation) sparesNode(node cluster.Node, since time.Duration) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.disabledUntil[node] < since && !slices.ContainsFunc(s.faults, func(fault history.Event) bool { return incident.Disables(fault, node) })
}

// noteDisabled remembers which nodes a fault has disabled until now, when it is healed. The caller holds s.mu.
func (s *Situation) noteDisabled(heal history.Event, now time.Duration) {
	if s.disabledUntil == nil {
		s.disabledUntil = map[cluster.Node]time.Duration{}
	}
	for _, node := range (incident.Incident{Event: heal}).Victims() {
		if incident.Disables(heal, node) {
			s.disabledUntil[node] = now
		}
	}
}
