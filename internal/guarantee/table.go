// Package guarantee has the table of the guarantees that a claim can name, and their parser.
//
// Package history parses claims, so this package cannot import it or anything that does. A row therefore names a class
// of anomalies, which package policy expands, and a method of [Checks], which the checker implements.
package guarantee

import (
	"context"
	"slices"
	"strings"
	"time"
)

// Rules are the columns of the table, apart from the check.
type Rules struct {
	// Name is the guarantee without its bound. Package history has constants for most.
	Name string
	// Bare means that a claim may have the name alone. With a bound, the claim has Prefix and then that bound.
	Bare   bool
	Prefix string
	Bound  Bound
	// Example is a bound to show in error messages.
	Example string

	// Allows is what the guarantee allows in a claim that lists no expected anomalies.
	Allows Class
	// Limits means that the check limits those anomalies, so they are allowed beside the expected ones too.
	Limits bool
	// LimitsLoss means that the guarantee says which updates may be lost.
	LimitsLoss bool
	// Reorders means that a replica may replace an update by one that was made earlier.
	Reorders bool
	// StaleSnapshots means that transactions may read old snapshots.
	StaleSnapshots bool
	// Timeless means that the guarantee says nothing about real time.
	Timeless bool
	// PerSession means that it constrains what one process observes by the other operations of that process.
	PerSession bool
	// AnyValue means that the guarantee can hold even if reads return data that nobody wrote.
	AnyValue bool

	// WithoutClients means that a trial can show it even if it has no workload of single operations.
	WithoutClients bool
	// Workloads are those whose histories can show it.
	Workloads Workloads
	// Needs is what a trial must do to exercise it.
	Needs Needs
}

// A Bound is the kind of limit that follows a guarantee's name.
type Bound int

// The kinds of bounds.
const (
	NoBound Bound = iota
	Duration
	Versions
)

// A Class is a set of anomalies.
type Class int

// The classes of anomalies that a guarantee can allow.
const (
	// Order has the anomalies about which value was seen when, but not about one that nobody wrote.
	Order Class = iota
	// Nothing is allowed, whatever the claim's other guarantees allow without limits.
	Nothing
	// Failover has the anomalies of a system that has two primaries for a while, or continues from an earlier state.
	Failover
	// Unrefuted has the anomalies of transactions that do not refute the isolation level, and those of Order.
	Unrefuted
	// Unaffected is for a guarantee that says nothing about what operations return. The rest of the claim decides that.
	Unaffected
)

// Needs is a set of things that a trial does only if a guarantee needs them.
type Needs uint

// What a trial can do for a guarantee.
const (
	// Agreement is a long wait for replicas that still disagree at the end.
	Agreement Needs = 1 << iota
	// UnreadKeys are left alone until the end, so that reading cannot repair them.
	UnreadKeys
	// Removes take elements out of a set, also while they are added again.
	Removes
	// SmallClockErrors leave the order of writes testable.
	SmallClockErrors
	// HealthyPhase runs the load again on fresh keys after the recovery.
	HealthyPhase
	// CalmForBound is a period without faults that is longer than the bound.
	CalmForBound
	// OldUpdates are read again when they are older than the bound.
	OldUpdates
	// FaultsApart are faults whose starts and ends are further apart than the bound.
	FaultsApart
	// LongFault is a fault that outlasts the bound, and a wait for recovery that does so too.
	LongFault
	// Leaders are asked for throughout the trial, and are cut off and paused for longer than the bound.
	Leaders
	// LateEffects are awaited for as long as the bound, under clock errors that are small enough to wait out.
	LateEffects
	// NoRepeats is such a wait even if nothing is missing, because a retry may repeat an effect.
	NoRepeats
	// LongHolds are locks that are released only after the bound.
	LongHolds
)

// Data is a set of the sorts of data that histories can be about. Package modeltable says which a model has.
type Data uint

// The sorts of data that guarantees distinguish.
const (
	Registers Data = 1 << iota
	Sets
	Counters
	KeyValues
	Transactions
	LeasedLocks
	// Accounted is any data whose reads show which updates they contain.
	Accounted
)

