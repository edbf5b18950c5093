package catalog

import "github.com/rashomon-io/rashomon/checker/anomaly"

// An Anomaly describes one class of violation.
type Anomaly struct {
	Name anomaly.Name `json:"name"`
	// Group says where the anomaly can occur, such as "Locks".
	Group       string `json:"group"`
	Description string `json:"description"`
}

// Anomalies describes anomaly.All, in that order.
func Anomalies() []Anomaly {
	known := map[anomaly.Name]Anomaly{}
	for group, descriptions := range anomalies {
		for name, text := range descriptions {
			known[name] = Anomaly{Group: group, Description: text}
			known[name.InSessions()] = Anomaly{Group: group, Description: "a " + string(name) + " cycle that depends on the order of one client's transactions"}
			known[name.InRealTime()] = Anomaly{Group: group, Description: "a " + string(name) + " cycle that depends on one transaction ending before another began"}
		}
	}
	var all []Anomaly
	for _, name := range anomaly.All {
		described := known[name]
		described.Name = name
		all = append(all, described)
	}
	return all
}

var anomalies = map[string]map[anomaly.Name]string{
	"Reads and writes": {
		anomaly.StaleRead:   "a read missed a write that was already acknowledged or visible when the read began",
		anomaly.DirtyRead:   "a read returned an unacknowledged write that was later rolled back",
		anomaly.LostCommit:  "an acknowledged write disappeared",
		anomaly.Diverged:    "after settling, a replica still lacked an acknowledged update that another one had",
		anomaly.PhantomRead: "a read returned a value that no client had written yet, or whose write failed",
		anomaly.CorruptRead: "a successful response contained garbage, or a torn or truncated payload",
		anomaly.DoubleSwap:  "two compare-and-sets from the same value both succeeded",
		anomaly.Resurrected: "deleted, expired or overwritten data came back",
		anomaly.Disorder:    "no sequential order explains the operations, and no more specific name applies",
		anomaly.WrongCount:  "no order of the updates produces the counter value or bank total that was read",
	},
	"Queues": {
		anomaly.OutOfOrder:    "a queue returned a later element first, or reported that it was empty when it was not",
		anomaly.DequeuedTwice: "a queue delivered the same element twice",
	},
	"Locks and IDs": {
		anomaly.HeldTwice:     "two clients held the same lock at the same time",
		anomaly.NotHeld:       "a release succeeded although the mutex was free",
		anomaly.TokenWentBack: "a later holder of a lock received a fencing token that was not greater",
		anomaly.FenceBroken:   "the protected resource accepted a fencing token after it had seen a newer one",
		anomaly.DuplicateID:   "the same ID was issued twice",
	},
	"Logs": {
		anomaly.OffsetWentBack: "a later append received a smaller offset",
		anomaly.OffsetReused:   "two different values have the same offset",
		anomaly.AppendedTwice:  "one append appears at two offsets",
		anomaly.Gap:            "a read skipped an offset and returned entries on both sides of it",
		anomaly.PollSkipped:    "a consumer passed over a message without being reassigned",
		anomaly.PollWentBack:   "a consumer received an earlier or repeated offset without being reassigned",
	},
	"Key-value stores": {
		anomaly.WrongResult:          "a read, a count or a transaction's choice contradicts the updates up to its revision",
		anomaly.RevisionReused:       "two updates have the same revision",
		anomaly.RevisionWentBack:     "an update received a lower revision than an operation that had already returned",
		anomaly.InconsistentSnapshot: "a read of several keys returned a state that never existed",
	},
	"Watches": {
		anomaly.MissedEvent:      "a watch skipped a change and did not report a compaction",
		anomaly.DuplicateEvent:   "a watch delivered the same change twice",
		anomaly.EventOutOfOrder:  "a watch delivered a change after a later change of another key",
		anomaly.EventWentBack:    "a watch delivered a change after a later change of the same key",
		anomaly.PhantomEvent:     "a watch delivered a change that never happened, or one of a key that it does not watch",
		anomaly.EarlyEvent:       "a watch delivered an event from before its start, or its progress went back",
		anomaly.EarlyProgress:    "a progress notification overtook an event",
		anomaly.SplitTransaction: "the events of one transaction did not arrive in one batch",
		anomaly.WatchStalled:     "after healing, a watch stayed silent for 10 s although its node had a newer value",
	},
	"Leases": {
		anomaly.EarlyExpiry: "a key disappeared although its renewals were acknowledged in time",
		anomaly.NoExpiry:    "a key was still there, or a lock still taken, twice its TTL and 20 s after its last renewal and the last fault",
	},
	"Atomic commit": {
		anomaly.SplitDecision:    "some participants committed a transaction and others aborted it",
		anomaly.DecisionReversed: "a participant changed its decision",
		anomaly.ForcedCommit:     "a transaction committed although a participant had not voted yes",
		anomaly.NeedlessAbort:    "a transaction aborted although every participant could commit and nothing had failed",
		anomaly.Undecided:        "a participant had still not decided long after all faults were healed",
	},
	"Transaction isolation": {
		anomaly.G0:                 "write cycle: transactions overwrote each other's writes",
		anomaly.G1a:                "aborted read: a transaction read a write of a failed transaction",
		anomaly.G1b:                "intermediate read: a transaction read a value that its writer overwrote before committing",
		anomaly.G1c:                "circular information flow: a cycle of write and read dependencies",
		anomaly.GSingle:            "read skew: a cycle with exactly one anti-dependency",
		anomaly.GNonadjacent:       "a cycle with several anti-dependencies, none of them adjacent, as in a long fork",
		anomaly.G2Item:             "a cycle with adjacent anti-dependencies, as in write skew",
		anomaly.LostUpdate:         "two transactions updated the same version, and one ignored the other's write",
		anomaly.FracturedRead:      "a transaction saw only some of another transaction's writes",
		anomaly.Vanished:           "a transaction saw one write of another transaction and then missed a second",
		anomaly.CausalityViolation: "a transaction missed a write that it causally depends on",
		anomaly.Internal:           "a transaction contradicted its own earlier reads or writes",
		anomaly.DirtyUpdate:        "a transaction updated a value that a failed transaction wrote",
		anomaly.IncompatibleOrder:  "two reads returned the elements of a list in different orders",
		anomaly.DuplicateElements:  "an element that was appended once appears twice in a list or a set",
	},
	"Node failures": {
		anomaly.NoProgress:      "in a liveness check, a healthy majority served no reads or no updates within the recovery timeout; or a running node stopped answering, although the claim is that every node answers",
		anomaly.NoRecovery:      "after all faults were healed, the cluster served no reads or no updates within the recovery timeout, or a node that had served before no longer did",
		anomaly.MessageStorm:    "two simulated nodes exchanged millions of packets or gigabytes without a break, which ended the trial",
		anomaly.NoFailover:      "while a minority was cut off, paused or down, the other nodes served no update for the failover timeout",
		anomaly.Leak:            "faults left goroutines or descriptors behind in a simulated Go package",
		anomaly.NodeCrashed:     "a node exited unexpectedly after the cluster was ready",
		anomaly.NoRestart:       "a node exited after a power loss, before it had served a request again",
		anomaly.LogPattern:      "a node logged a panic, a fatal error, a data race, or a line that the target forbids",
		anomaly.AssertionFailed: "a node logged that an always assertion was false",
		anomaly.CheckFailed:     "a driver's own check of the system failed",
	},
	"Replica logs": {
		anomaly.ElectionSafety:     "two nodes led the same term, or a node voted for two candidates in one term",
		anomaly.LeaderAppendOnly:   "a leader removed or replaced an entry in its own log",
		anomaly.LogMatching:        "two logs have an entry with the same index and term, but differ at or before it",
		anomaly.LeaderCompleteness: "a leader lacked a committed entry, or a node voted for a candidate with a shorter log",
		anomaly.StateMachineSafety: "two nodes committed different entries at the same index",
		anomaly.CommitTruncated:    "a node removed a committed entry from its log",
		anomaly.StateDivergence:    "a probe reported different state hashes for the same applied index",
		anomaly.TermWentBack:       "a probe reported a lower term than before for the same node",
		anomaly.NoCatchUp:          "after healing, a running member stayed behind and made no progress for the recovery timeout",
		anomaly.MembersDiffer:      "after healing, replicas that had caught up listed different members for the recovery timeout",
	},
}
