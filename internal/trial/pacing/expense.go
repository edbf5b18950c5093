package pacing

import (
	"math"
	"time"
)

const (
	// maxExpense is the processor time that simulated nodes may take for each second of virtual time.
	maxExpense = 1
	// maxExcess is by how much they may exceed that, as in a restart, before the rate is lowered.
	maxExcess = 2 * time.Second
	// maxLowering is the largest factor of one step, because a single burst says little about the cost of operations.
	maxLowering = 4
	// minAffordableRate is the limit of all steps, which do not help if the nodes are expensive even when idle.
	minAffordableRate = 10
)

// A spending is the nodes' total processor time at a moment of virtual time.
type spending struct{ at, work time.Duration }

// Afford lowers a derived rate if simulated nodes are expensive. Work is an estimate of all the processor
// time that they have taken until now. If Afford has lowered the rate, it returns their recent processor time
// for each second of virtual time, and otherwise 0. It is called throughout the load, because the cost of an
// operation may grow with the data.
func (c *Calibration) Afford(now, work time.Duration) (expense float64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	elapsed, spent := now-c.spent.at, work-c.spent.work
	excess := spent - maxExpense*elapsed
	if excess <= 0 || c.spent == (spending{}) {
		c.spent = spending{now, work}
		return 0
	}
	if excess <= maxExcess || elapsed == 0 || !c.derived.Rate || c.Rate() <= minAffordableRate {
		return 0
	}
	c.spent, expense = spending{now, work}, spent.Seconds()/elapsed.Seconds()
	c.rate.Store(math.Float64bits(max(twoDigits(c.Rate()/min(2*expense/maxExpense, maxLowering)), minAffordableRate)))
	return expense
}
