// Package history holds what the clients of one run told about one system,
// and what was done to that system meanwhile.
//
// It needs nothing of the project but the words of package cluster: checkers,
// statistics and reports are pure functions of what this package reads, so a run can be judged again on another
// machine, years later, from its directory alone (see Run).
//
// # Time
//
// Every time is a duration on the harness's one monotonic clock, counted from
// the beginning of the run. An operation's interval is closed and errs on the
// wide side: Invoke is stamped before the client is called, Complete after it
// has returned.
//
// # The form of history.jsonl
//
// JSON, one value a line. The first line is the header, which names the version
// of the form; each other line is an event, and the last one is the end. An
// operation is two events: its invocation, and its completion, which is ok,
// fail or info.
//
//	{"rashomon":"history","version":2}
//	{"time":1200345,"process":3,"type":"invoke","op":"write","key":"x","value":[41],"node":"n1"}
//	{"time":1310871,"process":4,"type":"invoke","op":"read","key":"x","node":"n2"}
//	{"time":1900112,"process":3,"type":"ok","op":"write","key":"x"}
//	{"time":2301460,"process":4,"type":"info","op":"read","key":"x","error":"i/o timeout"}
//	{"time":2500000,"type":"end"}
//
// Every event has time (nanoseconds since the run began, never less than on the
// line before), process (an integer), type and op (a Kind). A field left out is
// an empty one, and none stands twice: key, value (any JSON: the input of an invocation, the output of
// a completion), node (invocations only), and served_by and error (completions only). A completion repeats the op and key of the invocation
// that it belongs to: the open one of its process. A process has at most one
// open operation, and none after an info. Lines are at most 64 MiB long; blank
// ones are skipped.
//
// Without the end line the file has been cut off, perhaps in the middle of a
// line. Its events are still in causal order (see Recorder); an operation
// without a completion is info.
//
// In version 1, values were arrays of 64-bit integers alone; it is read as well.
// Every file is written in version 2, also if it holds no other values, as the
// header comes before them. A build that knows only version 1 refuses it, and
// names both versions.
//
// The file nemesis.jsonl has no header; each line is an Event.
package history

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
)

// A Kind says what an operation does.
type Kind string

// The kinds known to the workloads of this module. A history may hold others;
// a checker that does not know one says so and does not guess.
const (
	Read          Kind = "read"     // Input none; Output the value read, or none: not found
	Write         Kind = "write"    // Input one value
	CompareAndSet Kind = "cas"      // Input [expected, new]; a failed one outputs the value it saw, where the system tells
	Add           Kind = "add"      // Input one element
	ReadAll       Kind = "read-all" // Output every element of a set, or every balance of a bank

	Increment Kind = "increment" // of a counter: Input what to add; its Read outputs the sum
	Enqueue   Kind = "enqueue"   // Input one element
	Dequeue   Kind = "dequeue"   // Output the element, or none: empty
	Acquire   Kind = "acquire"   // Output the fencing token, where the lock has them; a fail means that it is held
	Release   Kind = "release"   // a fail means that it was not held any more
	Use       Kind = "use"       // of what a lock protects: Input the fencing token, if any; a fail outputs the newer token for which it was refused
	Transfer  Kind = "transfer"  // of a bank: Input [from, to, amount]; a fail means that the balance does not suffice
	Generate  Kind = "generate"  // Output an id that nobody else gets
	Commit    Kind = "commit"    // of a transaction: Input [number, participants…], see below; a fail means that it was aborted
	Append    Kind = "append"    // to a log: Input one value; Output its offset
	ReadLog   Kind = "read-log"  // Input [first offset, how many entries at most]; Output [offset, value, …]; fewer entries mean that the log ended there
	// Transact is a whole transaction. Input and Output are its micro-operations:
	// [["append","x",7],["r","x",[3,7]],["w","y",4]], where the Input has null for what is read.
	// An object is a list that is appended to, or a register; keys are strings or integers.
	Transact  Kind = "txn"
	Decisions Kind = "decisions" // Output [number, decision, microseconds, …], of what the node has decided itself
)

