package mix

import (
	"cmp"
	"maps"
	"math"
	"math/rand/v2"
	"path"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
	"github.com/rashomon-io/rashomon/internal/node/sites"
)

// A knownSite is a site with a trial that has visited it. A rare site needs certain faults, settings or
// operations, so a seed that aims at it starts from that trial's configuration.
type knownSite struct {
	sites.Visits // in that trial
	trial        *plan
	cost         float64 // of that trial
	failed       bool    // whether that trial had a violation
	visitors     int     // the number of trials that visited it
	common       bool    // whether more than a third did, and it needs no old cluster
}

func (k knownSite) total() float64 { return float64(k.Starting + k.Running) }

// A siteTable has a random one of the trials that visited each site.
type siteTable map[sites.Site]knownSite

// oddity ranks trials by how badly they suit a seed that aims at one of their sites.
func (k knownSite) oddity() (rank int) {
	const hasSiteTriggers, isOld, hasFailed = 1, 2, 4 // each is worse than those before it together
	if k.failed {
		return hasFailed
	}
	if k.trial.Age > 0 {
		rank += isOld
	}
	if k.trial.faults.siteTriggers() > 0 || k.trial.faults.has(fault.isEpisode) {
		rank += hasSiteTriggers
	}
	return rank
}

// add notes the visits of a trial.
func (table siteTable) add(trial plan, visits []sites.Visits, cost float64, failed bool) {
	random := newRandom(^trial.Seed)
	for _, v := range visits {
		if _, err := faulttext.ParsePoint(pointAt(v.Site).String()); err != nil {
			continue
		}
		k, known := table[v.Site]
		k.visitors++
		next := knownSite{Visits: v, trial: &trial, cost: cost, failed: failed, visitors: k.visitors}
		switch {
		case !known || next.oddity() < k.oddity():
			k = next
		case next.oddity() == k.oddity() && random.IntN(k.visitors) == 0:
			k = next
		}
		table[v.Site] = k
	}
}

// pointAt returns the first visit of a site. The file's directory is nearly always enough to identify it.
func pointAt(site sites.Site) faulttext.Point {
	return faulttext.Point{File: path.Join(path.Base(path.Dir(site.File)), path.Base(site.File)), Line: site.Line}
}

// weighted returns the sites in a fixed order, with their weights.
func (table siteTable) weighted(trials []yield) []option[knownSite] {
	sorted := slices.SortedFunc(maps.Values(table), func(a, b knownSite) int {
		return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line), cmp.Compare(a.Kind, b.Kind))
	})
	usualCost := meanCost(trials)
	return xslices.Map(sorted, func(k knownSite) option[knownSite] {
		k.common = 3*k.visitors > len(trials) && k.trial.Age == 0
		return option[knownSite]{value: k, weight: k.weight(usualCost)}
	})
}

// weight favors a site with few visits, because timed faults already interrupt the frequent ones.
func (k knownSite) weight(usualCost float64) int {
	const (
		scale          = 10_000 // so that little is lost in rounding
		fewVisits      = 16     // Sites with fewer are about equal.
		libraryPenalty = 6      // Most sites in libraries are those of logging, metrics and RPC.
		startPenalty   = 3      // Nothing competes with initialization, whereas recovery changes files.
		rareBonus      = 3
	)
	weight := scale / math.Log2(fewVisits+k.total()) / max(k.cost/usualCost, 1)
	if !k.Own && !k.Kind.IsFile() {
		weight /= libraryPenalty
	}
	if k.Running == 0 && !k.Kind.IsFile() {
		weight /= startPenalty
	}
	if !k.common {
		weight *= rareBonus
	}
	return 1 + int(weight)
}

// aim gives a fault its timing and its point at the site. Together, count such faults leave the system time to serve.
func (k knownSite) aim(random *rand.Rand, f fault, duration time.Duration, count int) fault {
	length := span{ms, 100 * ms}.choose(random)
	gap := span{duration / 16, duration / 4}.choose(random) * time.Duration(count)
	if !f.restarts() {
		length = span{2 * ms, max(duration/4, 10*ms)}.choose(random) // from that of a sync to that of an election
		leastGap := length * time.Duration(2+count/2)
		gap = max(span{duration / 40, duration / 4}.choose(random), leastGap)
	}
	if f.Mode == sites.Cut { // which is over at once
		length = 0
	}
	point := pointAt(k.Site)
	point.After = f.Shape != sites.FailedCall && either(random)
	// The first visit is usually as good as any, because the wait begins at a random time.
	if !usually(random) {
		point.Visit = k.laterVisit(random, duration)
	}
	f.Trigger.Site = point.String()
	return f.timed(length, rounded(gap))
}

// laterVisit chooses a visit that reaches into a loop, such as one that replays a log. It should come within half a second.
func (k knownSite) laterVisit(random *rand.Rand, duration time.Duration) int {
	const leastVisits, mostVisits = 3, 100
	perSecond := k.total() / max(duration.Seconds(), 1)
	latest := clamp(perSecond/2, leastVisits, mostVisits)
	return int(math.Round(math.Pow(latest, random.Float64())))
}
