package mix

import (
	"cmp"
	"maps"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
	"github.com/rashomon-io/rashomon/internal/node/sites"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// An attack is one sort of fault at several sites. A program has hundreds of sites, so one in each seed would be too few.
type attack struct {
	name           string
	kinds          []option[sites.Kind] // chosen first, because there are far more locks and channels than calls on files
	faults         []option[fault]
	count          int  // the mean number of sites
	rare           bool // it aims only at rare sites, and restarts nodes later, when the effects of that code have spread
	outlastsLeases bool // its faults are long, and the clients wait for them
}

func (a attack) String() string { return a.name }

var (
	stallKinds = []option[sites.Kind]{
		{value: sites.Sync, weight: 10},
		{value: sites.Write, weight: 7},
		{value: sites.Read, weight: 1},
		{value: sites.Network, weight: 2},
		{value: sites.Lock, weight: 50},
		{value: sites.Channel, weight: 30},
	}
	crashKinds = []option[sites.Kind]{
		{value: sites.Sync, weight: 32},
		{value: sites.Write, weight: 32},
		{value: sites.Read, weight: 6},
		{value: sites.Network, weight: 2},
		{value: sites.Lock, weight: 18},
		{value: sites.Channel, weight: 10},
	}

	noAttack = attack{name: "none"}
	stall    = attack{name: "stall", kinds: stallKinds, count: 10, faults: only(pause(sites.StalledGoroutine))}
	crash    = attack{name: "crash", kinds: crashKinds, count: 4, faults: []option[fault]{
		{value: powerLoss("writer"), weight: 5},
		{value: powerLoss("all"), weight: 3},
		{value: kill("writer"), weight: 4},
	}}
	follow = attack{name: "follow", kinds: crashKinds, count: 3, rare: true, faults: []option[fault]{
		{value: pause(sites.StalledGoroutine), weight: 6},
		{value: powerLoss("all"), weight: 4},
		{value: kill("all"), weight: 1},
		{value: kill("writer"), weight: 1},
	}}
	failedCall = attack{name: "failed call", count: 3, faults: only(eio(sites.FailedCall)), kinds: []option[sites.Kind]{
		{value: sites.Sync, weight: 1},
		{value: sites.Write, weight: 1},
	}}
	cutOff = attack{name: "cut off", kinds: stallKinds, count: 2, faults: []option[fault]{
		{value: partition("writer"), weight: 2},
		{value: latency("writer-out").in(sites.Stall), weight: 1},
		{value: loss("writer-out").in(sites.Cut), weight: 1},
	}}

	attacks = []option[attack]{
		{value: noAttack, weight: 28},
		{value: stall, weight: 7},
		{value: crash, weight: 7},
		{value: follow, weight: 3},
		{value: failedCall, weight: 1},
		{value: cutOff, weight: 2},
	}
	// An old cluster is there to run rare code.
	agedAttacks = []option[attack]{
		{value: follow, weight: 4},
		{value: crash, weight: 1},
		{value: stall, weight: 1},
		{value: noAttack, weight: 2},
	}
)

// chooseSite returns a site of one of the attack's kinds that passes the filter, or false if there is none.
func (a attack) chooseSite(d *draw, keep func(knownSite) bool) (knownSite, bool) {
	type siteList = []option[knownSite]
	var byKind []option[siteList]
	for _, kind := range a.kinds {
		kept := xslices.Filter(d.learned.sites, func(k option[knownSite]) bool {
			return k.value.Kind == kind.value && keep(k.value)
		})
		if len(kept) > 0 {
			byKind = append(byKind, option[siteList]{value: kept, weight: kind.weight})
		}
	}
	return choose(d.random, choose(d.random, byKind)), len(byKind) > 0
}

// drawWithSites returns a trial that may have faults at the sites that earlier ones have visited.
func (m *Mix) drawWithSites(d *draw) plan {
	fixed, ahead := m.drawAge(d, "age")
	aged := fixed.Age > m.fixed.Age
	a := m.drawAttack(d, aged)
	first, found := a.chooseSite(d, func(k knownSite) bool {
		needsAge := k.trial.Age > m.fixed.Age
		return needsAge == aged && !(a.rare && k.common)
	})
	if !found {
		return m.draw(d, fixed, ahead)
	}
	var p plan
	if first.common || aged {
		p = m.draw(d, fixed, ahead)
	} else {
		p = m.drawToReach(d, fixed, first, a)
	}
	a.faults = xslices.Filter(a.faults, func(f option[fault]) bool { return m.allowsAtSite(d, p, f.value) })
	if len(a.faults) == 0 || p.absence {
		return p
	}
	if a.outlastsLeases {
		p.Timeout = cmp.Or(fixed.Timeout, veryPatient)
		p.Duration = cmp.Or(fixed.Duration, max(p.Duration, manyElections))
	}
	a.addFaults(d, &p, first, aged)
	return p
}

func (m *Mix) drawAttack(d *draw, aged bool) attack {
	switch {
	case aged:
		return deal(d, "sites of an old cluster", agedAttacks)
	case m.freeServer && len(d.learned.sites) > 0:
		return deal(d, "sites", m.attacks())
	}
	return noAttack
}

// drawToReach returns a trial that is like the one that has visited a rare site.
func (m *Mix) drawToReach(d *draw, fixed spec.Trial, site knownSite, a attack) plan {
	visitor := site.trial
	isCrowded := visitor.faults.siteTriggers() > sites.MaxBreakpoints/2
	// The faults of a failed trial would find its bug again, and those of any trial would meet the site in the same state.
	hasEpisodes := visitor.faults.has(fault.isEpisode) // whose length is not known beforehand
	isUnsuited := site.failed || isCrowded || hasEpisodes
	if isUnsuited || either(d.random) {
		return m.draw(d, fixed.Or(spec.Trial{Workload: visitor.Workload, Settings: visitor.Settings}), 0)
	}
	maps.Copy(d.choices, visitor.choices)
	d.choices["sites"] = a.name
	return *visitor
}

// allowsAtSite reports whether a trial may have a fault. The vocabulary has no shapes for sites, so any shape will do that
// hits nodes or the links between them.
func (m *Mix) allowsAtSite(d *draw, p plan, f fault) bool {
	isAlike := func(known fault) bool {
		return known.Family == f.Family && known.Mode == f.Mode && known.Shape != cluster.Clients
	}
	return p.faults.allow(f) && m.allows(d, f) && m.faults.has(p.Nodes, isAlike)
}

// addFaults adds the attack's faults to a trial: at the first site, and at others that the trial can reach.
func (a attack) addFaults(d *draw, p *plan, first knownSite, aged bool) {
	wanted := 1 + d.random.IntN(2*a.count-1)
	count := min(wanted, sites.MaxBreakpoints-p.faults.siteTriggers())
	taken := map[faulttext.Point]bool{}
	suits := func(k knownSite) bool {
		switch {
		case taken[pointAt(k.Site)]:
			return false
		case k.common:
			return !a.rare
		}
		return k.trial == first.trial || (aged && k.trial.Age > 0)
	}
	for site, found := first, true; found && len(taken) < count; site, found = a.chooseSite(d, suits) {
		taken[pointAt(site.Site)] = true
		f := site.aim(d.random, choose(d.random, a.faults), p.Duration, count)
		if a.rare && f.restarts() {
			f.After = span{5 * ms, max(p.Duration/8, 5*ms)}.choose(d.random)
		}
		if a.outlastsLeases {
			f = outlastingLeases(d.random, f)
		}
		p.faults.add(f)
	}
}