// What a participant has decided of a transaction.
//
// A Commit names participants by their number among the run's nodes, from 1; a negative one
// must vote no. Decisions tell for how many microseconds the participant had locked, or has
// locked, what the transaction changes.
const (
	NotDecided    = 0
	DecidedCommit = 1
	DecidedAbort  = -1
)

// NoVersion stands for the version that a Read of a versioned register did not tell.
const NoVersion = -1

// NoBalance stands where a ReadAll of a bank showed no balance of an account.
const NoBalance = math.MinInt64

// Outcome is what is known of an operation's effect.
type Outcome uint8

const (
	// Info means that nobody knows: it took effect, will do so at any later
	// time, or never does. It is the zero value because silence means info.
	Info Outcome = iota
	// OK means that the system acknowledged it.
	OK
	// Fail means that it certainly did not and will not take effect.
	Fail
)

var outcomeNames = [...]string{Info: "info", OK: "ok", Fail: "fail"}

func (o Outcome) String() string {
	if int(o) < len(outcomeNames) {
		return outcomeNames[o]
	}
	return fmt.Sprintf("outcome(%d)", uint8(o))
}

// MarshalText writes the outcome as it stands in history.jsonl.
func (o Outcome) MarshalText() ([]byte, error) { return []byte(o.String()), nil }

// UnmarshalText accepts exactly what MarshalText writes.
func (o *Outcome) UnmarshalText(text []byte) error {
	for i, name := range outcomeNames {
		if name == string(text) {
			*o = Outcome(i)
			return nil
		}
	}
	return fmt.Errorf("unknown outcome %q (want ok, fail or info)", text)
}

// An Operation is one call of one client, from invocation to completion.
type Operation struct {
	// Process is the logical single-threaded client that called. Its
	// operations do not overlap, and an info is its last one.
	Process int `json:"process"`
	// Node is where the client was pinned; empty if unknown.
	Node string `json:"node,omitempty"`
	Kind Kind   `json:"kind"`
	// Key names the object; histories of different keys are independent.
	Key    string `json:"key,omitempty"`
	Input  Value  `json:"input,omitzero"`
	Output Value  `json:"output,omitzero"`
	// Invoke and Complete are since the run began. For an info, Complete is
	// when the client gave up waiting; the operation itself stays concurrent
	// with everything after Invoke.
	Invoke   time.Duration `json:"invoke_ns"`
	Complete time.Duration `json:"complete_ns"`
	Outcome  Outcome       `json:"outcome"`
	// Error is the client's, for people. A Fail without one is a precondition
	// that did not hold: the system answered, and the answer was no.
	Error string `json:"error,omitempty"`
	// ServedBy is the node that the client reached in the end, if it followed a redirect away
	// from Node and reported it.
	ServedBy string `json:"served_by,omitempty"`
}

// Server returns the node that handled the operation: ServedBy if it is set, and otherwise Node.
func (o *Operation) Server() string {
	return cmp.Or(o.ServedBy, o.Node)
}

// A History is everything that the clients of one run told.
type History struct {
	// Operations are ordered by Invoke.
	Operations []Operation
	// Packed holds the operations instead, if ReadOptions.Pack has packed them; see Each.
	Packed *Packed
	// Torn says, in a sentence, how the file was cut off; empty if it was not.
	// A torn history is still consistent: whatever caused a recorded event is
	// recorded too (see Recorder).
	Torn string
	// Untimed means that the operations have no times but an order: Invoke and
	// Complete say which of two events came first, and nothing else.
	Untimed bool
	// SessionsOnly means that only the order within each process is known. It is the order of
	// Operations. All times are 0, and guarantees about real time cannot be checked.
	SessionsOnly bool
}

