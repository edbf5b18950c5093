package comparison

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/failover"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/cases"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/reports/internal/measure"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// A Case is what a system's clients could do during one kind of fault. Its figures cover the decided faults of all runs.
type Case struct {
	// Role is "leader" or "follower" if the fault hit such a node, and "unaimed" for other single faults. It is "mixed"
	// for a series of short faults, and "all" for the whole faults phase. Those two have no Family and no sides.
	Role   string `json:"role"`
	Family string `json:"family,omitempty"`
	// Victims names the nodes by their role in the system, as in "db" or "one api". It is empty if Role says enough.
	Victims string `json:"victims,omitempty"`
	// NoLeader means that no leader was known, so that an arbitrary node took the Role.
	NoLeader bool `json:"no_leader,omitempty"`
	// NoMajority means that at most half of the nodes could reach each other. The "majority" is then the nodes
	// that the fault did not name.
	NoMajority bool `json:"no_majority,omitempty"`
	// Decided counts the faults that the figures cover. Undecided has a reason for each of the others.
	Decided   int      `json:"decided"`
	Undecided []string `json:"undecided,omitempty"`
	// NoFailover is for how long the majority was given to take over under such a fault, if it never did. The trial that
	// measured the system may have waited longer than the case.
	NoFailover time.Duration `json:"no_failover_ns,omitempty"`

	// Reads and Writes are of all running nodes together. Each Uptime is nil if no client tried.
	Reads          *Uptime `json:"reads,omitempty"`
	Writes         *Uptime `json:"writes,omitempty"`
	MajorityReads  *Uptime `json:"majority_reads,omitempty"`
	MajorityWrites *Uptime `json:"majority_writes,omitempty"`
	MinorityReads  *Uptime `json:"minority_reads,omitempty"`
	MinorityWrites *Uptime `json:"minority_writes,omitempty"`

	// Lossy is the share of faults that certainly lost an acknowledged write, among those whose losses are known.
	Lossy Share `json:"faults_with_loss"`
	// Lost is the sum over those faults. Possible includes writes that were discarded together with the certain
	// ones, but whose keys were written again.
	Lost counts.Bounds `json:"lost_writes"`
	// LostSeconds is the time from which a side kept no write, as a mean over those faults.
	LostSeconds Mean `json:"lost_seconds"`
	// LongestRecovery is the longest time after a single fault until all nodes served and had caught up, and no more
	// writes were discarded. It is negative if a recovery was not seen.
	LongestRecovery time.Duration `json:"longest_recovery_ns,omitempty"`

	faults []measure.Fault // including the undecided ones

	lostWrite, staleRead *witness // nil if there is none
}

// An Uptime is availability by time: how long at least one node of a group served reads, or writes.
type Uptime struct {
	// Share is from 0 to 1. Its interval counts each fault as one sample.
	Share float64 `json:"share"`
	*Interval
	LongestOutage time.Duration `json:"longest_outage_ns"`
	// Unmeasured is the time, of all faults together, in which no request showed whether the group served, or in which
	// overload explains its failures. Share leaves it out.
	Unmeasured time.Duration `json:"unmeasured_ns,omitempty"`

	services []service.Timeline // one for each fault
}

// wholePhase is the Role of the case that covers the faults phase.
const wholePhase = "all"

// A caseKey identifies the cases of several systems that are shown together.
type caseKey struct {
	role, family string
	noMajority   bool
	victims      string
}

func (c Case) key() caseKey { return caseKey{c.Role, c.Family, c.NoMajority, c.Victims} }

func (k caseKey) single() bool { return k.role != cases.Mixed && k.role != wholePhase }

// compare puts the deciding cases first, and the summaries last.
func (k caseKey) compare(other caseKey) int {
	rank := func(k caseKey) []int {
		return []int{
			slices.Index([]string{cases.Mixed, wholePhase}, k.role),
			-len(family.Named(k.family).DecidingCases),
			slices.Index([]string{cases.Leader, cases.Follower, cases.Unaimed}, k.role),
		}
	}
	return slices.Compare(rank(k), rank(other))
}

