package checker

import (
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/checker/counts"
	"github.com/rashomon-io/rashomon/checker/statistics"
	"github.com/rashomon-io/rashomon/harness/history"
)

// Deprecated: Use [anomaly.Name].
type Anomaly = anomaly.Name

// Deprecated: Use [anomaly.Violation].
type Violation = anomaly.Violation

// Deprecated: Use [counts.Bounds].
type Bounds = counts.Bounds

// Deprecated: Use [counts.Loss].
type Loss = counts.Loss

// Deprecated: Use [counts.Sides].
type SideAnomalies = counts.Sides

// Deprecated: Use [counts.Staleness].
type Staleness = counts.Staleness

// Deprecated: Use [counts.Bank].
type BankResult = counts.Bank

// Deprecated: Use [counts.Counter].
type CounterResult = counts.Counter

// Deprecated: Use [counts.IDs].
type IDsResult = counts.IDs

// Deprecated: Use [counts.Lock].
type LockResult = counts.Lock

// Deprecated: Use [counts.Queue].
type QueueResult = counts.Queue

// Deprecated: Use [counts.Set].
type SetResult = counts.Set

// Deprecated: Use [statistics.LeaderChange].
type LeaderChange = statistics.LeaderChange

// Deprecated: Use [statistics.Service].
type Service = statistics.Service

// Deprecated: Use [statistics.Slice].
type Slice = statistics.Slice

// Deprecated: Use [statistics.Statistics].
type Statistics = statistics.Statistics

// Deprecated: Use the constants of the same names in package [anomaly].
const (
	StaleRead     = anomaly.StaleRead
	LostCommit    = anomaly.LostCommit
	PhantomRead   = anomaly.PhantomRead
	DoubleSwap    = anomaly.DoubleSwap
	Resurrected   = anomaly.Resurrected
	Disorder      = anomaly.Disorder
	WrongCount    = anomaly.WrongCount
	OutOfOrder    = anomaly.OutOfOrder
	DequeuedTwice = anomaly.DequeuedTwice
	HeldTwice     = anomaly.HeldTwice
	TokenWentBack = anomaly.TokenWentBack
	FenceBroken   = anomaly.FenceBroken
	DuplicateID   = anomaly.DuplicateID
)

// Measure computes the statistics of a run.
//
// Deprecated: Use [statistics.Measure].
func Measure(run *history.Run) statistics.Statistics { return statistics.Measure(run) }
