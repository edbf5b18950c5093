package checker

import (
	"context"
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/models/banks"
	"github.com/rashomon-io/rashomon/checker/internal/models/commits"
	"github.com/rashomon-io/rashomon/checker/internal/models/counters"
	"github.com/rashomon-io/rashomon/checker/internal/models/ids"
	"github.com/rashomon-io/rashomon/checker/internal/models/locks"
	"github.com/rashomon-io/rashomon/checker/internal/models/logs"
	"github.com/rashomon-io/rashomon/checker/internal/models/model"
	"github.com/rashomon-io/rashomon/checker/internal/models/queues"
	"github.com/rashomon-io/rashomon/checker/internal/models/registers"
	"github.com/rashomon-io/rashomon/checker/internal/models/sets"
	"github.com/rashomon-io/rashomon/checker/internal/models/transactions"
	"github.com/rashomon-io/rashomon/checker/internal/models/versions"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/modeltable"
	"github.com/rashomon-io/rashomon/internal/analysis/policy"
)

// Register is the model of registers: read, write, compare-and-set, create-if-absent
// and delete, each key by itself.
var Register = Model{
	name:    modeltable.Register.Name,
	kinds:   modeltable.Register.Operations,
	step:    stepRegister,
	engines: []Engine{Zones, Search, Porcupine},
	packed:  true,
	judge: func(ctx context.Context, run *history.Run, options Options, result *draft) {
		result.take(registers.Decide(ctx, run, options.Budget.court(), string(options.Engine)))
		if run.History.SessionsOnly && !policy.Of(run.Manifest.Claim).IgnoresRealTime() { // All operations seem concurrent.
			result.leave("The history has sessions but no real-time order; claim a guarantee that needs none, such as --claim sequential.")
		}
	},
}

// VersionedRegister is the model of registers that tell the version of what they
// hold: read, write and compare-and-set, each key by itself. A read outputs
// [version, value], or [version] if it found nothing, with history.NoVersion for a
// version that was not told; an update that tells its version outputs that.
//
// One order must explain values, as those of Register, and versions: each update
// has a greater version than all before it, and a read shows that of the last
// update. Versions may have gaps, for some stores count all their updates alike.
// Result.StaleReads are those that versions tell.
var VersionedRegister = Model{
	name:      modeltable.VersionedRegister.Name,
	versioned: modeltable.VersionedRegister.Versioned,
	kinds:     modeltable.VersionedRegister.Operations,
	engines:   []Engine{Porcupine},
	ask:       versions.Forms,
	judge: func(ctx context.Context, run *history.Run, options Options, result *draft) {
		result.take(versions.Decide(ctx, run, options.Budget.court()))
	},
}

// Set is the model of sets: add, remove and read-all, each key by itself.
// Without removes, elements must be unique: added at most once, failed adds apart. As in Jepsen's
// set-full, each element is followed alone. It is known from the earliest completion of
// its acknowledged add or of a read that shows it, and every acknowledged read that is
// invoked after that must show it.
//
//   - ok: known, and no read that had to show it misses it, and some read shows it.
//   - lost: known, missed by a read that had to show it, and shown by none that
//     completed after that, or after the final phase began, whichever is
//     earlier. (Jepsen compares invocations; an overlapping read that shows the
//     element is given the benefit of the doubt here.) A run that was cut off
//     before its final phase loses nothing: later reads might have shown it.
//   - stale: known, missed by a read that had to show it, and not lost. That read is
//     stale, and so is one that misses what is lost, but was shown after it had been
//     missed there.
//   - never read: acknowledged, and no read either shows it or had to.
//   - unexpected: shown by a read that completed before its add was invoked, or
//     without any add that did not fail.
//   - recovered: of unknown outcome, shown, and not lost; also counted as ok or stale.
//
// Two reads that each miss what the other shows make it invalid, too.
//
// A removed element that all final reads show is a value resurrected, and also a lost commit.
var Set = Model{
	name:    modeltable.Set.Name,
	kinds:   modeltable.Set.Operations,
	step:    stepSet,
	engines: []Engine{Polynomial},
	judge: func(ctx context.Context, run *history.Run, options Options, result *draft) {
		answer, set := sets.Decide(ctx, run, options.Budget.court())
		result.Notes = append(result.Notes, sets.Repeats(run, answer)...)
		result.take(answer)
		result.Set = set
	},
}

