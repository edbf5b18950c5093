package mix

import (
	"cmp"
	"maps"
	"math"
	"math/rand/v2"
	"path"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/faulttext"
	"github.com/rashomon-io/rashomon/internal/world/sites"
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
func (k knownSite) oddity() int {
	if k.failed {
		return 4
	}
	return 2*min(k.trial.Age, 1) + min(k.trial.faults.siteTriggers(), 1)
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
		if !known || next.oddity() < k.oddity() || next.oddity() == k.oddity() && random.IntN(k.visitors) == 0 {
			k = next
		}
		table[v.Site] = k
	}
}

// pointAt returns the first visit of a site. The file's directory is nearly always enough to identify it.
func pointAt(site sites.Site) faulttext.Point {
	return faulttext.Point{File: path.Join(path.Base(path.Dir(site.File)), path.Base(site.File)), Line: site.Line}
}

// weighted weights the sites. Timed faults already interrupt the frequent ones, so those with few visits get more.
func (table siteTable) weighted(trials []yield) []option[knownSite] {
	meanCost := xslices.Sum(trials, func(trial yield) float64 { return trial.cost }) / float64(len(trials))
	return xslices.Map(slices.SortedFunc(maps.Values(table), func(a, b knownSite) int {
		return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line), cmp.Compare(a.Kind, b.Kind))
	}), func(k knownSite) option[knownSite] {
		weight := 10_000 / math.Log2(16+k.total()) / max(k.cost/meanCost, 1)
		if !k.Own && !k.Kind.IsFile() { // most are those of logging, metrics and RPC
			weight /= 6
		}
		if k.Running == 0 && !k.Kind.IsFile() { // nothing competes with initialization, whereas recovery changes files
			weight /= 3
		}
		k.common = 3*k.visitors > len(trials) && k.trial.Age == 0
		if !k.common {
			weight *= 3
		}
		return option[knownSite]{k, 1 + int(weight)}
	})
}

// An attack is one sort of fault at several sites. A program has hundreds of sites, so one in each seed would be too few.
type attack struct {
	name   string
	kinds  []option[sites.Kind] // chosen first, because there are far more locks and channels than calls on files
	faults []option[fault]
	count  int
	rare   bool // it aims only at rare sites, and restarts nodes later, when the effects of that code have spread
}

func (a attack) String() string { return a.name }

var (
	stallKinds = []option[sites.Kind]{{sites.Sync, 10}, {sites.Write, 7}, {sites.Read, 1}, {sites.Network, 2}, {sites.Lock, 50}, {sites.Channel, 30}}
	crashKinds = []option[sites.Kind]{{sites.Sync, 32}, {sites.Write, 32}, {sites.Read, 6}, {sites.Network, 2}, {sites.Lock, 18}, {sites.Channel, 10}}

	stall   = attack{"stall", stallKinds, []option[fault]{{pause(sites.StalledGoroutine), 1}}, 10, false}
	crash   = attack{"crash", crashKinds, []option[fault]{{powerLoss("writer"), 5}, {powerLoss("all"), 3}, {kill("writer"), 4}}, 4, false}
	follow  = attack{"follow", crashKinds, []option[fault]{{pause(sites.StalledGoroutine), 6}, {powerLoss("all"), 4}, {kill("all"), 1}, {kill("writer"), 1}}, 3, true}
	attacks = []option[attack]{
		{attack{name: "none"}, 28}, {stall, 7}, {crash, 7}, {follow, 3},
		{attack{"failed call", []option[sites.Kind]{{sites.Sync, 1}, {sites.Write, 1}}, []option[fault]{{eio(sites.FailedCall), 1}}, 3, false}, 1},
		{attack{"cut off", stallKinds, []option[fault]{{partition("writer"), 2}, {latency("writer-out").in("stall"), 1}, {loss("writer-out").in("cut"), 1}}, 2, false}, 2},
	}
)

// chooseSite returns a site of one of the attack's kinds that passes the filter, or false if there is none.
func (a attack) chooseSite(d *draw, keep func(knownSite) bool) (knownSite, bool) {
	options := xslices.FilterMap(a.kinds, func(kind option[sites.Kind]) (option[[]option[knownSite]], bool) {
		kept := xslices.Filter(d.learned.sites, func(k option[knownSite]) bool { return k.value.Kind == kind.value && keep(k.value) })
		return option[[]option[knownSite]]{kept, kind.weight}, len(kept) > 0
	})
	return choose(d.random, choose(d.random, options)), len(options) > 0
}