// Workloads are those to which a guarantee applies. The zero value has all.
type Workloads struct {
	// data has the sorts of which a workload must have one.
	data Data
	// refusal says why another model will not do. It may contain that model's name as {model}.
	refusal string
}

var (
	registers = Workloads{Registers, "the check needs a register workload, not a {model} workload"}
	sets      = Workloads{Sets, "the check needs a set workload"}
	locks     = Workloads{LeasedLocks, "the check needs the lock workload"}
	counters  = Workloads{Counters, "the check needs a counter workload"}
	readable  = Workloads{
		Registers | Sets | Counters | KeyValues,
		"the check needs a register, set, counter or kv workload, not a {model} workload",
	}
	transactions = Workloads{Transactions, "the check needs a transactional workload"}
	ordered      = Workloads{Registers | Transactions, "the check needs a register or transactional workload"}
	accounted    = Workloads{Accounted, "the reads of this {model} workload do not show which updates they contain"}
	replicated   = Workloads{Accounted | Sets | Counters, accounted.refusal}
)

// Checks has the functions that decide guarantees. Each returns what a run showed of one, as an F.
type Checks[F any] interface {
	Linearizable(context.Context, Guarantee) F
	Sequential(context.Context, Guarantee) F
	Session(context.Context, Guarantee) F
	Staleness(context.Context, Guarantee) F
	Converges(context.Context, Guarantee) F
	CounterBounds(context.Context, Guarantee) F
	LastWriterWins(context.Context, Guarantee) F
	AddWins(context.Context, Guarantee) F
	WhenHealthy(context.Context, Guarantee) F
	LosesAtMost(context.Context, Guarantee) F
	Isolation(context.Context, Guarantee) F
	Causal(context.Context, Guarantee) F
	Available(context.Context, Guarantee) F
	OneLeader(context.Context, Guarantee) F
	Work(context.Context, Guarantee) F
	Lease(context.Context, Guarantee) F
}

type row[F any] struct {
	Rules
	check func(Checks[F], context.Context, Guarantee) F
}