// A Phase is a stretch of a run.
type Phase string

// The phases of a run, in their order.
const (
	Quiet    Phase = "quiet"    // clients, no faults
	Faults   Phase = "faults"   // clients and faults
	Recovery Phase = "recovery" // everything is healed, clients go on
	// Healthy is more load, after a wait for the system to settle, for the guarantee LinearizableWhenHealthy.
	// Its event's Detail is set if the wait was in vain.
	Healthy Phase = "healthy"
	// Settling begins with a first round of final reads in which updates were missing or
	// nodes disagreed. Its event's Detail is what was still amiss in the last round, if anything. Its
	// Reason is set if the harness had to stop repeating early, and then no final phase follows. Its Mode is
	// "agreed" if all nodes lacked the same updates in the end, and the claim allows losses.
	Settling Phase = "settling"
	Final    Phase = "final" // each client's last reads
	Done     Phase = "done"  // the end of the final phase

	Load Phase = "load" // what people are told in place of Faults, in a trial without any
)

// An EventType says what a line of nemesis.jsonl reports.
type EventType string

const (
	PhaseBegins EventType = "phase"  // Phase begins at Time
	Inject      EventType = "inject" // the fault is in force since Time
	Heal        EventType = "heal"   // the fault is undone since Time
	Skip        EventType = "skip"   // the fault was planned but not injected: Reason
	Trouble     EventType = "error"  // injecting or healing failed: Reason
	Stop        EventType = "stop"   // the load was stopped early: Reason

	// Crash: the one of Nodes ended by itself at Time, which no fault does but
	// one that hits single processes. Detail is how, such as "exit status 2";
	// Reason the last lines of its log or, if there is a panic among them, the lines
	// from there on. Mode is "restarted" if the node's restart policy covered the exit, and "unsupervised" if a
	// policy could have. Both have Needs. It is "exhausted" if the policy's restarts were used up.
	Crash EventType = "crash"
	// Logged: a log of the one of Nodes has a line that matches one of the
	// target's patterns. Detail is the file, within the run directory's logs/, where
	// files of the node's data are in <node>/data/; Reason the line. Time is when it was found, and Took, if known, since
	// when the node had run that wrote it.
	Logged EventType = "log"
	// Unserved: Took after the faults were healed, Nodes did not run, or had still not
	// answered the reads or the updates that were invoked since. Detail, if not empty, says that no
	// update, or no read, was acknowledged through any node; then Nodes may be empty.
	// Reason is empty if all nodes ran then and all links were whole, as had been
	// verified; else it says what was not. Mode is "drivers" if the requests were runs of drivers. It is
	// "health" if the one of Nodes was not up, and Detail then says why.
	Unserved EventType = "unserved"
	// Unlinked: faults of links did not separate the nodes, for the Reason: none ever
	// connected to another over a link, or one did past the one of Links. Only runs of
	// earlier releases have it; Coverage replaces it.
	Unlinked EventType = "unlinked"
	// Storm reports that a message storm between the Nodes ended a simulated trial. Detail has the
	// amounts that they sent.
	Storm EventType = "storm"
	// Coverage: Activity is what the system used during the whole run. A trial with a
	// nemesis records it once, after the final operations.
	Coverage EventType = "coverage"
	// Restart reports that all nodes were killed and restarted Took before Time, after the final reads,
	// so that those could be repeated. Detail is set if the cluster did not serve again. Reason is set
	// if the data was not checked that way, and says why. If the nodes also lost power, Mode is that of the
	// power loss, and Activity says what it discarded.
	Restart EventType = "restart"
	// AgedData reports that the data which aging had stored was read through every node. Detail is set
	// if some was missing. Reason is set if it was not checked, and says why.
	AgedData EventType = "aged"
	// ReadRepair reports that the replicas still disagreed about an unread key after a wait of Took, and
	// agreed once it had been read. Detail is the key.
	ReadRepair EventType = "read-repair"
	// Unbegun: the load ended before a phase of the workload's plan began: Reason, such as
	// "phase 2 of 3".
	Unbegun EventType = "unbegun"
	// Members: from now on, the cluster is made up of Nodes, as it has agreed. Detail is what has
	// changed, such as "n6 has joined"; Took is since that was asked for first; Reason the
	// last refusal meanwhile, if any.
	Members EventType = "members"
	// Unrecognized: a history from elsewhere says that something was done to the
	// cluster, in words that its reader does not know: Detail. So nobody knows which
	// faults were in force since.
	Unrecognized EventType = "unrecognized"
)