// Counter is the model of counters: increment and read, each key by itself. A
// counter starts at 0; a read without output saw 0. If all increments are equal, the
// verdict takes n log n steps. If not, deciding is NP-hard, since a read asks for a
// subset with its sum: what bounds and divisors do not find is left to a search.
//
// A value is a wrong count if no subset of the increments that had been invoked
// gives it, as far as sums of all and divisors can tell. Any other read outside its
// bounds misses something that it had to count, and is a stale read, unless what
// it misses is lost.
//
// What a counter of non-negative increments had reached is lost, as an element of a
// set is, if the read that was invoked last had to count it and does not, and no
// read does that completed after this one was invoked, or after the final phase
// began; in a run that was cut off before that, nothing is. LostCommits is the least
// number of increments that amount to it.
var Counter = Model{
	name:    modeltable.Counter.Name,
	kinds:   modeltable.Counter.Operations,
	step:    stepCounter,
	engines: []Engine{Polynomial, Porcupine},
	judge: func(ctx context.Context, run *history.Run, options Options, result *draft) {
		answer, totals := counters.Decide(ctx, run, options.Budget.court(), string(options.Engine))
		result.take(answer)
		result.Counter = totals
	},
}

// Queue is the model of FIFO queues: enqueue and dequeue, each key by itself. A
// dequeue without output found the queue empty. Elements must be unique:
// enqueued at most once, failed enqueues apart. The verdict is exact, also with
// operations of unknown outcome, and takes n log n steps.
//
//   - phantom read: an element is dequeued that was never enqueued, or before.
//   - dequeued twice: an element is.
//   - out of order: a was enqueued before b, and b was dequeued, but a never or
//     only after b; or a dequeue found nothing although, all the time that it took,
//     one element or another was inside.
//   - lost: an element was acknowledged, nobody dequeued it, and a dequeue that was
//     invoked after that found nothing. A dequeue of unknown outcome may have taken
//     it, whenever it was invoked, for nobody knows when it took effect; so what is
//     certain is how many more of them there are than such dequeues.
var Queue = Model{
	name:    modeltable.Queue.Name,
	kinds:   modeltable.Queue.Operations,
	step:    stepQueue,
	engines: []Engine{Polynomial},
	judge: func(ctx context.Context, run *history.Run, options Options, result *draft) {
		answer, queue := queues.Decide(ctx, run, options.Budget.court(), true)
		result.take(answer)
		result.Queue = queue
	},
}

// TotalQueue is the model of queues that keep no order: what goes in must come out,
// once. The operations are those of Queue, elements must be unique, too, and the
// verdict is exact and takes n log n steps. An element that was acknowledged and never
// dequeued is lost, unless a dequeue of unknown outcome may have taken it: a history
// must go on until the queue was drained.
//
// Jepsen's total-queue allows elements that are dequeued twice; see AtLeastOnceQueue.
var TotalQueue = Model{
	name:    Queue.name,
	kinds:   Queue.kinds,
	engines: []Engine{Polynomial},
	ask:     queues.TotalForms,
	judge: func(ctx context.Context, run *history.Run, options Options, result *draft) {
		answer, queue := queues.Decide(ctx, run, options.Budget.court(), false)
		result.take(answer)
		result.Queue = queue
	},
}

// Lock is the model of locks with fencing tokens: acquire, release and use, each
// key by itself. Tokens are optional: an acquire without output, a use without
// input. The verdict is exact and takes n log n steps.
//
// A process that was granted a lock holds it until it gives it back, or is gone.
// Locks that expire are locks all the same: one that expires while its holder is
// alive, and believes in it, is what is to be found, unless the claim has a "lock lease".
//
//   - lock held twice: a hold began while another process certainly held the lock.
//   - token went back: a later hold's token is no greater than an earlier one's.
//   - fence broken: a use was accepted, and called after one with a newer token
//     had returned that was accepted, too.
//
// A refused use is no contradiction, and is counted: the fence has stopped a
// process that believed to hold the lock. So are uses without a token, accepted
// while another process certainly held the lock: nothing would have stopped them.
var Lock = lockModel(false)

