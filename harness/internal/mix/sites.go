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
	"github.com/rashomon-io/rashomon/internal/world/sites"
)

// siteShare is the percentage of the seeds that aim a fault at a site, once some are known.
// Of those, freshShare keep only the workload, and perhaps the settings, of the earlier trial. Otherwise the code of a rare
// workload would meet the faults of its first trial again and again.
const (
	siteShare  = 45
	freshShare = 40
)

// A knownSite is a site with a trial that has visited it. A rare site needs certain faults, settings or
// operations, so a seed that aims at it starts from that trial's configuration.
type knownSite struct {
	sites.Visits // in that trial
	trial        *plan
	cost         uint64 // that trial's visits of all sites, which stand for its running time
	candidates   int    // the number of ordinary trials from which it was chosen
	common       bool   // whether most ordinary trials visit it
	failed       bool   // whether that trial had a violation
}

func (k knownSite) total() uint64 { return k.Starting + k.Running }

// A siteTable has a random one of the trials that visited each site.
type siteTable struct {
	sites map[sites.Site]knownSite
	costs []uint64 // of the ordinary trials with visits
}

// add notes the visits of a trial. One that is heavy, aged or itself aimed at sites is not ordinary, and is used
// only for the sites that no other has visited.
//
// Repeating the faults of a failed trial would find its bug again, so its sites get new ones. If they were left
// out, one frequent bug would keep the hunt away from all the code of a workload.
func (table *siteTable) add(trial plan, visits []sites.Visits, failed bool) {
	random, ordinary := siteTableStream.of(trial.Seed), !isHeavy(trial.Trial) && trial.Age == 0 && trial.siteTriggers() == 0
	if failed && !ordinary {
		return
	}
	cost := xslices.Sum(visits, func(v sites.Visits) uint64 { return v.Starting + v.Running })
	if ordinary && cost > 0 {
		table.costs = append(table.costs, cost)
	}
	for _, v := range visits {
		k, known := table.sites[v.Site]
		if _, err := sites.ParsePoint(pointAt(v.Site).String()); err != nil {
			continue
		}
		if ordinary {
			k.candidates++
		}
		if !known || ordinary && random.IntN(k.candidates) == 0 || k.candidates == 0 && cost < k.cost && trial.siteTriggers() <= k.trial.siteTriggers() {
			k.Visits, k.trial, k.cost, k.failed = v, &trial, cost, failed
		}
		table.sites[v.Site] = k
	}
}

// pointAt returns the first visit of a site. The file's directory is nearly always enough to identify it.
func pointAt(site sites.Site) sites.Point {
	return sites.Point{File: path.Join(path.Base(path.Dir(site.File)), path.Base(site.File)), Line: site.Line}
}

// A siteSet has the known sites of each kind, with their weights.
type siteSet map[sites.Kind][]option[knownSite]

// set weights the sites. Timed faults already interrupt the frequent ones, so those with few visits get more.
func (table *siteTable) set() siteSet {
	if len(table.costs) == 0 {
		return nil
	}
	set, usualCost := siteSet{}, slices.Sorted(slices.Values(table.costs))[len(table.costs)/2]
	for _, k := range slices.SortedFunc(maps.Values(table.sites), func(a, b knownSite) int {
		return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line), cmp.Compare(a.Kind, b.Kind))
	}) {
		weight := 10_000 / math.Log2(16+float64(k.total())) / max(float64(k.cost)/float64(usualCost), 1)
		if !k.Own && !k.Kind.IsFile() { // most are those of logging, metrics and RPC
			weight /= 6
		}
		if k.Running == 0 && !k.Kind.IsFile() { // nothing competes with initialization, whereas recovery changes files
			weight /= 3
		}
		if k.common = 2*k.candidates > len(table.costs); k.trial.siteTriggers() < sites.MaxBreakpoints {
			set[k.Kind] = append(set[k.Kind], option[knownSite]{k, 1 + int(weight)})
		}
	}
	return set
}

// A siteAttack is one sort of fault at several sites. A program has hundreds of sites, so one in each seed would be too few.
type siteAttack struct {
	kinds  []option[sites.Kind] // chosen first, because there are far more locks and channels than calls on files
	faults []option[string]
	count  int
}

var (
	stallKinds = []option[sites.Kind]{{sites.Sync, 10}, {sites.Write, 7}, {sites.Read, 1}, {sites.Network, 2}, {sites.Lock, 50}, {sites.Channel, 30}}
	crashKinds = []option[sites.Kind]{{sites.Sync, 32}, {sites.Write, 32}, {sites.Read, 6}, {sites.Network, 2}, {sites.Lock, 18}, {sites.Channel, 10}}

	siteAttacks = []option[siteAttack]{
		{siteAttack{stallKinds, []option[string]{{"pause:goroutine", 1}}, 10}, 45},
		{siteAttack{crashKinds, []option[string]{{"powerloss:writer", 5}, {"powerloss:all", 3}, {"kill:writer", 4}}, 4}, 42},
		{siteAttack{[]option[sites.Kind]{{sites.Sync, 1}, {sites.Write, 1}}, []option[string]{{"eio:call", 1}}, 3}, 8},
		{siteAttack{stallKinds, []option[string]{{"partition:writer", 1}}, 2}, 5},
	}
)

