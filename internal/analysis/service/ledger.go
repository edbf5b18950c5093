package service

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
)

// A Group is a set of requests that a node may serve without the others. Its value is a noun.
type Group string

// The groups. The class of a request decides which of Reads, Updates and Others it is in.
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
	Reply opclass.Reply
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

// NewLedger returns an empty ledger. If only the leader serves, no particular node has to.
func NewLedger(leaderOnly bool) *Ledger {
	return &Ledger{leaderOnly: leaderOnly, entries: map[Scope]*entry{}, roles: roles{peers: map[string]bool{}}}
}

// LedgerOf returns the ledger of the operations that a run had completed by the given time.
func LedgerOf(run *history.Run, until time.Duration) *Ledger {
	l := NewLedger(run.Manifest.LeaderOnly)
	warmUpEnd := run.PhaseBegins(history.Faults)
	ordered := run.History.Unpacked() // A packed history is in the order of its keys.
	for o := range ordered.Each() {
		if o.Invoke >= warmUpEnd {
			l.EndWarmUp(run.Manifest.Roles)
			warmUpEnd = history.Never
		}
		if o.Complete <= until {
			l.Observe(o, run.Manifest.Kinds, run.Manifest.Timeout)
		}
	}
	return l
}

// Observe adds a completed operation of a client that had the given timeout, or a run of a driver.
func (l *Ledger) Observe(o *history.Operation, kinds history.Kinds, timeout time.Duration) {
	request, sent := opclass.RequestOf(o, kinds, timeout)
	if !sent {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if run, driven := driverrun.Of(*o); driven {
		l.observeRun(run)
		return
	}
	group := groupOf(request.Class)
	for _, node := range slices.Compact([]string{"", request.Node}) {
		l.add(Scope{node, Any, ""}).note(o, request.Reply, request.Reply == opclass.Answered, &noRequests)
		l.observeKind(Scope{node, group, o.Kind}, o, request)
		l.observeGroup(Scope{node, group, ""}, o, request)
	}
}

func (l *Ledger) observeKind(s Scope, o *history.Operation, request opclass.Request) {
	kind := l.add(s)
	around := l.around(s)
	kind.aroundAsked = around.answers
	refusedByDesign := request.Reply == opclass.Refused && opclass.MayRefuse(s.Kind)
	// A request may wait for the lock until it times out.
	notGranted := s.Kind == history.Acquire && !request.Acknowledged()
	if request.Outcome == opclass.Declined || refusedByDesign || notGranted {
		kind.declined = max(kind.declined, o.Invoke)
		return
	}
	kind.note(o, request.Reply, request.Acknowledged(), around)
}

func (l *Ledger) observeGroup(s Scope, o *history.Operation, request opclass.Request) {
	group := l.add(s)
	around := l.around(s)
	if showsSteadiness(o, request) {
		group.steadiness.note(o.Invoke, request)
	}
	switch request.Outcome {
	case opclass.Idle:
		group.idle = max(group.idle, o.Invoke)
	case opclass.Declined:
		if !request.Conditional { // A replica that cannot write may still find that a comparison fails.
			group.decline(o)
		}
	case opclass.Blocked: // The harness waits for a grant, but its absence proves nothing.
		group.decline(o)
		group.note(o, request.Reply, false, around)
	default:
		mayLackKind := s.Node != "" && request.Conditional && opclass.IsRefused(o)
		if !mayLackKind {
			group.note(o, request.Reply, request.Outcome == opclass.Served, around)
		}
	}
}

// observeRun adds a run. It counts for its node's drivers only if the load is known to work at every node.
func (l *Ledger) observeRun(run driverrun.Run) {
	l.driven = true
	if !run.ShowsService() {
		return
	}
	for _, node := range slices.Compact([]string{"", run.Server()}) {
		l.add(Scope{node, Any, ""}).note(&run.Operation, opclass.Failed, run.Succeeded(), &noRequests)
		if node == "" || run.Everywhere {
			l.roles.peers[node] = true
			l.observeDriver(Scope{node, Runs, history.Kind(run.Key)}, &run)
		}
	}
}

// observeDriver adds a run to the scope of its driver.
func (l *Ledger) observeDriver(s Scope, run *driverrun.Run) {
	if !l.isMeantToFinish(s, *run) {
		return
	}
	e := l.add(s)
	if workedBefore(*run) {
		e.answers++
	}
	if run.Quick && !run.Checks {
		e.steadiness.note(run.Invoke, requestOfRun(*run))
	}
	run.Error = run.Problem()
	e.note(&run.Operation, opclass.Failed, run.Succeeded(), &noRequests)
}

// isMeantToFinish reports whether a driver's runs can fail at all. One that has never finished may be meant to run forever.
func (l *Ledger) isMeantToFinish(s Scope, run driverrun.Run) bool {
	if l.entries[s] != nil { // An earlier run has shown it.
		return true
	}
	if run.Purpose == driverrun.Recovery { // The harness waits for it.
		return true
	}
	return run.Succeeded() || workedBefore(run)
}

// workedBefore reports whether the load has succeeded before the history began, and perhaps at every node.
func workedBefore(run driverrun.Run) bool { return run.Quick || run.Everywhere }

// requestOfRun classifies a run, which fails as a whole and in one way.
func requestOfRun(run driverrun.Run) opclass.Request {
	if run.Succeeded() {
		return opclass.Request{Node: run.Server(), Class: opclass.Updates, Outcome: opclass.Served}
	}
	return opclass.Request{Node: run.Server(), Class: opclass.Updates, Reply: opclass.Failed}
}

func groupOf(class opclass.Class) Group {
	switch class {
	case opclass.Reads:
		return Reads
	case opclass.Updates:
		return Updates
	}
	return Others
}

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

func (l *Ledger) find(s Scope) *entry { return cmp.Or(l.entries[s], &noRequests) }

// around returns the requests that show whether the node was working while those of the scope failed. For a kind of
// read or update, they are the rest of its group, because a replica may serve only one group.
func (l *Ledger) around(s Scope) *entry {
	switch {
	case s.Group == Others:
		s.Group = Any
	case s.Kind != "":
	case s.Group == Reads:
		s.Group = Any
	default: // Not any request: a node that only releases locks may just have lost every race for one.
		s.Group = Reads
	}
	return l.find(Scope{s.Node, s.Group, ""})
}

// Status describes the requests of a scope that were invoked at the given time or later.
func (l *Ledger) Status(s Scope, since time.Duration) Status {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.find(s).status(since)
}

// Served reports whether such a request was served.
func (l *Ledger) Served(s Scope, since time.Duration) bool { return l.Status(s, since).State == Served }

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