// ReentrantLock is Lock, but the process that holds a lock may acquire it again.
var ReentrantLock = lockModel(true)

func lockModel(reentrant bool) Model {
	return Model{
		name:    modeltable.Lock.Name,
		kinds:   modeltable.Lock.Operations,
		engines: []Engine{Polynomial},
		ask: func(witness []history.Operation) []model.Form {
			return []model.Form{locks.FormOf(reentrant, witness)}
		},
		judge: func(ctx context.Context, run *history.Run, options Options, result *draft) {
			answer, lock := locks.Decide(ctx, run, options.Budget.court(), reentrant)
			result.take(answer)
			result.Notes = append(result.Notes, locks.SuggestLease(run, answer.Violations)...)
			result.Lock = lock
		},
	}
}

// Bank is the model of a bank of so many accounts, numbered from 0, each with
// balance in the beginning: transfers move an amount that the one account holds to
// the other, and a read-all outputs the balances of all, of one moment. BankOf is
// that of any other bank.
//
// To decide whether one order explains all transfers and reads is NP-hard. As
// Jepsen's bank, this model therefore asks for less, and decides that exactly:
//
//   - every read's balances sum up to what was there in the beginning,
//   - none of them is negative, unless the bank admits it,
//   - each account has one,
//
// and adds, because it is as cheap, that each account alone is a counter whose reads
// keep their bounds (see Counter), so that snapshots that are too old are found if
// a balance tells. All of these follow from strict serializability, so invalid
// means that no order explains the history. Valid means that the bank property
// holds; whether there is an order is decided too if a search finds out in a third
// of the budget. Result.Bank.Ordered tells, and so does the Decision.
//
// A wrong sum, a negative balance and none at all are wrong counts, as is a balance that no
// subset of the transfers gives. A balance out of its bounds is a stale read. What
// only a search finds out is a stale read too, and counts as one, if another search
// orders all operations once each read may be of any moment before it completed. Lost
// commits are the fewest transfers that explain the final balances.
func Bank(accounts int, balance int64) Model {
	bank := BankRules{Accounts: accounts}
	if accounts <= banks.MaxAccounts { // else it is refused
		bank.Balances = slices.Repeat([]int64{balance}, max(0, accounts))
	}
	return BankOf(bank)
}

// BankRules say what is known of a bank.
type BankRules struct {
	// Accounts is how many there are, from 1 to 1000.
	Accounts int
	// Balances are what each holds in the beginning, from -2^40 to 2^40;
	// history.NoBalance says that there is no such account. Nil means that only their
	// Total is known: the bank property alone is decided then.
	Balances []int64
	Total    int64
	// Negative: balances may be.
	Negative bool
}

// BankOf is the model of a bank by its rules; see Bank.
func BankOf(rules BankRules) Model {
	return Model{
		name:     modeltable.Bank.Name,
		balances: rules.Balances,
		kinds:    modeltable.Bank.Operations,
		engines:  []Engine{Polynomial, Porcupine},
		ask:      func(witness []history.Operation) []model.Form { return banks.Forms(banks.Rules(rules), witness) },
		judge: func(ctx context.Context, run *history.Run, options Options, result *draft) {
			answer, bank := banks.Decide(ctx, run, options.Budget.court(), string(options.Engine), banks.Rules(rules))
			result.take(answer)
			result.Bank = bank
			result.markBankRealTime(ctx, run, options.Budget, rules)
		},
	}
}

// IDs is the model of generators of unique ids, each key by itself. A history is
// linearizable iff no two acknowledged operations got the same id; one of unknown
// outcome tells nobody which id it got, so it takes part in nothing.
var IDs = Model{
	name:    modeltable.IDs.Name,
	kinds:   modeltable.IDs.Operations,
	step:    stepIDs,
	engines: []Engine{Polynomial},
	judge: func(ctx context.Context, run *history.Run, options Options, result *draft) {
		answer, ids := ids.Decide(ctx, run, options.Budget.court())
		result.take(answer)
		result.IDs = ids
	},
}

