package service

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/record/corrupt"
	"github.com/rashomon-io/rashomon/internal/record/driverrun"
	"github.com/rashomon-io/rashomon/internal/record/kvop"
	"github.com/rashomon-io/rashomon/internal/record/serving"
)

// A Group is a set of requests that a node may serve without the others. Its value is a noun.
type Group string

// The groups. An operation that both reads and updates is an update.
const (
	Any     Group = "operation"
	Reads   Group = "read"
	Updates Group = "update"
	Others  Group = "request" // that are not known to read or to update
	Runs    Group = "run"     // of drivers
)

// A Scope selects requests. An empty Node means all nodes, and an empty Kind the whole group. The kind of a run is its
// driver's name.
type Scope struct {
	Node  string
	Group Group
	Kind  history.Kind
}

// A State is what the requests of a scope have shown.
type State int

// The states.
const (
	NotObserved State = iota
	NotServed
	Served
)

// A Status describes the requests of a scope that were invoked after some time.
type Status struct {
	State State
	// Issued and ServedBefore report whether any request was made, or served, at any time.
	Issued, ServedBefore bool
	// Declined reports whether a request got a proper refusal, as for a lock that is held.
	Declined bool
	// LastServed is when the last request that was served had been invoked, or zero. It may be before the given time.
	LastServed time.Duration
	// Failures counts the requests that have failed since then. Last is the latest of them.
	Failures int
	Last     Failure
	// Refusal is the latest failure that was prompt and on purpose.
	Refusal Failure
	// Server is the node that gave the last answer, to which a client may have been redirected.
	Server string
}

// A Failure is a request that was not served.
type Failure struct {
	Span
	Reply serving.Reply
	Error string
}

// A Ledger says, for each node and each kind of request, whether it was served, not served or not observed. The harness
// keeps one for its clients and one for its drivers, and the checker builds the same from a history. Its methods may be
// called concurrently.
type Ledger struct {
	leaderOnly bool

	mu      sync.Mutex
	entries map[Scope]*entry
	nodes   []string // that have been asked
	kinds   []Scope  // without a node, in the order of their first requests
	roles   roles
	driven  bool // whether the requests are runs, which need not go to every node
}

// An entry describes the requests of one scope. Its times are those of invocations, and zero means never.
type entry struct {
	requests, answers, refusals int
	served, declined            time.Duration
	server                      string
	failures                    []time.Duration // after served, sorted
	last, refusal               Failure

	// These compare the failures with the requests around them: the other group of the node, or the kind's own group.
	aroundServed              time.Duration // at the last failure
	aroundFailed, aroundAsked int           // their answers by the last failure, and by the last request
	isolated                  int           // failures since served that were separated by such service
}

// NewLedger returns an empty ledger. If only the leader serves, no particular node has to.
func NewLedger(leaderOnly bool) *Ledger {
	return &Ledger{leaderOnly: leaderOnly, entries: map[Scope]*entry{}, roles: roles{peers: map[string]bool{}}}
}

// LedgerOf returns the ledger of the operations that a run had completed by the given time.
func LedgerOf(run *history.Run, until time.Duration) *Ledger {
	l, warmUp := NewLedger(run.Manifest.LeaderOnly), run.PhaseBegins(history.Faults)
	ordered := run.History.Unpacked() // A packed history is in the order of its keys.
	for o := range ordered.Each() {
		if o.Invoke >= warmUp {
			l.EndWarmUp(run.Manifest.Roles)
			warmUp = history.Never
		}
		if o.Complete <= until {
			l.Observe(o, run.Manifest.Kinds, run.Manifest.Timeout)
		}
	}
	return l
}

