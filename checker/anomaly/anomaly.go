package anomaly

import (
	"fmt"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A Name is the class of a violation, by the field's names.
type Name string

const (
	StaleRead   Name = "stale read"        // a read returned what was no longer, or not yet, there
	DirtyRead   Name = "dirty read"        // a read returned an unacknowledged write that was then rolled back
	LostCommit  Name = "lost commit"       // an acknowledged write has gone
	PhantomRead Name = "phantom read"      // a value was observed that was never written, or whose write failed, or before it was written
	CorruptRead Name = "corrupt read"      // a successful answer held data that is no value of the workload, such as garbage or a torn payload
	DoubleSwap  Name = "double swap"       // two compare-and-sets from one value both succeeded
	Resurrected Name = "value resurrected" // a value that had been overwritten came back, for several observers
	Disorder    Name = "disorder"          // no order explains the witness, and no narrower name fits

	WrongCount    Name = "wrong count"     // a counter, or a bank's total, that no order of the updates gives
	OutOfOrder    Name = "out of order"    // a queue gave a later element first, or said that it was empty
	DequeuedTwice Name = "dequeued twice"  // a queue gave one element to two
	HeldTwice     Name = "lock held twice" // two processes held one lock at once
	NotHeld       Name = "lock not held"   // a release of a free mutex succeeded
	TokenWentBack Name = "token went back" // a later holder of a lock got a fencing token that is no greater
	FenceBroken   Name = "fence broken"    // what a lock protects accepted a fencing token after a newer one
	DuplicateID   Name = "duplicate id"    // two processes got one id

	OffsetWentBack Name = "offset went back" // a later append to a log got a smaller offset
	OffsetReused   Name = "offset reused"    // a log has two values at one offset
	AppendedTwice  Name = "appended twice"   // one append stands at two offsets of a log
	Gap            Name = "gap"              // a log has no entry at an offset, and some before and after it
	PollSkipped    Name = "poll skipped"     // a consumer passed over a message
	PollWentBack   Name = "poll went back"   // a consumer received an offset that is no greater than its previous one

	SplitDecision    Name = "split decision"    // of one transaction, some committed and some aborted
	DecisionReversed Name = "decision reversed" // a participant committed what it had aborted, or the other way round
	ForcedCommit     Name = "forced commit"     // a transaction was committed without the yes of a participant
	NeedlessAbort    Name = "needless abort"    // a transaction was aborted that all could commit, and nothing had failed
	Undecided        Name = "undecided"         // a participant had not decided long after all failures were over

	// What transactions show of their isolation, by the names of Adya, Liskov & O'Neil (2000),
	// Berenson et al. (1995) and Kingsbury & Alvaro (2020). docs/reference/workloads.md#transactions explains them.
	G0                 Name = "G0"                            // transactions wrote over each other in a circle
	G1a                Name = "G1a"                           // one saw what a failed one wrote: aborted read
	G1b                Name = "G1b"                           // one saw what another wrote over before it committed: intermediate read
	G1c                Name = "G1c"                           // transactions saw each other's writes in a circle
	GSingle            Name = "G-single"                      // one missed a write, and saw what came after that
	GNonadjacent       Name = "G-nonadjacent"                 // several did so of each other, as in a long fork
	G2Item             Name = "G2-item"                       // transactions missed each other's writes: write skew
	LostUpdate         Name = "lost update"                   // two changed one version, and one of them took no notice of the other
	FracturedRead      Name = "fractured read"                // one saw a part of what another wrote at once
	Vanished           Name = "observed transaction vanishes" // one saw a write of another, and then missed one of the same
	CausalityViolation Name = "causality violation"           // one missed what it depends on
	Internal           Name = "internal"                      // one did not see what it had read or written itself
	DirtyUpdate        Name = "dirty update"                  // one changed what a failed one wrote
	IncompatibleOrder  Name = "incompatible order"            // two saw the elements of a list in different orders
	DuplicateElements  Name = "duplicate elements"            // a list has an element twice that was appended once

	// What only a trial can show, whatever its model.
	NoRecovery  Name = "no recovery"  // the cluster served no read or no update, or one node nothing, after all faults were healed
	NoProgress  Name = "no progress"  // a healthy quorum served no read, or no update, while faults remained outside it
	NodeCrashed Name = "node crashed" // a node ended by itself
	NoRestart   Name = "no restart"   // one did that before it served again after a power loss
	LogPattern  Name = "log pattern"  // a node's log has a line that the target's patterns forbid

	// MessageStorm means that two simulated nodes exchanged messages without end.
	MessageStorm Name = "message storm"
	// NoFailover means that the majority served no update while a minority was away.
	NoFailover Name = "no failover"
	// Leak means that faults left goroutines or descriptors behind.
	Leak Name = "leak"

	// What only the nodes' own copies of a replicated log can show: which of Raft's
	// properties was broken.
	ElectionSafety     Name = "election safety"      // two nodes led one term, or a node voted for two
	LeaderAppendOnly   Name = "leader append-only"   // a leader removed or replaced an entry of its own log
	LogMatching        Name = "log matching"         // logs have the same entry, by index and term, and differ in it or before it
	LeaderCompleteness Name = "leader completeness"  // a leader lacked what had been committed, or got a vote although it might
	StateMachineSafety Name = "state machine safety" // nodes took different entries for committed at one index
	CommitTruncated    Name = "commit truncated"     // a node removed a committed entry from its log

	// What nodes report about themselves, through a probe or as assertions.
	StateDivergence Name = "state divergence" // two state hashes differ at the same applied index
	TermWentBack    Name = "term went back"   // a node reported a lower term than before
	NoCatchUp       Name = "no catch-up"      // a replica stayed behind after all faults were healed
	MembersDiffer   Name = "members differ"   // replicas kept different member lists after all faults were healed
	AssertionFailed Name = "assertion failed" // a node logged that an always assertion was false
)

// CheckFailed means that a driver's own check of the system failed.
const CheckFailed Name = "check failed"

// Diverged means that a replica still lacked an acknowledged update after settling, which another replica had.
const Diverged Name = "replica diverged"

// The anomalies of key-value stores with revisions and range reads.
const (
	WrongResult          Name = "wrong result"          // a result contradicts the updates up to its revision
	RevisionReused       Name = "revision reused"       // two updates have the same revision
	RevisionWentBack     Name = "revision went back"    // an update got a lower revision than an operation before it
	InconsistentSnapshot Name = "inconsistent snapshot" // a read of several keys shows a state that never existed
)

// The anomalies of watches.
const (
	MissedEvent      Name = "missed event"       // a watch skipped a change
	DuplicateEvent   Name = "duplicate event"    // a watch delivered a change twice
	EventOutOfOrder  Name = "event out of order" // a watch delivered a change after a later one of another key
	EventWentBack    Name = "event went back"    // a watch delivered a change after a later one of the same key
	PhantomEvent     Name = "phantom event"      // a watch delivered a change that did not happen, or that it did not ask for
	EarlyEvent       Name = "early event"        // an event or a progress notification is older than the watch's position
	EarlyProgress    Name = "early progress"     // a progress notification overtook an event
	SplitTransaction Name = "split transaction"  // a transaction's events did not arrive together
	WatchStalled     Name = "watch stalled"      // a watch did not deliver a key's latest state after the faults
)

// The anomalies of leases.
const (
	EarlyExpiry Name = "early expiry" // a key disappeared although its renewals were acknowledged in time
	NoExpiry    Name = "no expiry"    // a key stayed long after its last renewal
)

var (
	ofKV    = []Name{WrongResult, RevisionReused, RevisionWentBack, InconsistentSnapshot}
	ofWatch = []Name{MissedEvent, DuplicateEvent, EventOutOfOrder, EventWentBack, PhantomEvent, EarlyEvent, EarlyProgress, SplitTransaction, WatchStalled}
	ofLease = []Name{EarlyExpiry, NoExpiry}
)

// All of them: what a claim can admit.
var All = slices.Concat([]Name{
	StaleRead, DirtyRead, LostCommit, Diverged, PhantomRead, CorruptRead, DoubleSwap, Resurrected, Disorder,
	WrongCount, OutOfOrder, DequeuedTwice, HeldTwice, NotHeld, TokenWentBack, FenceBroken, DuplicateID,
	OffsetWentBack, OffsetReused, AppendedTwice, Gap, PollSkipped, PollWentBack,
	SplitDecision, DecisionReversed, ForcedCommit, NeedlessAbort, Undecided,
}, ofKV, ofWatch, ofLease, ofIsolation, []Name{
	NoRecovery, NoProgress, NoFailover, NodeCrashed, NoRestart, LogPattern, AssertionFailed, CheckFailed, MessageStorm, Leak,
	ElectionSafety, LeaderAppendOnly, LogMatching, LeaderCompleteness, StateMachineSafety,
	CommitTruncated, StateDivergence, TermWentBack, NoCatchUp, MembersDiffer,
})

var ofIsolation = []Name{
	G0, G1a, G1b, G1c, GSingle, GNonadjacent, G2Item, LostUpdate, FracturedRead, Vanished, CausalityViolation,
	Internal, DirtyUpdate, IncompatibleOrder, DuplicateElements,
	G0.InSessions(), G1c.InSessions(), GSingle.InSessions(), GNonadjacent.InSessions(), G2Item.InSessions(),
	G0.InRealTime(), G1c.InRealTime(), GSingle.InRealTime(), GNonadjacent.InRealTime(), G2Item.InRealTime(),
}

// OfIsolation are what transactions can show of their isolation, in the words of a claim. Who
// admits them all promises none.
func OfIsolation() (expect []string) {
	return texts(ofIsolation)
}

// OfLoss are what clients may see of a system that loses what it has acknowledged, in the words
// of a claim.
func OfLoss() (expect []string) {
	return texts(slices.Concat([]Name{
		StaleRead, LostCommit, DoubleSwap, Resurrected, Disorder,
		WrongCount, OutOfOrder, DequeuedTwice, HeldTwice, TokenWentBack, DuplicateID, EarlyExpiry,
	}, ofKV, ofWatch))
}

// OfNoSync are OfLoss, and that a node does not start that meets a file of which a power loss has
// left only parts.
func OfNoSync() (expect []string) { return append(OfLoss(), string(NoRestart)) }

// OfLostLog are OfNoSync, and what it means for a replicated log that nodes forget their entries
// and votes: they log that something is wrong, and none of Raft's properties is sure.
func OfLostLog() (expect []string) {
	return append(OfNoSync(), texts([]Name{LogPattern, ElectionSafety, LeaderAppendOnly, LogMatching, LeaderCompleteness, StateMachineSafety,
		CommitTruncated, StateDivergence, TermWentBack, NoCatchUp, MembersDiffer, Diverged})...)
}

func texts(names []Name) []string {
	return xslices.Map(names, func(name Name) string { return string(name) })
}

// InSessions is the name of a cycle that there is only because transactions of one process
// follow each other; InRealTime, because one was over before another began.
func (n Name) InSessions() Name { return n + "-process" }

// InRealTime: see InSessions.
func (n Name) InRealTime() Name { return n + "-realtime" }

// Of returns the name of the one model whose histories can show the anomaly; empty
// if several models' can.
func (n Name) Of() string {
	switch n {
	case OutOfOrder, DequeuedTwice:
		return "queue"
	case HeldTwice, TokenWentBack, FenceBroken:
		return "lock"
	case NotHeld:
		return "mutex"
	case PollSkipped, PollWentBack:
		return "kafka"
	case DuplicateID:
		return "unique-ids"
	case OffsetWentBack, OffsetReused, AppendedTwice, Gap:
		return "log"
	case SplitDecision, DecisionReversed, ForcedCommit, NeedlessAbort, Undecided:
		return "atomic-commit"
	}
	switch {
	case slices.Contains(ofIsolation, n):
		return "transactions"
	case slices.Contains(ofKV, n):
		return "kv"
	case slices.Contains(ofWatch, n):
		return "watch"
	case slices.Contains(ofLease, n):
		return "lease"
	}
	return ""
}

// A Violation is one contradiction in the history.
type Violation struct {
	Anomaly Name   `json:"anomaly"`
	Key     string `json:"key,omitempty"`
	// Also has other names that fit the violation. For example, deleted data that returned is also a lost
	// commit. A claim admits the violation if it admits any of its names and forbids none.
	Also []Name `json:"also,omitempty"`
	// Part is the name of the model that says so, where several judge a run.
	Part string `json:"part,omitempty"`
	// Time is of a violation without a Witness, such as those of a trial: a crash, a line
	// in a log, no recovery.
	Time time.Duration `json:"time_ns,omitempty"`
	// Witness are operations that no order explains, as few as were found, ordered by
	// Invoke. Porcupine agrees, on these alone, or two independent searches do, unless they are a user's own function's.
	// They are the history's operations, except for the Omissions. Of a counter's or a bank's updates, a thousand
	// are shown at most, and the sentence tells their sum; of a bank's balances, what the
	// sentence names is what matters.
	Witness []history.Operation `json:"witness"`
	// ConfirmedBy is the engine that confirmed the witness: "porcupine", or "search" for a search that is independent
	// of the engine that found it. It is empty if there was no second opinion, as for a direct contradiction.
	ConfirmedBy string `json:"confirmed_by,omitempty"`
	// Omissions mark what the Witness leaves out of long outputs and of transactions.
	Omissions []Omission `json:"omissions,omitempty"`
	// NotShortest means that the time did not suffice to make the witness as small as
	// it can be made.
	NotShortest bool `json:"not_shortest,omitempty"`
	// NeedsRealTime means that the violation disappears if only the order within each process
	// counts, as when a read returned a value that another process wrote later. It is set only
	// under a claim that ignores real time, which admits it, and only for anomalies that such a claim
	// does not admit by their name.
	NeedsRealTime bool `json:"needs_real_time,omitempty"`
	// Elements are those of a set or log that matter, and what its reads did not see of
	// these is as telling as what they saw; empty if it is neither.
	Elements []int64 `json:"elements,omitempty"`
	// Edges are the circle of transactions, where the violation is one.
	Edges []Edge `json:"edges,omitempty"`
	// Sentence tells it, with processes, the nodes that their clients went
	// through, times where the history has them, and the faults meanwhile.
	Sentence string `json:"sentence"`
	// Circumstances is the part of Sentence that lists the faults near the violation, whether or not they caused it.
	Circumstances string `json:"circumstances,omitempty"`
	// IfCrashed and IfLate are the parts of Sentence that apply only if a crash caused the violation, and only if
	// the missing updates may still arrive. Reports leave them out if they have found another cause.
	IfCrashed string `json:"if_crashed,omitempty"`
	IfLate    string `json:"if_late,omitempty"`
	// Shows is the anomaly that has broken a guarantee, if that is a lost commit or a divergence.
	Shows Name `json:"shows,omitempty"`
	// Node is the one that crashed, or logged a forbidden line.
	Node string `json:"node,omitempty"`
	// Identity names a crash, a log line or an assertion by its function and message. It is empty for other violations.
	Identity string `json:"identity,omitempty"`
	// Known is the key of the entry in Claim.Known that accepts the violation, if there is one.
	Known string `json:"known,omitempty"`
}

// An Edge says why one transaction of a Witness must come before another.
type Edge struct {
	From int `json:"from"` // in the Witness
	To   int `json:"to"`
	// Kind is ww if the other wrote the next version, wr if it read what the one wrote, rw if it
	// wrote over what the one had read, process if both are of one, or realtime if the one was over
	// before the other began.
	Kind string `json:"kind"`
}

// Title is the anomaly, and in brackets the Part if that says more: "disorder (no lost
// append)".
func (v Violation) Title() string {
	if v.Part == "" || v.Part == string(v.Anomaly) {
		return string(v.Anomaly)
	}
	return fmt.Sprintf("%s (%s)", v.Anomaly, v.Part)
}

// At is when the violation was complete.
func (v Violation) At() time.Duration {
	at := v.Time
	for _, operation := range v.Witness {
		if operation.Outcome != history.Info {
			at = max(at, operation.Complete)
		}
	}
	return at
}