// title names the case, as in "leader cut off".
func (k caseKey) title() string {
	switch k.role {
	case cases.Mixed:
		return "mixed faults"
	case wholePhase:
		return "whole faults phase"
	}
	if isOnClocks(k.family) {
		return "one clock wrong"
	}
	victim := k.role
	if k.role == cases.Unaimed {
		victim = "nodes"
	}
	title := cmp.Or(k.victims, victim) + " " + cmp.Or(family.Named(k.family).State, "under "+k.family)
	if k.noMajority {
		title += ", no majority"
	}
	return title
}

// isOnClocks reports whether the name is that of a built-in family of clock faults.
func isOnClocks(name string) bool { return family.Named(name).On == family.OnClocks }

// measureRuns sets the figures that need the histories, which it reads one at a time.
func (s *System) measureRuns(runs []view.Cleaned) {
	var held [][]string
	standstills := xslices.FlatMap(xslices.Filter(runs, isMeasurement), standstillsOf)
	for _, entry := range runs {
		run, err := withHistory(entry.Unclean.Run)
		if !isClockCase(entry) || isMeasurement(entry) && entry.Result.AsClaimed == checker.NotAsClaimed {
			held = append(held, measure.Held(run, entry.Unclean.Result))
		}
		if isMeasurement(entry) && !isClockCase(entry) {
			continue
		}
		if err != nil {
			s.NotTested = append(s.NotTested, "availability by time: "+view.Clean(err.Error(), 200))
			continue
		}
		figures := measure.Run(run, entry.Unclean.Result, standstills...)
		s.overloaded += figures.Overloaded
		if isClockCase(entry) {
			s.addClockCase(figures, entry)
			continue
		}
		figures.Phase.Role = wholePhase
		for _, f := range append(figures.Faults, figures.Phase) {
			s.addFault(f, entry)
		}
		s.unclassified = s.unclassified || figures.Unclassified
		s.addLags(figures.Lags)
		s.calm.Add(figures.Calm)
		s.faulty.Add(figures.Faulty)
	}
	s.Kept = view.CleanAll(measure.Strongest(held))
	for i := range s.Cases {
		s.Cases[i].sum()
	}
	slices.SortStableFunc(s.Cases, func(a, b Case) int { return a.key().compare(b.key()) })
}

// standstillsOf returns the faults of a run under which no node took over.
func standstillsOf(entry view.Cleaned) []failover.Standstill {
	run, _ := withHistory(entry.Unclean.Run) // Without operations it has none, and the cases stay undecided.
	return failover.Standstills(run)
}

// withHistory returns a copy of the run with its operations, or without them if there is an error.
func withHistory(run *history.Run) (*history.Run, error) {
	whole := *run
	whole.History = run.History.Unpacked()
	if len(whole.History.Operations) == 0 && run.Dir != "" {
		stored, err := history.ReadOptions{Pack: true, LeaveSteps: true}.ReadRun(run.Dir)
		if err != nil {
			return &whole, err
		}
		whole.History = stored.History.Unpacked()
	}
	if len(whole.History.Operations) == 0 || whole.History.Untimed {
		return &whole, errors.New("a run's timed operations are not available")
	}
	return &whole, nil
}

// isMeasurement reports whether the run measured its system before the comparison. Only its clock case gives figures.
func isMeasurement(entry view.Cleaned) bool {
	return slices.ContainsFunc(entry.Run.Events, func(e history.Event) bool { return e.Case == cases.Measurement })
}

// isClockCase reports whether the run had the case of a wrong clock, and no other.
func isClockCase(entry view.Cleaned) bool {
	return slices.ContainsFunc(entry.Run.Events, func(e history.Event) bool { return e.Case == cases.Clock })
}

// addClockCase adds that case of a run. If it is the only fault, all losses are its own, even those that cannot be identified.
func (s *System) addClockCase(figures measure.Figures, entry view.Cleaned) {
	for _, f := range figures.Faults {
		if len(figures.Faults) == 1 {
			f.Loss = figures.Phase.Loss
		}
		if f.Event.Case == cases.Clock {
			s.addFault(f, entry)
		}
	}
}

func (s *System) addFault(f measure.Fault, entry view.Cleaned) {
	c := Case{Role: f.Role}
	if c.key().single() {
		c.Family = view.Clean(f.Event.Family, 20)
		c.NoLeader = f.Event.NoLeader && f.Role != cases.Unaimed
		c.NoMajority, c.Victims = !f.Quorum && f.Victims == "", view.Clean(f.Victims, 60)
	}
	i := slices.IndexFunc(s.Cases, func(other Case) bool { return other.key() == c.key() && other.NoLeader == c.NoLeader })
	if i < 0 {
		i = len(s.Cases)
		s.Cases = append(s.Cases, c)
	}
	s.Cases[i].faults = append(s.Cases[i].faults, f)
	s.Cases[i].addWitnesses(f, entry)
}