// An Event is a line of nemesis.jsonl: what was done to the cluster, and when.
type Event struct {
	// Time is since the run began, when the action had taken effect.
	Time time.Duration `json:"time_ns"`
	Type EventType     `json:"type"`
	// Phase is set on PhaseBegins only.
	Phase Phase `json:"phase,omitempty"`
	// Wall is what the wall clock showed when the first phase began, and zero in all other
	// events: the nodes' logs tell time by it.
	Wall time.Time `json:"wall,omitzero"`
	// Fault numbers the faults of a run from 1 and pairs Inject with Heal.
	Fault int `json:"fault,omitempty"`
	// Family is the name of one of Families, or of a user's own; what is known of an
	// injected fault of the latter is Own.
	Family string  `json:"family,omitempty"`
	Own    *Family `json:"own,omitempty"`
	// Shape is how the victims were chosen: "majority-minority", "leader", ….
	Shape string `json:"shape,omitempty"`
	// Nodes are the victims of a kill, a pause or a wrong clock; for faults of
	// links, the nodes on the smaller side, where there is one.
	Nodes []string `json:"nodes,omitempty"`
	// Role is the role of the victims, if they all have the same one. For a lost reply, it is that of the caller.
	Role string `json:"role,omitempty"`
	// Needs are the nodes that the node of a Crash depends on.
	Needs []string `json:"needs,omitempty"`
	// Port is set if a fault of links affects only the connections to that port. The main one is "main".
	Port string `json:"port,omitempty"`
	// Leader is who led when a fault was injected that aims at the leader, or spares it; or
	// that separates rooms or names its nodes, unless it waited for a moment. Of a Heal, it
	// is who led at the end of a fault that aimed at the leader, just before it was healed.
	// As far as the system could tell; else it is empty.
	Leader string `json:"leader,omitempty"`
	// NoLeader means that the fault would have aimed at the leader, or spared it, and
	// the system has none, ever: random nodes were hit.
	NoLeader bool `json:"no_leader,omitempty"`
	// Case is the fault's part in the schedule of a comparison, such as "leader", "follower" or "mixed".
	// Clients cannot cross a partition that has one.
	Case string `json:"case,omitempty"`
	// Episode is the number of the hunt's episode that the event belongs to, from 1. Purpose says why that has injected
	// the fault: "prelude", "second", "outage", "crashes" or "promotions".
	Episode int    `json:"episode,omitempty"`
	Purpose string `json:"purpose,omitempty"`
	// Processes is the name of those of the nodes' processes that a kill or a
	// pause hit; empty means all.
	Processes string `json:"processes,omitempty"`
	// Links are the directed links that the fault cut or made worse, as "n1>n2"; see
	// Directed.
	Links []string `json:"links,omitempty"`
	// Mode is how: a partition's links are cut "silent" or "reset"; a clock
	// goes wrong by "jump", "drift", "strobe" or "mixed".
	Mode string `json:"mode,omitempty"`
	// Moment is what the fault waited for instead of a time, if it did.
	Moment *Moment `json:"moment,omitempty"`
	// Condition is what the fault did to its links, besides cutting them; where
	// faults overlap, links had more than this.
	Condition *Condition `json:"condition,omitempty"`
	// Clock is what the fault did to its nodes' clocks.
	Clock *Clock `json:"clock,omitempty"`
	// Write is set if the fault stalled or cut one connection, instead of changing its link.
	Write *HeldWrite `json:"write,omitempty"`
	// Detail is Condition or Clock in words, and what the world did it with:
	// "50ms ± 20ms by nfqueue".
	Detail string `json:"detail,omitempty"`
	// Activity is set on Coverage, on the Heal of a fault whose effect the world counts, and on the
	// Inject of a maintenance fault.
	Activity *Activity `json:"activity,omitempty"`
	// Listening says, for the nodes of an Unserved event, whether their ports were open. A node has no
	// entry if that is unknown.
	Listening map[string]bool `json:"listening,omitempty"`
	// Resumed, on a Heal, is when TCP will have sent all lost data again. Only a simulation knows that.
	Resumed time.Duration `json:"resumed_ns,omitempty"`
	// Elections is how many elections were seen during a Liveness check.
	Elections int `json:"elections,omitempty"`
	// Took is how long the action needed, ending at Time.
	Took time.Duration `json:"took_ns,omitempty"`
	// Planned is when the schedule wanted it, since the faults phase began; of a fault
	// with a Moment, since when it was to wait.
	Planned time.Duration `json:"planned_ns,omitempty"`
	Reason  string        `json:"reason,omitempty"`
}