// choose returns a site of one of the kinds that passes the filter, or false if there is none.
func (set siteSet) choose(random *rand.Rand, kinds []option[sites.Kind], keep func(knownSite) bool) (knownSite, bool) {
	var options []option[[]option[knownSite]]
	for _, kind := range kinds {
		if kept := xslices.Filter(set[kind.value], func(k option[knownSite]) bool { return keep(k.value) }); len(kept) > 0 {
			options = append(options, option[[]option[knownSite]]{kept, kind.weight})
		}
	}
	return choose(random, choose(random, options)), len(options) > 0
}

// drawAtSite returns an earlier trial with additional faults at sites that it visited. It returns false if the seed
// is not of that sort.
func (m *Mix) drawAtSite(seed uint64, learned knowledge) (plan, bool) {
	random, known := siteStream.of(seed), learned.sites
	if !m.freeServer || !percent(random, siteShare) {
		return plan{}, false
	}
	attack := choose(random, siteAttacks)
	first, found := known.choose(random, attack.kinds, func(knownSite) bool { return true })
	if !found {
		return plan{}, false
	}
	t := *first.trial
	if first.candidates > 0 && percent(random, freshShare) || first.failed {
		fresh := m.draw(seed, learned, m.faults, 0)
		fresh.Workload, fresh.Concurrency = t.Workload, m.fixed.Concurrency
		if percent(random, 50) { // the site may need them, or they may be keeping the workload from other code
			fresh.Settings = t.Settings
		}
		t = m.varyLoad(seed, fresh)
	}
	allowed := xslices.Filter(attack.faults, func(f option[string]) bool { return m.faults.allowsAtSite(named(f.value), t) })
	if len(allowed) == 0 {
		return plan{}, false
	}
	count, taken := min(1+random.IntN(2*attack.count-1), sites.MaxBreakpoints-t.siteTriggers()), map[sites.Point]bool{}
	var words []fault
	for site := first; found && len(words) < count; {
		taken[pointAt(site.Site)] = true
		words = append(words, site.aim(random, named(choose(random, allowed)), t.Duration, count))
		site, found = known.choose(random, attack.kinds, func(k knownSite) bool {
			return (k.common || k.trial == first.trial) && !taken[pointAt(k.Site)]
		})
	}
	t.add(words)
	return t, true
}

// aim gives a fault its timing and its point at the site. Together, count such faults leave the system time to serve.
func (k knownSite) aim(random *rand.Rand, f fault, duration time.Duration, count int) fault {
	f.length, f.every = span{ms, 100 * ms}.choose(random), span{duration / 16, duration / 4}.choose(random)*time.Duration(count)
	if !f.restarts() { // from the length of a sync to that of an election
		f.length = span{2 * ms, max(duration/4, 10*ms)}.choose(random)
		f.every = max(span{duration / 40, duration / 4}.choose(random), f.length*time.Duration(2+count/2))
	}
	f.every, f.point = rounded(f.every), pointAt(k.Site)
	f.point.After, f.point.Visit = f.shape != sites.FailedCall && percent(random, 50), k.drawVisit(random, duration)
	return f
}

// drawVisit chooses which visit to wait for. The first is usually as good as any, because the wait begins at a random
// time. A later one reaches into a loop, such as one that replays a log.
func (k knownSite) drawVisit(random *rand.Rand, duration time.Duration) int {
	const mostVisits = 100
	perSecond := float64(k.total()) / max(duration.Seconds(), 1)
	if percent(random, 65) {
		return 1
	}
	return int(math.Pow(min(max(perSecond/2, 3), mostVisits), random.Float64()) + 0.5)
}

// allowsAtSite reports whether a fault may be added to the trial. See drawDiskFaults for why a power loss must not
// follow a disk error.
func (v vocabulary) allowsAtSite(f fault, t plan) bool {
	hasFamily := func(w option[word]) bool { return w.value.family == f.family }
	switch f.family {
	case "eio":
		return slices.ContainsFunc(v.disks, hasFamily) && !t.has("powerloss")
	case "powerloss":
		return slices.ContainsFunc(v.triggered, hasFamily) && !t.has("eio")
	case "partition":
		return slices.ContainsFunc(v.triggered, hasFamily) && t.Nodes != 1
	}
	return slices.ContainsFunc(v.triggered, hasFamily)
}
