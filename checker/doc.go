// Package checker judges histories: does one sequential history explain what
// every client saw? It says what went wrong in a sentence, and proves it with a few
// operations:
//
//	run := &history.Run{History: history.History{Operations: []history.Operation{
//		{Process: 2, Node: "n1", Kind: history.Write, Key: "k3", Input: history.Ints(41), Invoke: 1 * s, Complete: 2 * s, Outcome: history.OK},
//		{Process: 2, Node: "n1", Kind: history.Write, Key: "k3", Input: history.Ints(57), Invoke: 3 * s, Complete: 4 * s, Outcome: history.OK},
//		{Process: 7, Node: "n3", Kind: history.Read, Key: "k3", Output: history.Ints(41), Invoke: 6 * s, Complete: 7 * s, Outcome: history.OK},
//	}}}
//	result := checker.Check(ctx, run, checker.Register, checker.Options{})
//	fmt.Println(result.Verdict)                // invalid
//	fmt.Println(result.Violations[0].Sentence) // p7 read k3 = 41 via n3 at 6.000 s, 2.000 s after k3 = 57 had been acknowledged to p2 via n1.
//
// It needs no cluster, so it can be used alone, on
// a history from anywhere. ModelOf holds a history against a porcupine.Model of your own,
// CheckOperations judges Porcupine's own operations, Compose makes one model of several,
// and a Stream watches registers while a history is being made.
//
// # Verdicts
//
// Valid and Invalid are proven, everything else is Unknown: an exhausted budget, a
// cancelled context, an operation that the model does not know, overlapping
// operations of one process on a lock. Result.Reason says which, and what to do.
// Result.Decisions name the engine that decided each key. A Violation has operations
// that Porcupine, on these alone, has found not linearizable (Herlihy & Wing,
// "Linearizability: a correctness condition for concurrent objects", TOPLAS 12(3), 1990);
// what it does not confirm is not told, unless a ModelFunc says so. Package anomaly says what each anomaly is, and how
// stale reads and lost commits are counted.
//
// # What an operation says
//
// An acknowledged operation took effect at one moment of its closed interval. A
// failed one never did. One of unknown outcome may take effect at any moment after
// its invocation, or never: it returns at infinity. If it only observes, it says
// nothing.
//
// A register holds nothing until it is written. A failed compare-and-set that
// recorded what it saw instead is a read of that; one that did not, and failed
// without an error, says that the register held anything else than it expected, or
// nothing; with an error it says nothing. A compare-and-set of a value for itself
// is a read of it.
//
// # Models and engines
//
// Keys are independent objects, so each is judged alone.
//
//	Register  read, write, compare-and-set     zones        n log n
//	                                           search       exponential at worst
//	Set       add, read all                    polynomial   reads × elements
//	Counter   increment, read                  polynomial   n log n, equal increments
//	                                           search,      exponential at worst
//	                                           porcupine
//	Queue     enqueue, dequeue; FIFO           polynomial   n log n
//	TotalQueue  the same, in no order          polynomial   n log n
//	AtLeastOnceQueue  the same, redelivered    polynomial   n
//	VersionedRegister  as Register, versions   porcupine    exponential at worst
//	Lock, ReentrantLock  acquire, release,     polynomial   n log n
//	          use; tokens
//	Mutex     acquire, release; no expiry      polynomial   n log n
//	EventualSet  as Set, stale reads allowed   polynomial   elements that were read
//	EventualCounter  as Counter, likewise      polynomial   sums of unknown increments
//	Kafka     send, poll, assign, subscribe    polynomial   n log n
//	Bank(Of)  transfer, read all               polynomial   n log n, of the bank property
//	                                           search,      exponential at worst, of an order
//	                                           porcupine
//	IDs       generate                         polynomial   n log n
//	Log       append, read log                 polynomial   entries that were read or missed
//	AtomicCommit  commit, decisions            polynomial   transactions × participants
//	Transactions  txn, on lists, registers     polynomial   elements that were read
//	KV        get, put, delete, range, txn     polynomial   nearly n, with revisions
//	                                           search       exponential at worst
//	Watch     as KV, and watches               as KV
//	Lease     grant, renew, get                polynomial
//	ModelOf   any of Porcupine's               search,      exponential at worst
//	                                           porcupine
//
// To decide is NP-complete in general (Gibbons & Korach, "Testing shared memories",
// SIAM J. Comput. 26(4), 1997). What is not exponential here needs an assumption on the
// history: that no value is written, added or enqueued twice, or that all increments are
// equal. Where it does not hold, registers, counters and transactions are searched,
// and sets and queues left unknown. The theory and the proofs stand beside the code, in
// the packages of checker/internal: zones after Gibbons & Korach, search after Lowe, court
// around Porcupine, one a model.
//
// Options.Engine forces an engine; else each key gets the first that is exact for it.
// Options.Budget bounds time and memory. When the time is over, what has been
// decided counts, and all other keys are unknown; so is a key whose search would
// outgrow the memory, while the others go on.
//
// The polynomial methods for sets, counters, queues, locks, banks and IDs follow Lee and Mathur (arXiv 2410.04581) and
// Abdulla et al. (arXiv 2509.17795). Banks and counters with unequal increments also get a beam search, which a replay
// verifies, and which can only prove that a history is valid. KV and Watch replay the updates in the order of their revisions,
// and search for the places of unknown ones. Without revisions, Watch orders events by real time and unique values.
//
// # Trials
//
// A run of this harness, unlike a history from elsewhere, says what else happened, and
// promises more: that clients used all that the workload has, and looked for what they
// had stored. So Check asks more of it.
//
//   - A node that ended by itself, a line in a log that the target's patterns forbid,
//     and a cluster that served no read, or no update, in all its time for recovery
//     are violations, though no operation is their witness. A claim can admit them.
//   - An acknowledged update is covered if, after the faults were healed and after its
//     acknowledgement, a read of its key, or of the whole set, succeeded, or a dequeue
//     found its queue empty, through any node. Ids and locks need no cover. If an
//     update is not covered, if a node did not serve again, or if the final phase is
//     missing, the verdict is Unknown unless it is Invalid, and Result.Gaps say why.
//   - A run in which hardly any operations were answered before the faults or between them, or in
//     which none of 20 or more operations of some kind was acknowledged, is Vacuous unless it is Invalid: it
//     tested nothing, and is no pass.
//   - So is a run with a fault family that was asked for by name and could not reach the
//     system, such as a power loss of a disk that saw no write. Result.Coverage has the
//     evidence for each family.
package checker
