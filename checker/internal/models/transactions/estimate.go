package transactions

import (
	"cmp"
	"slices"

	"github.com/rashomon-io/rashomon/checker/internal/models/model"
)

// The solver is fast if it starts from nearly the right order, which is normally that of the
// acknowledgements. But logs that were joined client by client, or stamped by different clocks, have no useful
// times. The dependencies then say when each transaction ran: shortly after the previous one of its
// process, and somewhat longer after the writes that it read. This file fits times to those lags by least
// squares. The result only guides the search, so it cannot make a verdict wrong.

// A lag is a dependency between two transactions.
type lag struct {
	from, to int32
	kind     kind
}

// The fit solves the least squares problem approximately, and takes the mean lags from the result, several times.
const fits, iterations = 4, 40

// estimatedOrder returns the committed transactions in the order in which they probably ran, or nil if
// the recorded times are plausible. The slice is shared.
func (h *observation) estimatedOrder(g *graph) []int32 {
	if h.estimated {
		return h.estimate
	}
	h.estimated = true
	lags, backwards := h.lags(g)
	if backwards*100 <= len(lags) {
		return nil
	}
	times := earliestTimes(int(g.transactions), lags)
	for range fits {
		fit(times, lags)
	}
	for t := range g.transactions {
		if h.committed[t] {
			h.estimate = append(h.estimate, t)
		}
	}
	slices.SortFunc(h.estimate, func(a, b int32) int { return cmp.Or(cmp.Compare(times[a], times[b]), cmp.Compare(a, b)) })
	return h.estimate
}

// lags returns the direct dependencies, and how many of them contradict the recorded times.
func (h *observation) lags(g *graph) (lags []lag, backwards int) {
	for _, e := range g.edges[:g.begin[g.transactions]] {
		if e.to < g.transactions && e.kind != rw {
			lags = append(lags, lag{e.from, e.to, e.kind})
			if h.acknowledged(e.to) && h.operations[e.to].Complete < h.operations[e.from].Invoke {
				backwards++
			}
		}
	}
	return lags, backwards
}

// earliestTimes returns the length of the longest chain of lags that leads to each transaction. It leaves out
// lags that close a cycle.
func earliestTimes(transactions int, lags []lag) []float64 {
	before := model.Collect(transactions, func(add func(int32, int32)) {
		for _, l := range lags {
			add(l.to, l.from)
		}
	})
	times := make([]float64, transactions) // 0 until a transaction is visited
	type frame struct{ transaction, next int32 }
	var path []frame
	for root := range int32(transactions) {
		if times[root] == 0 {
			times[root], path = 1, append(path, frame{root, 0})
		}
		for len(path) > 0 {
			top := &path[len(path)-1]
			earlier := before.Of(top.transaction)
			switch {
			case int(top.next) == len(earlier):
				path = path[:len(path)-1]
			case times[earlier[top.next]] == 0:
				times[earlier[top.next]], path = 1, append(path, frame{earlier[top.next], 0})
			default:
				times[top.transaction] = max(times[top.transaction], times[earlier[top.next]]+1)
				top.next++
			}
		}
	}
	return times
}

// fit moves the times towards those at which each lag is as close as possible to the mean of its kind. A lag
// is assumed to vary about as much as it is long. The method is that of conjugate gradients, with the diagonal as
// the preconditioner.
func fit(times []float64, lags []lag) {
	var mean, count, weight [then]float64
	for _, l := range lags {
		count[l.kind]++
		mean[l.kind] += (times[l.to] - times[l.from] - mean[l.kind]) / count[l.kind]
	}
	for k := range mean {
		mean[k] = max(mean[k], 0.1)
		weight[k] = 1 / (mean[k] * mean[k])
	}
	n := len(times)
	residual, diagonal, direction, image := make([]float64, n), make([]float64, n), make([]float64, n), make([]float64, n)
	for _, l := range lags {
		pull := weight[l.kind] * (mean[l.kind] - times[l.to] + times[l.from])
		residual[l.to], residual[l.from] = residual[l.to]+pull, residual[l.from]-pull
		diagonal[l.to], diagonal[l.from] = diagonal[l.to]+weight[l.kind], diagonal[l.from]+weight[l.kind]
	}
	for t := range diagonal {
		diagonal[t] = cmp.Or(diagonal[t], 1)
	}
	previous := 1.0
	for range iterations {
		size := 0.0
		for t, r := range residual {
			size += r * r / diagonal[t]
		}
		if size < 1e-6 {
			return
		}
		for t, r := range residual {
			direction[t], image[t] = r/diagonal[t]+size/previous*direction[t], 0
		}
		curvature := 0.0
		for _, l := range lags {
			change := direction[l.to] - direction[l.from]
			pull := weight[l.kind] * change
			image[l.to], image[l.from], curvature = image[l.to]+pull, image[l.from]-pull, curvature+pull*change
		}
		for t := range times {
			times[t] += size / curvature * direction[t]
			residual[t] -= size / curvature * image[t]
		}
		previous = size
	}
}
