// Package serving follows how each node replies to reads and to updates. The harness uses it to decide
// how long to wait for a node to recover, and the checker to decide whether it did.
//
// A node need only serve what its present role serves. Roles are not declared, so a way of not serving
// counts as a role if some node showed it before the faults. A node may also refuse updates, as a
// demoted primary does, unless all nodes like it accepted them before the faults.
package serving

import (
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/corrupt"
	"github.com/rashomon-io/rashomon/internal/record/kvop"
)

// A Class is a group of operations that a node may serve without the others.
type Class int

// The classes. An operation that both reads and updates is an update.
const (
	Reads Class = iota
	Updates
)

// ModelRead is the kind of the operations that a user's Porcupine model declares to be read-only. It has no
// history.Meaning, because the checks for built-in reads do not apply to it.
const ModelRead history.Kind = "read-op"

// Classes lists all classes.
var Classes = [...]Class{Reads, Updates}

func (c Class) String() string { return [...]string{"reads", "updates"}[c] }

func (c Class) other() Class { return Reads + Updates - c }

// ClassOf returns the class of an operation, or false if its outcome says nothing about its node: a lock
// may be held, and a system may lack compare-and-set.
func ClassOf(o *history.Operation, kinds history.Kinds) (Class, bool) {
	meaning := kinds.OfOperation(o)
	switch {
	case kvop.IsLocal(o.Kind), kvop.IsUnsupported(o), o.Kind == history.Acquire, meaning.Compares && IsRefused(o):
		return 0, false
	case meaning.Updates, meaning.Reads && meaning.Grants:
		return Updates, true
	}
	return Reads, meaning.Reads
}

// Conflict begins the error of an update that a node has refused, but that may still have taken effect.
const Conflict = "conflict with an unknown effect: "

// IsRefused reports whether an operation failed, or ended with a [Conflict].
func IsRefused(o *history.Operation) bool {
	return o.Outcome == history.Fail || o.Outcome == history.Info && strings.HasPrefix(o.Error, Conflict)
}

// A Reply is how a node dealt with a request. It does not depend on the text of the node's error.
type Reply int

// The replies.
const (
	Answered Reply = iota
	Refused        // promptly, and on purpose
	Failed         // promptly, with an unknown outcome
	TimedOut
)

// ReplyTo returns the reply to an operation, given the clients' timeout.
func ReplyTo(o *history.Operation, timeout time.Duration) Reply {
	switch {
	case o.Answered() || corrupt.Marked(o):
		return Answered
	case o.Complete-o.Invoke >= timeout/2:
		return TimedOut
	case IsRefused(o):
		return Refused
	}
	return Failed
}

// A Tracker follows the replies of all nodes. The zero value is ready for use.
type Tracker struct {
	nodes map[string]*[len(Classes)]record
	roles [len(Classes)][TimedOut + 1]bool // the replies that some role gives
	// peers are the nodes that have no primary among them.
	peers map[string]bool
}

// A record describes one node's replies to one class. Its times are those of invocations.
type record struct {
	served            bool
	answers, refusals int
	asked, answered   time.Duration
	reply             Reply         // to the last request
	otherAnswered     time.Duration // the other class's answered at that reply
}

// Observe adds a completed operation.
func (t *Tracker) Observe(o *history.Operation, class Class, reply Reply) {
	if t.nodes == nil {
		t.nodes = map[string]*[len(Classes)]record{}
	}
	records := t.nodes[o.Node]
	if records == nil {
		records = new([len(Classes)]record)
		t.nodes[o.Node] = records
	}
	r := &records[class]
	if reply == Answered {
		r.served = true
		r.answers++
		r.answered = max(r.answered, o.Invoke)
	}
	if reply == Refused {
		r.refusals++
	}
	if o.Invoke >= r.asked {
		r.asked = o.Invoke
		r.reply = reply
		r.otherAnswered = records[class.other()].answered
	}
}

// EndWarmUp learns the system's roles from the operations so far. Declared has the nodes' declared roles, if any.
func (t *Tracker) EndWarmUp(declared map[string]string) {
	t.findPeers(declared)
	for _, records := range t.nodes {
		for _, class := range Classes {
			if !records[class].served && records[class.other()].served {
				t.roles[class][records[class].reply] = true
			}
		}
	}
	t.roles[Reads][TimedOut] = false // no role lets reads hang
}

// findPeers finds the nodes that cannot be demoted: at least two have accepted updates side by side, and they are all
// serving nodes, or all of one declared role. A node that refuses the keys of other nodes' shards is no peer.
func (t *Tracker) findPeers(declared map[string]string) {
	const answersPerRefusal, fewestAnswers = 10, 3
	allAccept := func(selected func(node string) bool) bool {
		count := 0
		for node, records := range t.nodes {
			if !selected(node) {
				continue
			}
			if r := records[Updates]; r.answers < max(fewestAnswers, answersPerRefusal*r.refusals) {
				return false
			}
			count++
		}
		return count > 1
	}
	t.peers = map[string]bool{}
	for node := range t.nodes {
		t.peers[node] = allAccept(func(string) bool { return true }) || allAccept(func(other string) bool { return declared[other] == declared[node] })
	}
}

// A Lapse is a class that a node has not served, although it has served the other one.
type Lapse struct {
	Class Class
	// Asked reports whether a request has completed, and Reply is the reply to the last one.
	Asked bool
	Reply Reply
	// ServedBefore reports whether the node has ever served the class.
	ServedBefore bool
	// NeverDemoted reports whether the class is updates, and the node is not one that may have been a primary.
	NeverDemoted bool
}

// Lapse returns the node's lapse since the given time, unless it has none or a role explains it.
func (t *Tracker) Lapse(node string, since time.Duration) (Lapse, bool) {
	records := t.nodes[node]
	if records == nil {
		return Lapse{}, false
	}
	for _, class := range Classes {
		r := records[class]
		if r.answered > since || records[class.other()].answered <= since {
			continue
		}
		asked := r.asked > since
		if !r.served && (!asked || r.reply != TimedOut) {
			continue
		}
		// A request that failed while the node was still starting says nothing about its role.
		deliberate := asked && r.otherAnswered > since
		neverDemoted := class == Updates && t.peers[node]
		if deliberate && !neverDemoted && (t.roles[class][r.reply] || class == Updates && r.reply == Refused) {
			continue
		}
		return Lapse{Class: class, Asked: asked, Reply: r.reply, ServedBefore: r.served, NeverDemoted: neverDemoted}, true
	}
	return Lapse{}, false
}