// Observe adds a completed operation of a client that had the given timeout, or a run of a driver.
func (l *Ledger) Observe(o *history.Operation, kinds history.Kinds, timeout time.Duration) {
	if kvop.IsLocal(o.Kind) || kvop.IsUnsupported(o) {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if run, driven := driverrun.Of(*o); driven {
		l.observeRun(run)
		return
	}
	meaning, reply := kinds.OfOperation(o), serving.ReplyTo(o, timeout)
	group, answered := groupOf(meaning), reply == serving.Answered
	acknowledged := o.Outcome == history.OK || corrupt.Marked(o)
	for _, node := range slices.Compact([]string{"", o.Node}) {
		l.add(Scope{node, Any, ""}).note(o, reply, answered, &noRequests)
		whole, kind := l.add(Scope{node, group, ""}), l.add(Scope{node, group, o.Kind})
		around := l.around(Scope{node, group, o.Kind})
		kind.aroundAsked = around.answers
		declined := answered && !acknowledged || reply == serving.Refused && mayRefuse(o.Kind)
		if declined || o.Kind == history.Acquire && !acknowledged {
			kind.declined = max(kind.declined, o.Invoke)
		} else {
			kind.note(o, reply, acknowledged, around)
		}
		if answered && !acknowledged && !meaning.Compares {
			whole.declined = max(whole.declined, o.Invoke)
			whole.answers++
		}
		// A replica that cannot write may still find that a precondition does not hold, and a system may lack compare-and-set.
		showsNothing := answered && !acknowledged && o.Kind != history.Acquire || node != "" && meaning.Compares && serving.IsRefused(o)
		if !showsNothing {
			whole.note(o, reply, acknowledged, l.around(Scope{node, group, ""}))
		}
	}
}

// observeRun adds a run. A quick load has worked before the history began, and perhaps at every node.
func (l *Ledger) observeRun(run driverrun.Run) {
	l.driven = true
	if !run.ShowsService() {
		return
	}
	for _, node := range slices.Compact([]string{"", run.Server()}) {
		l.add(Scope{node, Any, ""}).note(&run.Operation, serving.Failed, run.Succeeded(), &noRequests)
		if node != "" && !run.Everywhere {
			continue
		}
		l.roles.peers[node] = true
		// A driver that has never finished may not be meant to, unless the harness waits for it.
		scope := Scope{node, Runs, history.Kind(run.Key)}
		worked := run.Quick || run.Everywhere
		if l.entries[scope] == nil && !run.Succeeded() && !worked && run.Purpose != driverrun.Recovery {
			continue
		}
		e := l.add(scope)
		if worked {
			e.answers++
		}
		run.Error = run.Problem()
		e.note(&run.Operation, serving.Failed, run.Succeeded(), &noRequests)
	}
}

func groupOf(m history.Meaning) Group {
	switch {
	case m.Updates:
		return Updates
	case m.Reads:
		return Reads
	}
	return Others
}

// mayRefuse reports whether a definite error may be the proper answer to a kind for good, as when a shop has sold out.
// Only the built-in reads and updates are known not to be like that.
func mayRefuse(kind history.Kind) bool { return groupOf(kvop.Kinds.Of(kind)) == Others }

// add counts a request, and returns the entry of its scope.
func (l *Ledger) add(s Scope) *entry {
	e := l.entries[s]
	if e == nil {
		e = &entry{}
		l.entries[s] = e
		if s.Node == "" && s.Kind != "" {
			l.kinds = append(l.kinds, s)
		} else if s.Node != "" && s.Group == Any {
			l.nodes = append(l.nodes, s.Node)
		}
	}
	e.requests++
	return e
}

// noRequests is the entry of a scope without any. It is never changed.
var noRequests entry

func (l *Ledger) find(s Scope) *entry { return cmp.Or(l.entries[s], &noRequests) }

// around returns the requests that show whether the node was working while those of the scope failed.
func (l *Ledger) around(s Scope) *entry {
	switch {
	case s.Group == Others:
		s.Group = Any
	case s.Kind != "":
	case s.Group == Reads:
		s.Group = Updates
	default:
		s.Group = Reads
	}
	return l.find(Scope{s.Node, s.Group, ""})
}

func (e *entry) note(o *history.Operation, reply serving.Reply, served bool, around *entry) {
	at, _ := slices.BinarySearch(e.failures, o.Invoke+1)
	if served {
		e.answers++
		e.served, e.server = max(e.served, o.Invoke), o.Server()
		e.failures, e.isolated = e.failures[at:], 0
		return
	}
	failure := Failure{Span{o.Invoke, o.Complete}, reply, cmp.Or(o.Error, e.last.Error)}
	if reply == serving.Refused {
		e.refusals++
		e.refusal = failure
	}
	if o.Invoke < e.served {
		return
	}
	if at == len(e.failures) {
		if at > 0 && around.served > e.last.From {
			e.isolated++
		}
		e.last, e.aroundServed, e.aroundFailed = failure, around.answered(), around.answers
	}
	e.failures = slices.Insert(e.failures, at, o.Invoke)
}

// answered returns when a request was last served or properly refused.
func (e *entry) answered() time.Duration { return max(e.served, e.declined) }

// Status describes the requests of a scope that were invoked at the given time or later.
func (l *Ledger) Status(s Scope, since time.Duration) Status {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.find(s).status(since)
}

// Served reports whether such a request was served.
func (l *Ledger) Served(s Scope, since time.Duration) bool { return l.Status(s, since).State == Served }

func (e *entry) status(since time.Duration) Status {
	since = max(since, 1)
	earlier, _ := slices.BinarySearch(e.failures, since)
	s := Status{
		Issued: e.served > 0 || len(e.failures) > 0, ServedBefore: e.answers > 0, Declined: e.declined >= since,
		LastServed: e.served, Failures: len(e.failures) - earlier, Last: e.last, Refusal: e.refusal, Server: e.server,
	}
	if e.served >= since {
		s.State = Served
	} else if s.Failures > 0 {
		s.State = NotServed
	}
	return s
}

// Kinds returns the scope of each kind of request, at all nodes.
func (l *Ledger) Kinds() []Scope {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.Clone(l.kinds)
}

// Progress returns when the last request was invoked that shows the system at work, and whether the load has updates.
// If it has, only those count. A run of a driver counts as one.
func (l *Ledger) Progress() (served time.Duration, hasUpdates bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if updates := l.find(Scope{Group: Updates}); updates.requests > 0 {
		return updates.served, true
	}
	return l.find(Scope{Group: Any}).served, l.driven
}