// drawWithSites returns a trial that may have faults at the sites that earlier ones have visited.
func (m *Mix) drawWithSites(d *draw) plan {
	fixed, ahead := m.drawAge(d)
	aged := fixed.Age > m.fixed.Age
	var a attack
	if aged { // it is there to run rare code
		a = deal(d, "sites of an old cluster", []option[attack]{{follow, 4}, {crash, 1}, {stall, 1}, {attacks[0].value, 2}})
	} else if m.freeServer && len(d.learned.sites) > 0 {
		a = deal(d, "sites", m.attacks())
	}
	first, found := a.chooseSite(d, func(k knownSite) bool { return k.trial.Age > m.fixed.Age == aged && (!a.rare || !k.common) })
	var p plan
	switch {
	case !found || first.common || aged:
		p = m.draw(d, fixed, ahead)
	case first.failed || first.trial.faults.siteTriggers() > sites.MaxBreakpoints/2 || either(d.random):
		// The faults of a failed trial would find its bug again, and those of any trial would meet the site in the same state.
		p = m.draw(d, fixed.Or(spec.Trial{Workload: first.trial.Workload, Settings: first.trial.Settings}), 0)
	default:
		p = *first.trial
		maps.Insert(d.choices, maps.All(p.choices))
		d.choices["sites"] = a.name
	}
	allowed := xslices.Filter(a.faults, func(o option[fault]) bool {
		f := o.value
		return p.faults.allow(f) && m.allows(d, f) && m.faults.has(p.Nodes, func(w fault) bool { return w.Family == f.Family && w.Mode == f.Mode && w.Shape != "clients" })
	})
	if !found || len(allowed) == 0 || p.absence {
		return p
	}
	if a.name == stalledCalls.name {
		p.Timeout, p.Duration = cmp.Or(fixed.Timeout, veryPatient), cmp.Or(fixed.Duration, max(p.Duration, manyElections))
	}
	count, taken := min(1+d.random.IntN(2*a.count-1), sites.MaxBreakpoints-p.faults.siteTriggers()), map[faulttext.Point]bool{}
	for site := first; found && len(taken) < count; {
		taken[pointAt(site.Site)] = true
		f := site.aim(d.random, choose(d.random, allowed), p.Duration, count)
		if a.rare && f.restarts() {
			f.After = span{5 * ms, max(p.Duration/8, 5*ms)}.choose(d.random)
		}
		if a.name == stalledCalls.name {
			f = outlastingLeases(d.random, f)
		}
		p.faults.add(f)
		site, found = a.chooseSite(d, func(k knownSite) bool {
			return (k.common && !a.rare || !k.common && (k.trial == first.trial || aged && k.trial.Age > 0)) && !taken[pointAt(k.Site)]
		})
	}
	return p
}

// aim gives a fault its timing and its point at the site. Together, count such faults leave the system time to serve.
func (k knownSite) aim(random *rand.Rand, f fault, duration time.Duration, count int) fault {
	const mostVisits = 100
	f.Length, f.Every = span{ms, 100 * ms}.choose(random), span{duration / 16, duration / 4}.choose(random)*time.Duration(count)
	if !f.restarts() { // from the length of a sync to that of an election
		f.Length = span{2 * ms, max(duration/4, 10*ms)}.choose(random)
		f.Every = max(span{duration / 40, duration / 4}.choose(random), f.Length*time.Duration(2+count/2))
	}
	if f.Mode == sites.Cut { // a cut is over at once
		f.Length = 0
	}
	f.Every = rounded(f.Every)
	point := pointAt(k.Site)
	// The first visit is usually as good as any, because the wait begins at a random time. A later one reaches into a
	// loop, such as one that replays a log.
	point.After = f.Shape != sites.FailedCall && either(random)
	if !usually(random) {
		point.Visit = int(math.Pow(min(max(k.total()/max(duration.Seconds(), 1)/2, 3), mostVisits), random.Float64()) + 0.5)
	}
	f.Trigger.Site = point.String()
	return f
}
