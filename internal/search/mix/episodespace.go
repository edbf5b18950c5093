package mix

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/describe/programs"
	"github.com/rashomon-io/rashomon/internal/fault/episode"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/guarantee"
	"github.com/rashomon-io/rashomon/nemesis"
)

// An episodeSpace has the episodes that a hunt may play.
type episodeSpace struct {
	all []*candidate
	// ruledOut says which choices no episode has, and why.
	ruledOut []string
	// drawnAlone counts the episodes of single nodes, which run other code than replicas do.
	drawn, drawnAlone *cover
}

// leastTombstoneLifetime exceeds what an episode keeps a node away for.
const leastTombstoneLifetime = 2 * time.Minute

// newEpisodeSpace returns nil if the hunt's seeds cannot have episodes.
func (m *Mix) newEpisodeSpace() *episodeSpace {
	if !m.mayHaveEpisodes() {
		return nil
	}
	s := &episodeSpace{}
	victims := []episode.Victims{episode.One, episode.All, episode.Writer}
	if m.knowsLeader() {
		victims = []episode.Victims{episode.Leader, episode.Follower, episode.Both, episode.All, episode.Writer}
	}
	outages, seconds := m.episodeFaults(s)
	allowed := variety{elects: s.allowElections(m), cuts: m.faults.contains(m.fixed.Nodes, partition("one"))}
	if m.virtual { // In real time, most crashes would only meet the start of the node.
		allowed.crashes = xslices.Filter(outages, func(name string) bool { return m.rowOf(name).Crashes() })
	}
	for _, v := range victims {
		for _, outage := range outages {
			for _, second := range seconds {
				c := candidate{outage: m.rowOf(outage), second: m.rowOf(familyOfSecond(second))}
				c.Episode = episode.Episode{Victims: v, Outage: outage, With: second}
				if m.canStrike(c) {
					s.all = append(s.all, c.variations(allowed)...)
				}
			}
		}
	}
	if !slices.ContainsFunc(s.all, func(c *candidate) bool { return c.Outage != "" }) {
		return nil
	}
	s.drawn, s.drawnAlone = newCover(s.all), newCover(s.all)
	return s
}

// mayHaveEpisodes reports whether seeds may choose the steps and the length of their faults phase, and have clients to follow.
func (m *Mix) mayHaveEpisodes() bool {
	fixed, lifetime := m.fixed, m.target.TombstoneLifetime
	switch {
	case m.attached || !m.ChoosesVictims() || len(m.request.modifiers) > 0:
		return false
	case hasFixedTiming(fixed) || fixed.Duration != 0 || fixed.Operations != 0:
		return false
	case fixed.Rate < 0 || fixed.Nodes == 1:
		return false
	case programs.Groups(m.target) != 1 && !m.knowsLeader(): // Servers over a store have no replica to fall behind.
		return false
	case lifetime > 0 && lifetime < leastTombstoneLifetime:
		return false
	}
	return slices.ContainsFunc(m.possibleWorkloads(), func(name string) bool { return workloadtable.Of(name).HasClients() })
}

// allowElections reports whether episodes may cause elections, and notes why not.
func (s *episodeSpace) allowElections(m *Mix) bool {
	const what = "episodes with elections, "
	switch {
	case m.target.NoFailover || m.isLeaderless():
	case !m.knowsLeader():
		s.ruledOut = append(s.ruledOut, what+"because the target does not say which node leads")
	case !m.faults.contains(m.fixed.Nodes, partition("leader")):
		s.ruledOut = append(s.ruledOut, what+"which need partitions")
	default:
		return true
	}
	return false
}

// episodeFaults returns the outages and the second faults that the hunt allows. Each list begins with "".
func (m *Mix) episodeFaults(s *episodeSpace) (away, beside []string) {
	away, beside = []string{""}, []string{""}
	names := xslices.Map(slices.Concat(m.faults[outages], m.faults[maintenance], m.faults[seconds]), func(w option[word]) string {
		return w.value.Family
	})
	for _, name := range xslices.Distinct(names) {
		switch row := m.rowOf(name); {
		case row.Away || row.Cuts:
			away = append(away, name)
		case row.BoundedSkew && (m.needs(guarantee.SmallClockErrors) || m.target.TombstoneLifetime > 0):
			s.ruledOut = append(s.ruledOut, "episodes with a clock that jumps, which would allow the system to lose data")
		case row.BoundedSkew:
			beside = append(beside, episode.ClockBack, episode.ClockForward)
		case row.LosesReply && len(m.duplicateWorkloads()) == 0:
			s.ruledOut = append(s.ruledOut, "episodes with a lost reply, which need an operation such as an increment")
		default:
			beside = append(beside, name)
		}
	}
	return away, beside
}

