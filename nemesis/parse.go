package nemesis

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/family"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
)

// Parse returns the schedule that text describes: words of List, joined by
// commas, where the user's own families have theirs. Keywords may be in any letter case. The interval is a Schedule's.
func Parse(text string, interval time.Duration, own ...Family) (harness.Nemesis, error) {
	if interval < 0 {
		return nil, fmt.Errorf("the fault interval must be positive, got %v", interval)
	}
	known, err := families(own)
	if err != nil {
		return nil, err
	}
	if text == driverrun.ScenarioNemesis {
		return directed{known}, nil
	}
	s := Schedule{Interval: interval}
	words, err := wordsOf(text, known)
	if err != nil {
		return nil, err
	}
	for _, word := range words {
		switch word {
		case faulttext.None:
			if len(words) > 1 {
				return nil, errors.New(`"none" cannot be combined with other faults`)
			}
		case faulttext.Overlap:
			s.Overlap = true
		case faulttext.Liveness:
			s.Liveness = true
		case faulttext.Default:
			s.addDefaults()
		case faulttext.All:
			for _, f := range known {
				if !f.ByName {
					s.add(everything(f))
				}
			}
		default:
			if err := s.addWord(word, known); err != nil {
				return nil, err
			}
		}
	}
	if err := s.applyLimits(slices.Contains(words, faulttext.All)); err != nil {
		return nil, err
	}
	if s.Overlap && len(s.picks) == 0 {
		return nil, errors.New(`"overlap" must be combined with faults, as in "all,overlap"`)
	}
	if s.Liveness && len(s.picks) == 0 {
		return nil, errors.New(`"liveness" must be combined with faults, as in "partition,kill,liveness"`)
	}
	if s.cases.Hold > 0 && len(s.picks) == 0 {
		return nil, errors.New(`"cases" must be combined with faults, as in "partition,kill,cases:for=4s:rest=2s"`)
	}
	if err := s.validateEpisodes(); err != nil {
		return nil, err
	}
	return s, nil
}

// wordsOf returns the words of a list in their usual spelling.
func wordsOf(list string, known []*Family) ([]string, error) {
	if len(list) > faulttext.MaxList {
		return nil, fmt.Errorf("the list of faults is longer than %d KiB; shorten it", faulttext.MaxList>>10)
	}
	syntax := syntaxOf(known)
	return xslices.Map(faulttext.Split(list), func(word string) string { return faulttext.Respell(word, syntax) }), nil
}

// addWord adds a limit, a fault, an episode, or the timing of the cases. A custom family may have the name of the last two.
func (s *Schedule) addWord(word string, known []*Family) error {
	if isLimit, err := s.limits.Add(word, syntaxOf(known)); isLimit {
		return err
	}
	p, err := parseWord(word, known)
	switch {
	case err == nil:
		s.add(p)
	case faulttext.IsEpisode(word):
		err = s.addEpisode(word, known)
	case faulttext.IsCases(word) && s.cases.Hold > 0:
		err = errors.New(`"cases" is given twice`)
	case faulttext.IsCases(word):
		s.cases, err = faulttext.ParseCases(word)
	}
	return err
}

// everything picks from all modes and shapes of a family that need not be named.
func everything(f *Family) pick {
	p := pick{injection: injection{family: f, holds: f.row().LosesReply}, word: f.Name, whole: true}
	p.parts.Family = f.Name
	p.modes = slices.DeleteFunc(slices.Clone(f.Modes), func(m Mode) bool { return m.byName })
	p.take(func(s Shape) bool { return !s.clients && !s.byName })
	if len(p.shapes) == 0 {
		p.take(func(Shape) bool { return true })
	}
	return p
}

// take picks from the shapes of the family that are wanted.
func (p *pick) take(wanted func(Shape) bool) {
	p.shapes = slices.DeleteFunc(slices.Clone(p.family.Shapes), func(s Shape) bool { return !wanted(s) })
	p.clients = slices.ContainsFunc(p.shapes, func(s Shape) bool { return s.clients })
}

// syntax returns what the parser must know about the family.
func (f *Family) syntax() faulttext.Family {
	row := f.row()
	return faulttext.Family{
		Name: f.Name, Modes: f.modeNames(),
		Process: f.ByProcess, Files: row.Takes(family.Files), Rooms: row.Takes(family.Rooms),
		Custom: !slices.Contains(builtin, f),
	}
}

// builtinSyntax is built once, because programs call the constructors of schedules while they are
// initialized, and every trial starts a process.
var builtinSyntax = sync.OnceValue(func() []faulttext.Family { return xslices.Map(builtin, (*Family).syntax) })

// syntaxOf returns the syntax of each of the families. The caller must not change it.
func syntaxOf(known []*Family) []faulttext.Family {
	if slices.Equal(known, builtin) {
		return builtinSyntax()
	}
	return xslices.Map(known, (*Family).syntax)
}

func (f *Family) modeNames() []string {
	return xslices.FilterMap(f.Modes, func(m Mode) (string, bool) { return m.Name, m.Name != "" })
}

