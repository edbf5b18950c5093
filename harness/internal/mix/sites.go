package mix

import (
	"cmp"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/ablation"
	"github.com/rashomon-io/rashomon/internal/sites"
)

// siteShare is the percentage of the seeds that aim a fault at a site, once some are known.
const siteShare = 45

// A knownSite is a site with a trial that has visited it. A rare site needs certain faults, settings or
// operations, so a seed that aims at it starts from that trial's configuration.
type knownSite struct {
	sites.Visits // in that trial
	trial        *spec.Trial
	candidates   int // the number of trials from which it was chosen
}

func (k knownSite) total() uint64 { return k.Starting + k.Running }

// A siteTable has a random one of the trials that visited each site.
type siteTable map[sites.Site]knownSite

// add notes the visits of a trial. One that is heavy, aged or itself aimed at a site is used only if no other is known.
func (table siteTable) add(trial spec.Trial, visits []sites.Visits) {
	random, lastResort := rand.New(rand.NewPCG(trial.Seed, 5)), isHeavy(trial) || trial.Age > 0 || siteTriggers(trial) > 0
	for _, v := range visits {
		k, known := table[v.Site]
		if _, err := sites.ParsePoint(sites.Point{File: v.File, Line: v.Line}.String()); err != nil || known && lastResort {
			continue
		}
		if !lastResort {
			k.candidates++
		}
		if lastResort || random.IntN(k.candidates) == 0 {
			k.Visits, k.trial = v, &trial
		}
		table[v.Site] = k
	}
}

func siteTriggers(t spec.Trial) int {
	return strings.Count(t.Nemesis, "@before:") + strings.Count(t.Nemesis, "@after:")
}

// maxSiteTriggers limits how many site triggers one seed accumulates.
const maxSiteTriggers = 3

// A siteSet has the known sites of each kind, with their weights.
type siteSet map[sites.Kind][]option[knownSite]

// set weights the sites. Timed faults already interrupt the frequent ones, so those with few visits get more.
func (table siteTable) set() siteSet {
	set := siteSet{}
	for _, k := range slices.SortedFunc(maps.Values(table), func(a, b knownSite) int {
		return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line), cmp.Compare(a.Kind, b.Kind))
	}) {
		weight := 1000 / math.Log2(3+float64(k.total()))
		if isHeavy(*k.trial) { // which takes ten times as long
			weight /= 3
		}
		if siteTriggers(*k.trial) < maxSiteTriggers {
			set[k.Kind] = append(set[k.Kind], option[knownSite]{k, int(weight)})
		}
	}
	return set
}

// A program has far more locks and channels than calls on files, so the kind is chosen first.
var siteKinds = []option[sites.Kind]{{sites.Sync, 20}, {sites.Write, 22}, {sites.Read, 4}, {sites.Network, 4}, {sites.Lock, 32}, {sites.Channel, 18}}

// siteFaults are the faults for each kind of site. The key "" stands for the remaining kinds.
var siteFaults = map[sites.Kind][]option[string]{
	sites.Sync:  {{"powerloss:writer", 6}, {"powerloss:all", 4}, {"kill:writer", 4}, {"pause:goroutine", 4}, {"eio:call", 2}},
	sites.Write: {{"powerloss:writer", 5}, {"powerloss:all", 2}, {"kill:writer", 6}, {"pause:goroutine", 3}, {"eio:call", 3}},
	sites.Read:  {{"kill:writer", 3}, {"powerloss:writer", 2}, {"pause:goroutine", 2}},
	"":          {{"pause:goroutine", 12}, {"kill:writer", 4}, {"powerloss:writer", 2}, {"powerloss:all", 1}, {"partition:writer", 2}},
}

// drawAtSite returns an earlier trial with an additional fault at one of the sites that it visited. It returns
// false if the seed is not of that sort.
func (m *Mix) drawAtSite(random *rand.Rand, known siteSet) (spec.Trial, bool) {
	if len(known) == 0 || len(m.tempos) == 0 || !percent(random, siteShare) || ablation.Sites.Off() {
		return spec.Trial{}, false
	}
	kind := choose(random, slices.DeleteFunc(slices.Clone(siteKinds), func(k option[sites.Kind]) bool { return len(known[k.value]) == 0 }))
	if kind == "" {
		return spec.Trial{}, false
	}
	site := choose(random, known[kind])
	t, faults := *site.trial, siteFaults[kind]
	if faults == nil {
		faults = siteFaults[""]
	}
	f := named(choose(random, slices.DeleteFunc(slices.Clone(faults), func(f option[string]) bool { return !m.faults.allowsAtSite(named(f.value), t) })))
	if f.isNone() {
		return spec.Trial{}, false
	}
	f.length, f.every = span{ms, 100 * ms}.choose(random), span{100 * ms, max(t.Duration/3, 200*ms)}.choose(random)
	if !f.restarts() { // from the length of a sync to that of an election
		f.length = span{2 * ms, max(t.Duration/3, 10*ms)}.choose(random)
		f.every = max(f.every, rounded(2*f.length))
	}
	f.every = max(f.every, rounded(t.Duration/100))
	f.point = sites.Point{File: site.File, Line: site.Line, After: f.shape != sites.FailedCall && percent(random, 50), Visit: site.drawVisit(random, t.Duration)}
	t.Nemesis = strings.TrimPrefix(t.Nemesis+","+expression([]fault{f}, 1), "none,")
	return t, true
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
func (v vocabulary) allowsAtSite(f fault, t spec.Trial) bool {
	hasFamily := func(w option[word]) bool { return w.value.family == f.family }
	switch f.family {
	case "eio":
		return slices.ContainsFunc(v.disks, hasFamily) && !strings.Contains(t.Nemesis, "powerloss")
	case "powerloss":
		return slices.ContainsFunc(v.triggered, hasFamily) && !strings.Contains(t.Nemesis, "eio")
	case "partition":
		return slices.ContainsFunc(v.triggered, hasFamily) && t.Nodes != 1
	}
	return slices.ContainsFunc(v.triggered, hasFamily)
}