// table returns a row for each guarantee. docs/reference/guarantees.md says what they mean.
func table[F any]() []row[F] {
	session := func(name string) row[F] {
		return row[F]{Rules{Name: name, Bare: true, Timeless: true, PerSession: true, Workloads: readable}, Checks[F].Session}
	}
	level := func(name string, timeless bool) row[F] {
		return row[F]{Rules{Name: name, Bare: true, Allows: Unrefuted, Timeless: timeless, Workloads: transactions}, Checks[F].Isolation}
	}
	work := func(name string, needs Needs) row[F] {
		return row[F]{Rules{
			Name: name, Bare: true, Prefix: name + " within ", Bound: Duration, Example: "1m",
			Limits: true, LimitsLoss: true, Workloads: sets, Needs: needs,
		}, Checks[F].Work}
	}
	const timeless, inRealTime = true, false
	return []row[F]{
		{Rules{Name: "linearizable", Bare: true, Allows: Nothing}, Checks[F].Linearizable},
		{Rules{Name: "sequential", Bare: true, Timeless: true, PerSession: true, Workloads: registers}, Checks[F].Sequential},
		{Rules{Name: "linearizable writes", Bare: true, Workloads: registers}, Checks[F].Staleness},
		session("monotonic reads"),
		session("read your writes"),
		session("monotonic writes"),
		session("writes follow reads"),
		{Rules{
			Name: "stale by at most a time", Prefix: staleBy, Bound: Duration, Example: "500ms",
			Workloads: readable, Needs: OldUpdates,
		}, Checks[F].Staleness},
		{Rules{
			Name: "stale by at most some versions", Prefix: staleBy, Bound: Versions, Example: "2 versions",
			Workloads: readable,
		}, Checks[F].Staleness},
		{Rules{
			Name: "converges", Bare: true, Prefix: "converges within ", Bound: Duration, Example: "2s",
			StaleSnapshots: true, AnyValue: true,
			Workloads: replicated, Needs: Agreement | UnreadKeys | CalmForBound,
		}, Checks[F].Converges},
		{Rules{Name: "counter bounds", Bare: true, Workloads: counters}, Checks[F].CounterBounds},
		{Rules{
			Name: "last writer wins", Bare: true, Prefix: "last writer wins within ", Bound: Duration, Example: "1s",
			Limits: true, LimitsLoss: true, Reorders: true, StaleSnapshots: true,
			Workloads: accounted, Needs: Agreement | UnreadKeys | SmallClockErrors,
		}, Checks[F].LastWriterWins},
		{Rules{
			Name: "add wins", Bare: true,
			Limits: true, LimitsLoss: true, Reorders: true,
			Workloads: sets, Needs: Agreement | Removes,
		}, Checks[F].AddWins},
		{Rules{
			Name: "linearizable when healthy", Bare: true,
			Allows: Failover, Limits: true,
			Needs: Agreement | HealthyPhase,
		}, Checks[F].WhenHealthy},
		{Rules{
			Name: "loses at most", Prefix: "loses at most ", Bound: Duration, Example: "3s",
			Allows: Failover, Limits: true, LimitsLoss: true,
			Workloads: accounted, Needs: Agreement | FaultsApart,
		}, Checks[F].LosesAtMost},
		{Rules{
			Name: "unavailable for at most", Prefix: "unavailable for at most ", Bound: Duration, Example: "10s",
			Allows: Unaffected, Timeless: true, AnyValue: true, WithoutClients: true, Needs: LongFault,
		}, Checks[F].Available},
		{Rules{
			Name: "one leader", Bare: true, Prefix: "one leader within ", Bound: Duration, Example: "5s",
			Allows: Unaffected, Timeless: true, AnyValue: true, WithoutClients: true, Needs: Leaders,
		}, Checks[F].OneLeader},
		work("at least once", LateEffects),
		work("exactly once", LateEffects|NoRepeats),
		{Rules{
			Name: "lock lease", Prefix: "lock lease of ", Bound: Duration, Example: "2s",
			Allows: Unaffected, Timeless: true, AnyValue: true, Workloads: locks, Needs: LongHolds,
		}, Checks[F].Lease},
		level("read uncommitted", timeless),
		level("read committed", timeless),
		level("monotonic atomic view", timeless),
		level("read atomic", timeless),
		{Rules{Name: "causal", Bare: true, Allows: Unrefuted, Timeless: true, PerSession: true, Workloads: ordered}, Checks[F].Causal},
		level("snapshot isolation", timeless),
		level("strong session snapshot isolation", timeless),
		level("strong snapshot isolation", inRealTime),
		level("repeatable read", timeless),
		level("serializable", timeless),
		level("strong session serializable", timeless),
		level("strict serializable", inRealTime),
	}
}

// A Guarantee is one entry of a claim.
type Guarantee struct {
	Rules
	// Text is how the claim spells it.
	Text string
	// Time or Versions is the bound, if it has one.
	Time     time.Duration
	Versions int
}

// IsLevel reports whether the guarantee is an isolation level.
func (r Rules) IsLevel() bool { return r.Allows == Unrefuted }

// Refusal returns why the histories of a model with such data cannot show the guarantee, or "" if they can.
func (r Rules) Refusal(model string, data Data) string {
	if r.Workloads.data == 0 || r.Workloads.data&data != 0 {
		return ""
	}
	return strings.ReplaceAll(r.Workloads.refusal, "{model}", model)
}

// Check calls the check of a guarantee that Parse has accepted.
func Check[F any](ctx context.Context, checks Checks[F], g Guarantee) F {
	rows := table[F]()
	i := slices.IndexFunc(rows, func(r row[F]) bool { return r.Name == g.Name })
	return rows[i].check(checks, ctx, g)
}

// LongestOutlasted returns the longest bound that a trial waits for in order to test it.
func LongestOutlasted(virtual bool) time.Duration {
	if virtual {
		return time.Hour
	}
	return time.Minute
}