// parseWord reads a fault, and checks that its parts suit its family and each other.
func parseWord(text string, known []*Family) (pick, error) {
	syntax := syntaxOf(known)
	word, err := faulttext.ParseFault(faulttext.Respell(text, syntax), syntax)
	if err != nil {
		return pick{}, err
	}
	p := everything(xslices.Find(known, func(f *Family) bool { return f.Name == word.Family }))
	p.word, p.parts = word.Text, word.Fault
	p.options = word.Options
	p.processes = word.Process
	p.optional = word.IfSupported
	p.moment = momentOf(word.Trigger)
	if err := p.chooseVariant(word); err != nil {
		return p, err
	}
	err = cmp.Or(p.selectVictims(word.Selector), p.validateOptions())
	if p.Offset != 0 {
		p.modes = xslices.Filter(p.modes, func(m Mode) bool { return m.Name == jumpMode })
	}
	err = cmp.Or(err, p.validateOffset())
	for _, shape := range p.shapes {
		err = cmp.Or(err, p.validateSite(shape))
	}
	if err != nil {
		return p, fmt.Errorf("%q: %w", text, err)
	}
	return p, nil
}

// chooseVariant leaves the pick the mode and the shapes that the word names.
func (p *pick) chooseVariant(word faulttext.Word) error {
	if word.Mode != "" {
		mode := xslices.Find(p.family.Modes, func(m Mode) bool { return m.Name == word.Mode })
		mode.Name = word.Mode // which may be part of a path instead
		p.modes, p.holds = []Mode{mode}, mode.holds
	}
	if word.Groups != nil {
		return p.chooseRooms(word)
	}
	if !word.HasShape {
		return nil
	}
	if err := p.choose(word.Shape); err != nil {
		return err
	}
	switch {
	case len(p.shapes) == 0:
		return fmt.Errorf("%q: unknown %s variant; choose from: %s", word.Plain, p.family.Name, names(p.family))
	case p.shapes[0].atSite && len(p.modes) == 1:
		return fmt.Errorf("%q: %s takes no mode, because its site decides the operation", word.Plain, word.Shape)
	case p.shapes[0].atSite:
		p.modes = nil
	}
	return nil
}

// chooseRooms gives the pick the links between the word's groups of nodes.
func (p *pick) chooseRooms(word faulttext.Word) error {
	shape := rooms(faulttext.Fault{Rooms: word.Rooms}.String(), word.Groups)
	if len(shape.members) > cluster.MaxNodes {
		return fmt.Errorf("rooms: %d nodes are listed, but a cluster has at most %d", len(shape.members), cluster.MaxNodes)
	}
	p.shapes, p.whole = []Shape{shape}, false
	return nil
}

// choose leaves the pick the shapes of that name; perhaps none.
func (p *pick) choose(name string) error {
	p.whole = false
	leaderShape, atWriter := faulttext.LeaderShapeOf(name)
	nodes, namesNodes := faulttext.ParseNodes(name)
	servers, namesServers := faulttext.ParseClientsOf(name)
	switch {
	case name == faulttext.Writer:
		p.take(func(s Shape) bool { return s.Name == "one" })
		for i := range p.shapes {
			p.shapes[i].Name, p.shapes[i].writer = name, true
		}
	case atWriter && !slices.ContainsFunc(p.family.Shapes, func(s Shape) bool { return s.Name == name }):
		p.take(func(s Shape) bool { return s.Leader && s.Name == leaderShape })
		for i := range p.shapes {
			s := &p.shapes[i]
			s.Name, s.Leader, s.writer = name, false, true
		}
	case namesNodes:
		these, err := p.family.these(nodes)
		p.shapes = []Shape{these}
		return err
	case strings.HasPrefix(name, cluster.Clients) && slices.Contains(p.family.Needs, cluster.LossFault):
		return fmt.Errorf("%s:%s is not supported: client links are TCP proxies, which cannot drop packets; use partition, latency or slow", p.family.Name, name)
	case namesServers && p.family.On == history.OnLinks:
		return p.chooseClientsOf(servers)
	case name == cluster.Clients:
		p.take(func(s Shape) bool { return s.clients })
	default:
		p.take(func(s Shape) bool { return s.Name == name })
	}
	return nil
}

// chooseClientsOf gives the pick the links between the clients and the named nodes.
func (p *pick) chooseClientsOf(nodes []cluster.Node) error {
	shape, err := p.family.these(nodes)
	links := clientsOfAll
	if p.family.row().LosesReply {
		links = answersOfAll
	}
	shape.Name, shape.clients, shape.Choose = cluster.Clients, true, func([]cluster.Node) Victims { return links(nodes) }
	p.shapes, p.clients = []Shape{shape}, true
	return err
}

// these is the shape of a fault of named nodes; of one of links, it is those between them
// and the rest. It has no name, since its victims say all.
func (f *Family) these(nodes []cluster.Node) (Shape, error) {
	for i, node := range nodes {
		if !faulttext.IsNode(node) || slices.Contains(nodes[:i], node) {
			return Shape{}, fmt.Errorf("%s:%s: %q is not a node name or is listed twice; write the list as %s:n1,n3", f.Name, faulttext.Nodes(nodes...), node, f.Name)
		}
	}
	return Shape{members: nodes, AtLeast: 1, Choose: func(order []cluster.Node) Victims {
		if f.On != history.OnLinks {
			return Victims{Nodes: nodes}
		}
		return Victims{nodes, between(nodes, slices.DeleteFunc(slices.Clone(order), func(node cluster.Node) bool { return slices.Contains(nodes, node) }))}
	}}, nil
}

// names are of all shapes and modes.
func names(f *Family) string {
	shapes := xslices.Map(f.Shapes, func(s Shape) string { return s.Name })
	return strings.Join(append(shapes, f.modeNames()...), ", ")
}