// Log is the model of logs: append and read-log, each key by itself. An append tells the
// offset that its value got; a read returns the first entries from an offset on, and fewer
// than it asked for only if the log ended there. Values must be unique: appended at most once,
// failed appends apart. The verdict is exact, and takes about as many steps as entries
// were read or missed.
//
//   - lost commit: an entry that was acknowledged or seen is missed by a read that had to show
//     it, and shown by none that completed after that, as with Set. If there is a final phase,
//     a read of that must miss it, for most reads are only about what is new.
//   - stale read: it is missed, and not lost; or a read shows what stands behind an entry, and
//     not the entry.
//   - phantom read: a value is read that was never appended, or before.
//   - offset reused: two values stand at one offset.
//   - appended twice: one value stands at two.
//   - offset went back: an append got a smaller offset than an entry that had been known
//     before it was invoked.
//   - gap: a read shows entries on both sides of offsets that have none. Some systems promise
//     no more than growing offsets; their claims admit it.
var Log = Model{
	name:    modeltable.Log.Name,
	kinds:   modeltable.Log.Operations,
	engines: []Engine{Polynomial},
	judge: func(ctx context.Context, run *history.Run, options Options, result *draft) {
		answer, log := logs.Decide(ctx, run, options.Budget.court())
		result.take(answer)
		result.Log = log
	},
}

// Bounds of AtomicCommit.
const (
	// LeastCommitTimeout is the shortest time-out that a system may have, of whatever makes
	// it abort a transaction that all can commit.
	LeastCommitTimeout = commits.LeastTimeout
	// CommitBound is how long participants may need to decide once all faults are over.
	CommitBound = commits.Bound
)

// AtomicCommit is the model of transactions that several nodes, their participants, commit
// together or not at all: commit, and the decisions that each participant tells. Numbers of
// transactions must be unique in a key. The conditions are those of Bernstein, Hadzilacos
// and Goodman (1987, section 7.3), and each is decided exactly:
//
//   - split decision: one participant has committed a transaction and another has aborted
//     it, or its client was told otherwise.
//   - decision reversed: one participant did both.
//   - forced commit: one was committed that a participant had to refuse, or does not know.
//   - needless abort: one was aborted that all could commit, though no fault was in force
//     or had been for CommitBound, and within less than LeastCommitTimeout, so that no
//     time-out can be the reason.
//   - undecided: a participant that was asked last CommitBound after all faults were over,
//     and after the client's call had ended, had not decided. To be in doubt while a fault
//     lasts is none; it is counted.
var AtomicCommit = Model{
	name:    modeltable.AtomicCommit.Name,
	kinds:   modeltable.AtomicCommit.Operations,
	engines: []Engine{Polynomial},
	ask:     commits.Forms,
	judge: func(ctx context.Context, run *history.Run, options Options, result *draft) {
		answer, figures := commits.Decide(ctx, run, options.Budget.court())
		result.take(answer)
		result.AtomicCommit = figures
	},
}

// Transactions is the model of transactions on lists that are appended to, and on registers
// (history.Transact). Each value may be written once to a key, failed transactions apart.
// Valid means that one order explains them, and keeps real time: they are strictly
// serializable. Result.Transactions names the levels of isolation that they had, and a claim
// may guarantee one of these.
//
// If the claimed level holds, a stronger one that stays open does not make the verdict unknown.
// Lists take about as many steps as elements were read. Registers do not reveal the order of
// their writes, so they need a search, which can run out of time.
var Transactions = Model{
	name:    modeltable.Transactions.Name,
	kinds:   modeltable.Transactions.Operations,
	json:    true,
	engines: []Engine{Polynomial},
	ask:     transactions.Forms,
	judge: func(ctx context.Context, run *history.Run, options Options, result *draft) {
		answer, levels := transactions.Decide(ctx, run, options.Budget.court())
		result.take(answer)
		result.Transactions = levels
	},
}
