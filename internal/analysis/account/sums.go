package account

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// maxAmount keeps sums from overflowing. Nothing is known of an object with a greater update.
const maxAmount = 1 << 36

func (a *Account) addToSum(o *Object, u *Update) {
	if u.Value < -maxAmount || u.Value > maxAmount {
		o.Shape = mixed
		return
	}
	o.bank = u.from >= 0
	o.fromShare = o.bank && a.live
	o.decreases = o.decreases || u.Value < 0
	o.largest = max(o.largest, u.Value, -u.Value)
	switch {
	case o.start != nil:
	case !o.bank:
		o.start = []int64{0}
	case a.live:
		o.start = make([]int64, maxAccounts)
	default:
		o.start = a.rules.Balances
	}
	if a.live && u.Complete != history.Never {
		u.eachChange(len(o.start), func(i int32, amount int64) { o.start[i] += amount })
	} else if u.Value != 0 {
		o.Updates = append(o.Updates, u)
	}
}

// eachChange calls f with the amount that the update adds to each of the first n sums that it changes.
func (u *Update) eachChange(n int, f func(i int32, amount int64)) {
	if u.from >= 0 && int(u.from) < n {
		f(u.from, -u.Value)
	}
	if int(u.to) < n {
		f(u.to, u.Value)
	}
}

// Sums returns the values of a read of a sum. A counter that does not exist is 0.
func (r *Read) Sums() []int64 {
	if len(r.Values) == 0 && !r.Object.bank {
		return []int64{0}
	}
	return r.Values
}

// distances returns how far each sum is from any that contains the updates acknowledged before the deadline. It returns
// nil if missing updates cannot be the reason, as when a bank's total is wrong.
func (r *Read) distances(deadline time.Duration) []int64 {
	o, sums := r.Object, r.Sums()
	if len(sums) == 0 || len(sums) > len(o.start) {
		return nil
	}
	least := slices.Clone(o.start[:len(sums)])
	if o.fromShare {
		for i := range least {
			least[i] += xslices.Total(sums) / int64(len(sums))
		}
	}
	if o.bank && xslices.Total(least) != xslices.Total(sums) || o.OnlyGrows() && sums[0] < 0 {
		return nil
	}
	most := slices.Clone(least)
	for _, u := range o.Updates {
		u.eachChange(len(sums), func(i int32, amount int64) {
			if u.Owed(deadline) || amount < 0 {
				least[i] += amount
			}
			if u.Owed(deadline) || amount > 0 {
				most[i] += amount
			}
		})
	}
	distances := make([]int64, len(sums))
	for i, sum := range sums {
		if sum < least[i] {
			distances[i] = least[i] - sum
		} else if sum > most[i] && !o.OnlyGrows() {
			distances[i] = sum - most[i]
		}
	}
	return distances
}

// gapOfSums returns the fewest updates that amount to the distances.
func (o *Object) gapOfSums(distances []int64, deadline time.Duration) Gap {
	total, each := xslices.Total(distances), o.largest
	if o.bank { // a transfer changes two balances
		each *= 2
	}
	if total <= 0 || each == 0 {
		return Gap{}
	}
	owed := xslices.Filter(o.Updates, func(u *Update) bool { return u.Owed(deadline) })
	return Gap{owed, int((total-1)/each + 1)}
}

// compareSums compares every read with the one that lacks least.
func compareSums(reads []*Read, deadline time.Duration) (c Comparison) {
	o := reads[0].Object
	distance := func(r *Read) int64 { return xslices.Total(r.distances(deadline)) }
	best := reads[0]
	for _, r := range reads[1:] {
		if closer := distance(best) - distance(r); closer > 0 || closer == 0 && slices.Compare(r.Sums(), best.Sums()) > 0 {
			best = r
		}
	}
	c.Best, c.Lost = best, best.Lacks(deadline).possible()
	n := len(best.Sums())
	late, unknown := make([]int64, n), make([]int64, n)
	for _, u := range o.Updates {
		u.eachChange(n, func(i int32, amount int64) {
			if u.Complete == history.Never {
				unknown[i] += max(amount, -amount)
			} else if !u.Owed(deadline) {
				late[i] += max(amount, -amount)
			}
		})
	}
	for _, r := range reads {
		if len(r.Sums()) != n {
			continue
		}
		own, behind := r.distances(deadline), make([]int64, n)
		for i, sum := range r.Sums() {
			apart := max(best.Sums()[i]-sum, sum-best.Sums()[i]) - late[i]
			behind[i] = max(apart-unknown[i], 0)
			if own != nil && c.Lost.Count == 0 {
				behind[i] = max(behind[i], min(apart, own[i]))
			}
		}
		if gap := o.gapOfSums(behind, deadline).possible(); gap.Count > 0 {
			c.Behind = append(c.Behind, Behind{Read: r, Ahead: best, Gap: gap})
		}
	}
	return c
}

// possible returns the gap, or none if there are too few updates to explain it.
func (g Gap) possible() Gap {
	if g.Count > len(g.Updates) {
		return Gap{}
	}
	return g
}