// familyOfSecond returns the family of an episode's second fault.
func familyOfSecond(with string) string {
	if with == episode.ClockBack || with == episode.ClockForward {
		return family.Clock.Name
	}
	return with
}

// rowOf returns what is known about a family of the hunt.
func (m *Mix) rowOf(name string) *family.Row {
	for _, custom := range m.families {
		if custom.Name == name {
			return marks.CustomRow(custom.Family)
		}
	}
	return family.Named(name)
}

// canStrike reports whether the victims can have the episode's faults together.
func (m *Mix) canStrike(e candidate) bool {
	outage, second := e.outage, e.second
	switch {
	case e.Outage != "" && !m.reaches(e.Outage, e.Victims), e.With != "" && !m.reaches(second.Name, e.Victims):
		return false
	case e.With == "":
		return e.Outage != "" && (e.Victims != episode.Both || !outage.Cuts) // A small cluster has no minority of two.
	case e.Victims.AreSeveral() || e.Victims == episode.Writer:
		return false
	case second.LosesReply: // An unknown outcome could explain an update that was applied twice.
		return e.Outage == ""
	case second.MovesLeader:
		return e.Victims == episode.Follower
	}
	return !second.FailsSyncs || !outage.LosesUnsyncedData // see faults.allow
}

// reaches reports whether a family may hit the victims. A custom one may hit only single nodes, in its own variants.
func (m *Mix) reaches(name string, victims episode.Victims) bool {
	if !m.rowOf(name).Custom {
		return true
	}
	if victims.AreSeveral() || victims == episode.Writer {
		return false
	}
	_, err := nemesis.Parse(newFault(name, string(victims)).String(), 0, m.families...)
	return err == nil
}

// suitsOneNode reports whether the episode makes a cluster of one node start again, and needs no other node.
func (c *candidate) suitsOneNode() bool {
	switch {
	case c.Victims != episode.Leader && c.Victims != episode.One:
		return false
	case c.second.On == family.OnLinks || c.second.MovesLeader:
		return false
	case c.Moment == episode.Election || c.Return == episode.Leads:
		return false
	}
	return c.outage.Ends
}

// A variety says which steps a hunt's episodes may have besides their outages and second faults.
type variety struct {
	elects, cuts bool
	crashes      []string // families
}

// variations returns the episodes that have the candidate's victims and faults.
func (c candidate) variations(allowed variety) (all []*candidate) {
	if c.second.LosesReply {
		c.crash = family.Named("")
		return []*candidate{&c}
	}
	moments := []episode.Moment{episode.Recovered, episode.Early}
	amounts := []episode.Meanwhile{episode.Few, episode.Many}
	returns := []episode.Return{episode.Serves}
	if allowed.elects {
		moments = append(moments, episode.Election)
		returns = append(returns, episode.Leads)
	}
	if fallsBehind := c.Outage != "" && !c.Victims.AreSeveral(); fallsBehind && allowed.cuts {
		for _, crash := range allowed.crashes {
			if !c.second.FailsSyncs || !family.Named(crash).LosesUnsyncedData { // see faults.allow
				returns = append(returns, episode.Return(crash))
			}
		}
	}
	if c.Victims == episode.Writer {
		if !allowed.cuts {
			return nil
		}
		moments = []episode.Moment{episode.Trigger}
	}
	if c.Victims.AreSeveral() { // No quorum may be left to work meanwhile.
		amounts = amounts[:1]
	}
	for _, c.Moment = range moments {
		for _, c.Meanwhile = range amounts {
			for _, c.Return = range returns {
				varied := c
				varied.crash = family.Named(c.Return.Crash())
				all = append(all, &varied)
			}
		}
	}
	return all
}

// Episodes returns all episodes that the hunt's seeds may have, and says which choices none has, and why.
func (m *Mix) Episodes() (possible []episode.Episode, ruledOut []string) {
	if m.episodes == nil {
		return nil, nil
	}
	return xslices.Map(m.episodes.all, func(c *candidate) episode.Episode { return c.Episode }), m.episodes.ruledOut
}
