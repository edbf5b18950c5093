package nemesis

import (
	"errors"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/episode"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
)

// maxEpisodes limits the episodes of one schedule.
const maxEpisodes = 100

// An episodePick is the word of an episode, with the ordinary faults that it stands for.
type episodePick struct {
	faulttext.Episode
	outage, second, crash *pick // nil if it has none
}

// victimShapes are the shapes that can stand for the victims of an outage, best first.
var victimShapes = map[episode.Victims][]string{
	episode.Leader:   {"leader"},
	episode.Follower: {"follower"},
	episode.Both:     {"leader-minority", "majority"},
	episode.All:      {"all"},
	episode.One:      {"one"},
	episode.Writer:   {faulttext.Writer},
}

// addEpisode adds an episode. Its faults also become picks, so that the world is prepared for them.
func (s *Schedule) addEpisode(word string, known []*Family) error {
	text, err := faulttext.ParseEpisode(word)
	if err != nil {
		return err
	}
	if len(s.episodes) == maxEpisodes {
		return fmt.Errorf("a schedule can have at most %d episodes", maxEpisodes)
	}
	e := episodePick{Episode: text}
	if e.Outage != "" {
		e.outage, err = parseOutage(text, known)
	}
	if err == nil && e.With != "" {
		e.second, err = parseSecond(text, known)
	}
	if err == nil && e.Return.Crash() != "" {
		e.crash, err = parseCrash(text, known)
	}
	if err != nil {
		return fmt.Errorf("%q: %w", word, err)
	}
	s.appendEpisode(e)
	return nil
}

func (s *Schedule) appendEpisode(e episodePick) {
	s.episodes = append(slices.Clip(s.episodes), e)
	parts := e.parts()
	if e.CutsLinks() {
		cut := everything(&partition)
		cut.optional = true // The victim may lead already.
		parts = append(parts, &cut)
	}
	for _, p := range parts {
		own := *p
		own.ofEpisode = true
		s.picks = append(slices.Clip(s.picks), own)
	}
}

// parts returns the faults that the episode's word names.
func (e episodePick) parts() []*pick {
	return xslices.Filter([]*pick{e.outage, e.second, e.crash}, func(p *pick) bool { return p != nil })
}

// parseOutage returns the outage with those of its family's shapes that can stand for the victims.
func parseOutage(e faulttext.Episode, known []*Family) (*pick, error) {
	word := faulttext.Fault{Family: e.Outage, Mode: e.Mode, IfSupported: e.IfSupported, Trigger: e.Trigger}
	p, err := parseWord(word.String(), known)
	if err != nil {
		return nil, err
	}
	if row := p.family.row(); !row.Away && !row.Cuts && !row.Custom {
		return nil, fmt.Errorf("%s takes no node away, so write it as with=%[1]s", e.Outage)
	}
	if !p.whole {
		return nil, fmt.Errorf("%s has no mode %q", e.Outage, e.Mode)
	}
	var shapes []Shape
	for _, name := range victimShapes[e.Victims] {
		if err := p.choose(name); err != nil {
			return nil, err
		}
		shapes = append(shapes, p.shapes...)
	}
	if len(shapes) == 0 {
		return nil, fmt.Errorf("%s has no variant for the victims %q", e.Outage, e.Victims)
	}
	p.shapes = shapes
	return &p, nil
}

func parseSecond(e faulttext.Episode, known []*Family) (*pick, error) {
	word := faulttext.Fault{Family: e.With, IfSupported: e.IfSupported}
	if e.With == episode.ClockBack || e.With == episode.ClockForward {
		word.Family, word.Mode = clock.Name, jumpMode
	}
	p, err := parseWord(word.String(), known)
	if err != nil {
		return nil, err
	}
	row := p.family.row()
	switch {
	case row.Away || row.Cuts:
		return nil, fmt.Errorf("%s is an outage, so write it after the victims, as in episode:leader:%[1]s", e.With)
	case p.family.On == history.OnMembers || row.ChangesVersion:
		return nil, fmt.Errorf("%s chooses its own nodes, so it cannot be part of an episode", e.With)
	case row.LosesReply && e.Victims.AreSeveral():
		return nil, errors.New("a lost reply has a single victim")
	}
	return &p, nil
}

func parseCrash(e faulttext.Episode, known []*Family) (*pick, error) {
	word := faulttext.Fault{Family: e.Return.Crash(), IfSupported: e.IfSupported}
	p, err := parseWord(word.String(), known)
	if err != nil || !p.family.row().Crashes() {
		crashes := xslices.FilterMap(family.All, func(row *family.Row) (string, bool) { return row.Name, row.Crashes() })
		return nil, fmt.Errorf("invalid return=%s; choose from %s", e.Return, plural.And(append([]string{"serve", string(episode.Leads)}, crashes...)))
	}
	return &p, nil
}

// validateEpisodes rejects the words that cannot be played beside episodes.
func (s Schedule) validateEpisodes() error {
	if len(s.episodes) == 0 {
		return nil
	}
	if s.Overlap || s.Liveness || s.cases.Hold > 0 {
		return errors.New(`episodes cannot be combined with "overlap", "liveness" or "cases"`)
	}
	for _, p := range s.ownWords() {
		if !p.independent() {
			return fmt.Errorf("%q would take turns with the episodes; give it a rate of its own with every=, or use for=always", p.word)
		}
	}
	return nil
}

// ownWords returns the picks that are no part of an episode.
func (s Schedule) ownWords() []pick {
	return xslices.Filter(s.picks, func(p pick) bool { return !p.ofEpisode })
}
