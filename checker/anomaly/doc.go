// Package anomaly names what a history can show that no order explains, and what a
// trial can show besides.
//
// A claim names them, and a checker.Result has a [Violation] for each:
//
//	for _, v := range result.Violations {
//		if v.Anomaly == anomaly.StaleRead {
//			fmt.Println(v.Sentence)
//		}
//	}
//
// # Cases
//
// An observer is an acknowledged read or compare-and-set, or a failed
// compare-and-set that recorded what it saw. Its sources are the writes and
// compare-and-sets of the value that it saw, without those that failed and
// those invoked after it completed. Where there are several, nobody knows which
// of them it saw; and nobody knows when an operation of unknown outcome was
// over. A case settles both, for each of them. In a case, an operation is over
// when it was acknowledged, when an observer that saw it completed, or, its
// outcome being unknown, at any moment from its invocation on or never,
// whichever is earliest. It is shown when it was acknowledged, or when an
// observer that saw it completed. An observer saw older than w, a write or
// compare-and-set of another value than it saw, if it saw nothing, if what it
// saw was over before w was invoked, or if w is an acknowledged compare-and-set
// that replaced just that.
//
// Stale reads and lost commits are counted with bounds (counts.Bounds): certain are those of
// every case, possible those of some. With values that are written once they
// differ only by reads of values whose writes have an unknown outcome. A
// linearizable history has none that is certain. Both bounds are exact. An operation that nobody saw and nobody acknowledged was
// promised to nobody, so it makes no read stale. A compare-and-set of a value to
// itself changes nothing, and is a read where it was acknowledged.
//
// # Stale reads
//
// A read is an observer that wrote nothing. In a case, it is stale if it saw
// older than some w that had been shown when the read was invoked; if all there
// is to say is that w replaced what it saw, w must have been acknowledged by
// then. A read that saw something without a source is a phantom read, and not
// stale. Each read is judged by itself. A w that is certainly lost counts only if it was
// seen again after the read was invoked, and never for a final read.
//
// A certainly stale read has an age: from the moment when the first such w was
// shown to the read's invocation, in the case where that is least. Its versions
// are the operations that took effect in every case before the read was
// invoked, and were invoked after what it saw was over; at least one.
//
// Several reads may be at odds although none is stale by itself: one saw the
// newer of two concurrent writes, a later one the older. If the key's whole history
// can be ordered once its reads may be arbitrarily stale, then one of
// the reads was stale, whichever the order was; the violation is a stale read,
// and if none of them is stale by itself it counts as one. Of those that share
// a read, one is counted.
//
// # Lost commits
//
// An acknowledged write or compare-and-set w is lost, in a case, if what was
// seen of its key later was older, in one of two ways.
//
//   - At the end: at least one read of the key was invoked in the final phase,
//     all of those were invoked after w.Complete, and each client's last one through
//     each node saw older than w. A compare-and-set is not such a read.
//   - By a swap: an acknowledged compare-and-set that was invoked after
//     w.Complete saw older than w.
//
// In a trial, the final phase is the last round of final reads, after the system has
// had time to settle. A history without a final phase knows only the second. A value that was duly
// overwritten is not lost. A read that misses a lost commit is told as that of it if
// nobody who completed later had seen it again, and as a stale read if somebody had.
// The witness of a lost commit shows the final read or the swap that proves it.
//
// # Dirty reads
//
// A read may return a write w of unknown outcome, and a later observer a value
// older than w. The violation is a dirty read if the history shows that w was
// rolled back, in one of these ways:
//
//   - An acknowledged compare-and-set, invoked after the read, replaced an older value.
//   - No observer saw w again, and an older value was seen through the read's
//     own node, or by the key's last observer.
//
// Otherwise a lagging replica explains the history equally well, and the
// violation is a stale read. In both cases the later read is counted among the
// stale reads, and a claim that admits stale reads admits the violation.
//
// # Corrupt reads
//
// A corrupt read is a successful answer with data that is not a value of the
// workload: text in place of an integer, or a damaged payload. A well-formed
// value that was never written is a phantom read.
//
// # Resurrected values
//
// A value is resurrected if the delete that removed it is a lost commit. The violation has both names.
//
// # Naming
//
// A name is true of the key's whole history, because a witness may omit the write that
// explains one of its operations. Phantom reads, double swaps and lost commits follow from
// their definitions. The observers at fault are then excused: such a compare-and-set counts
// as a write, and such a read is ignored, as is a read that missed a lost commit. What is left
// is checked in three stages, each of which excuses what it finds:
//
//   - The updates, with reads that may be arbitrarily stale or dirty. A violation is a lost
//     commit of which it may be open which one, or a disorder if swaps depend on each other in a
//     circle. Where values repeat, it can also be a double swap.
//   - The same with the compare-and-sets that failed without reporting a value. A violation is
//     a stale read, or a disorder if the key had never held another value.
//   - Everything. A violation is a stale read or a dirty read.
//
// If a claim does not allow that name, but allows a disorder, a resurrected value or a double swap
// that explains the violation as well, the violation gets the allowed name. If it allows lost commits
// and no stale reads, the updates that reads missed count as lost, provided that none was seen again.
//
// # Counts of other models
//
// The definitions above are of registers. Of a set, stale reads are the reads that
// miss an element which they had to show, and which is not lost or was shown again
// before it was; if there is none, and its reads are at odds all the same, that is one.
// Lost commits are the lost elements. Elements are added once, so both bounds are the
// same. Of a counter and a queue, see the models.
package anomaly