func (c Case) decided() []measure.Fault {
	return xslices.Filter(c.faults, func(f measure.Fault) bool { return f.Undecided == "" })
}

// sum derives the figures from the faults.
func (c *Case) sum() {
	decided := c.decided()
	c.Decided = len(decided)
	c.Undecided = xslices.FilterMap(c.faults, func(f measure.Fault) (string, bool) { return f.Undecided, f.Undecided != "" })
	var anywhere, majority, minority []measure.Side
	var lostSeconds []float64
	for _, f := range decided {
		c.NoFailover = max(c.NoFailover, f.Tried)
		anywhere = append(anywhere, f.Anywhere)
		majority = append(majority, f.Majority)
		minority = append(minority, f.Minority)
		if f.Loss.Known {
			c.Lossy.Of++
			c.Lossy.Count += min(f.Loss.Proven, 1)
			c.Lost.Add(counts.Bounds{Certain: f.Loss.Proven, Possible: f.Loss.Discarded})
			lostSeconds = append(lostSeconds, f.Loss.Length().Seconds())
		}
	}
	c.Reads, c.Writes = uptime(anywhere, opclass.Reads), uptime(anywhere, opclass.Updates)
	c.MajorityReads, c.MajorityWrites = uptime(majority, opclass.Reads), uptime(majority, opclass.Updates)
	c.MinorityReads, c.MinorityWrites = uptime(minority, opclass.Reads), uptime(minority, opclass.Updates)
	if c.Decided > 0 && c.key().single() {
		c.LongestRecovery = longestRecovery(xslices.Map(decided, func(f measure.Fault) time.Duration { return f.Recovery }))
	}
	if c.Lossy.Of > 1 {
		c.Lossy.Interval = new(Wilson(c.Lossy.Count, c.Lossy.Of))
	}
	if c.Lossy.Of > 0 && c.key().single() {
		c.LostSeconds = Mean{Mean: average(lostSeconds), Runs: len(lostSeconds)}
	}
	if c.LostSeconds.Mean > 0 {
		c.LostSeconds.Interval = meanInterval(lostSeconds)
	}
}

// longestRecovery prefers a negative time, which stands for a recovery that was not seen.
func longestRecovery(times []time.Duration) time.Duration {
	if least := slices.Min(times); least < 0 {
		return least
	}
	return slices.Max(times)
}

func uptime(sides []measure.Side, class opclass.Class) *Uptime {
	var u Uptime
	var parts []part
	for _, side := range sides {
		if s := side.During[class]; s.Measured() {
			u.services = append(u.services, s)
			u.Unmeasured += s.Length() - s.Observed()
			u.LongestOutage = max(u.LongestOutage, s.Longest().Length())
			parts = append(parts, part{int(s.Up().Milliseconds()), int(s.Observed().Milliseconds())})
		}
	}
	if len(parts) == 0 {
		return nil
	}
	u.Share = xslices.Sum(u.services, service.Timeline.Up).Seconds() / xslices.Sum(u.services, service.Timeline.Observed).Seconds()
	u.Interval = shareInterval(parts)
	return &u
}

// A block is one case of all systems that had it.
type block struct {
	caseKey
	rows []blockRow
}

type blockRow struct {
	system string
	Case
	// section is the position of the system on the page.
	section int
}

func (r blockRow) label() string {
	if r.NoLeader {
		return r.system + " " + randomNode
	}
	return r.system
}

func (c Comparison) blocks() (all []block) {
	for section, s := range c.ran() {
		for _, one := range s.Cases {
			i := slices.IndexFunc(all, func(b block) bool { return b.caseKey == one.key() })
			if i < 0 {
				i = len(all)
				all = append(all, block{caseKey: one.key()})
			}
			all[i].rows = append(all[i].rows, blockRow{s.Name, one, section})
		}
	}
	slices.SortStableFunc(all, func(a, b block) int { return a.compare(b.caseKey) })
	return all
}