// A HeldWrite is the write at which a fault stalled or cut one connection.
type HeldWrite struct {
	Bytes int `json:"bytes"`
	// Waited is how long the fault waited for the write. In that time it let Skipped writes on the same link pass,
	// counting only those whose connection had sent nothing for Quiet.
	Waited  time.Duration `json:"waited_ns,omitempty"`
	Skipped int           `json:"skipped,omitempty"`
	Quiet   time.Duration `json:"quiet_ns,omitempty"`
}

// A Moment is that a node writes a line to its standard output or error that matches, or
// reaches a place in its code.
type Moment struct {
	Node    string `json:"node,omitempty"` // whose line it must be; empty means any node's
	Pattern string `json:"pattern"`        // a regular expression
	// Writer wrote the Line with which the moment came, of which at most 500 bytes are
	// kept. Both are empty if it did not come.
	Writer string `json:"writer,omitempty"`
	Line   string `json:"line,omitempty"`
	// After is how long the fault was planned to wait after the line.
	After time.Duration `json:"after_ns,omitempty"`
	// Delay is from when the line was seen until the fault had taken effect.
	Delay time.Duration `json:"delay_ns,omitempty"`
	// Site is set instead of Pattern for a place in the code, such as "before:wal.go:120". Writer is then the node
	// that reached it, and Line describes the operation there.
	Site string `json:"site,omitempty"`
}

// String is how the moment came: "n1 logged …"; or, if it did not, the word for it in
// schedules, after @.
func (m Moment) String() string {
	switch {
	case m.Site != "" && m.Writer != "":
		return m.Writer + " was " + m.Line
	case m.Writer != "":
		return fmt.Sprintf("%s logged %q", m.Writer, m.Line)
	}
	return faulttext.Trigger{Node: m.Node, Pattern: m.Pattern, Site: m.Site}.String()
}

// What a fault did is told in the words of package cluster.
type (
	Link      = cluster.Link
	Condition = cluster.Condition
	Clock     = cluster.Clock
)

// Directed returns Links, as far as each is a link.
func (e Event) Directed() []Link {
	return xslices.FilterMap(e.Links, func(text string) (Link, bool) {
		link, err := cluster.ParseLink(text)
		return link, err == nil
	})
}

// OnlyClients reports whether the fault hit links between clients and nodes alone: such
// a one separates no nodes.
func (e Event) OnlyClients() bool {
	return len(e.Links) > 0 && !slices.ContainsFunc(e.Directed(), func(link Link) bool { return !link.OfClients() })
}
