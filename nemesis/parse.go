package nemesis

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/record/cases"
	"github.com/rashomon-io/rashomon/internal/record/driverrun"
	"github.com/rashomon-io/rashomon/internal/record/family"
)

const (
	roomsPrefix = "rooms:"
	rolePrefix  = "role="  // of a shape
	writer      = "writer" // a shape
	// clientsPrefix and a list of nodes is the shape of their links with the clients.
	clientsPrefix = cluster.Clients + "-"
	// ifSupported, after a fault, lets a trial pass in a world that cannot inject it.
	ifSupported = "if-supported"
)

// Parse returns the schedule that text describes: words of List, joined by
// commas, where the user's own families have theirs. The interval is a Schedule's.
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
	words := split(text)
	for _, word := range words {
		switch word {
		case "none":
			if len(words) > 1 {
				return nil, errors.New(`"none" cannot be combined with other faults`)
			}
		case "overlap":
			s.Overlap = true
		case livenessWord:
			s.Liveness = true
		case "all":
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
	if err := s.applyLimits(known, slices.Contains(words, "all")); err != nil {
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
	return s, nil
}

// addWord adds a limit, a fault, or the timing of the cases. A custom family may have the same name as that.
func (s *Schedule) addWord(word string, known []*Family) error {
	if isLimit, err := s.limits.add(word, known); isLimit {
		return err
	}
	p, err := parseWord(word, known)
	switch {
	case err == nil:
		s.add(p)
	case cases.Is(word) && s.cases.Hold > 0:
		err = errors.New(`"cases" is given twice`)
	case cases.Is(word):
		s.cases, err = cases.Parse(word)
	}
	return err
}

// everything picks from all modes and shapes of a family that need not be named.
func everything(f *Family) pick {
	p := pick{injection: injection{family: f, holds: f.row().LosesReply}, word: f.Name, whole: true}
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

// split separates the words. A comma in quotes separates none, nor does one between nodes.
func split(text string) []string {
	inQuotes := func(text string) bool { return strings.Count(text, `"`)%2 == 1 }
	var words []string
	for part := range strings.SplitSeq(text, ",") {
		last := len(words) - 1
		if last >= 0 && inQuotes(words[last]) {
			words[last] += "," + part
			continue
		}
		part = strings.TrimLeft(part, " ")
		if !inQuotes(part) {
			part = strings.TrimSpace(part)
		}
		if last >= 0 && endsWithNode.MatchString(words[last]) && looksLikeNode.MatchString(part) {
			words[last] += "," + part
		} else {
			words = append(words, part)
		}
	}
	return words
}

var (
	looksLikeNode = regexp.MustCompile(`^n[0-9]`)
	endsWithNode  = regexp.MustCompile(`^[^@]*([:/,]|:to=|:clients-)n[0-9]+$`)
	isNode        = regexp.MustCompile(`^n[1-9][0-9]{0,3}$`)
	isRole        = regexp.MustCompile(`^[a-z][a-z0-9-]{0,31}$`)
	isPart        = regexp.MustCompile(`^[A-Za-z0-9_.$/-]+$`)     // of a path
	isProcess     = regexp.MustCompile(`^[A-Za-z0-9_.+-]{1,15}$`) // as long as the kernel's names
)

// parseWord reads FAMILY[:SHAPE][:MODE][@PROCESS] or rooms:NODE,…/NODE,…[:MODE], and the
// moment after it.
func parseWord(word string, known []*Family) (pick, error) {
	timeless, moment, err := cutMoment(word)
	if err != nil {
		return pick{}, fmt.Errorf("%q: %w", word, err)
	}
	plain, options, err := cutOptions(timeless)
	if err != nil {
		return pick{}, fmt.Errorf("%q: %w", word, err)
	}
	plain, selector, err := cutSelector(plain)
	if err != nil {
		return pick{}, fmt.Errorf("%q: %w", word, err)
	}
	head, _, _ := strings.Cut(plain, "@")
	name, optional := strings.CutSuffix(head, ":"+ifSupported)
	p, err := parseFault(name+plain[len(head):], known)
	if err != nil {
		return p, err
	}
	p.word, p.options, p.optional = timeless, options, optional
	if moment != noMoment {
		p.moment = moment
		p.word += "@" + moment.String()
	}
	err = cmp.Or(p.selectVictims(selector), p.validateOptions())
	if p.offset != 0 {
		p.modes = xslices.Filter(p.modes, func(m Mode) bool { return m.Name == jumpMode })
	}
	err = cmp.Or(err, p.validateOffset())
	for _, shape := range p.shapes {
		err = cmp.Or(err, p.validateSite(shape))
	}
	if err != nil {
		return p, fmt.Errorf("%q: %w", word, err)
	}
	return p, nil
}

func parseFault(word string, known []*Family) (pick, error) {
	rest, process, single := strings.Cut(word, "@")
	name, rest, chosen := strings.Cut(rest, ":")
	i := slices.IndexFunc(known, func(f *Family) bool {
		return f.Name == name || f.row().Takes(family.Rooms) && name+":" == roomsPrefix
	})
	if i < 0 {
		return pick{}, fmt.Errorf("unknown fault %q; use a comma-separated list of: %s", word, vocabulary(known))
	}
	p := everything(known[i])
	p.word = word
	if single && (!p.family.ByProcess || !isProcess.MatchString(process)) {
		return p, fmt.Errorf("%q: only %s accept @PROCESS, and the process name must have 1 to 15 characters", word, byProcess(known))
	}
	p.processes = process
	for _, m := range p.family.Modes {
		if m.Name == "" {
			continue
		}
		if without, found := strings.CutSuffix(":"+rest, ":"+m.Name); found {
			p.modes, p.holds = []Mode{m}, m.holds
			rest = strings.TrimPrefix(without, ":")
			chosen = without != ""
			break
		}
	}
	if shape, files, found := strings.Cut(rest, ":"); found && p.family.row().Takes(family.Files) && len(files) <= 100 && isPart.MatchString(files) {
		p.modes, rest = []Mode{{Name: files}}, shape
	}
	if name+":" == roomsPrefix {
		separate, err := parseRooms(roomsPrefix + rest)
		p.shapes, p.whole = []Shape{separate}, false
		return p, err
	}
	if chosen {
		if err := p.choose(rest); err != nil {
			return p, err
		}
		if len(p.shapes) == 0 {
			return p, fmt.Errorf("%q: unknown %s variant; choose from: %s", word, p.family.Name, names(p.family))
		}
		if p.shapes[0].atSite && len(p.modes) == 1 {
			return p, fmt.Errorf("%q: %s takes no mode, because its site decides the operation", word, rest)
		} else if p.shapes[0].atSite {
			p.modes = nil
		}
	}
	return p, nil
}

// choose leaves the pick the shapes of that name; perhaps none.
func (p *pick) choose(name string) error {
	p.whole = false
	switch {
	case name == writer:
		p.take(func(s Shape) bool { return s.Name == "one" })
		for i := range p.shapes {
			p.shapes[i].Name, p.shapes[i].writer = name, true
		}
	case strings.HasPrefix(name, writer+"-") && !slices.ContainsFunc(p.family.Shapes, func(s Shape) bool { return s.Name == name }):
		p.take(func(s Shape) bool { return s.Leader && s.Name == "leader"+strings.TrimPrefix(name, writer) })
		for i := range p.shapes {
			s := &p.shapes[i]
			s.Name, s.Leader, s.writer = name, false, true
		}
	case looksLikeNode.MatchString(name):
		these, err := p.family.these(strings.Split(name, ","))
		p.shapes = []Shape{these}
		return err
	case strings.HasPrefix(name, cluster.Clients) && slices.Contains(p.family.Needs, cluster.LossFault):
		return fmt.Errorf("%s:%s is not supported: client links are TCP proxies, which cannot drop packets; use partition, latency or slow", p.family.Name, name)
	case strings.HasPrefix(name, clientsPrefix) && looksLikeNode.MatchString(name[len(clientsPrefix):]) && p.family.On == history.OnLinks:
		return p.chooseClientsOf(strings.Split(name[len(clientsPrefix):], ","))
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
		if !isNode.MatchString(node) || slices.Contains(nodes[:i], node) {
			return Shape{}, fmt.Errorf("%s:%s: %q is not a node name or is listed twice; write the list as %s:n1,n3", f.Name, strings.Join(nodes, ","), node, f.Name)
		}
	}
	return Shape{members: nodes, AtLeast: 1, Choose: func(order []cluster.Node) Victims {
		if f.On != history.OnLinks {
			return Victims{Nodes: nodes}
		}
		return Victims{nodes, between(nodes, slices.DeleteFunc(slices.Clone(order), func(node cluster.Node) bool { return slices.Contains(nodes, node) }))}
	}}, nil
}

// parseRooms reads rooms:n1,n2/n3,n4,n5.
func parseRooms(text string) (Shape, error) {
	var groups [][]cluster.Node
	seen := map[cluster.Node]bool{}
	for room := range strings.SplitSeq(strings.TrimPrefix(text, roomsPrefix), "/") {
		nodes := strings.Split(room, ",")
		for _, node := range nodes {
			if !isNode.MatchString(node) {
				return Shape{}, fmt.Errorf("%q: %q is not a node name; write the groups as rooms:n1,n2,n3/n4,n5", text, node)
			}
			if seen[node] {
				return Shape{}, fmt.Errorf("%q: %s is listed more than once", text, node)
			}
			seen[node] = true
		}
		groups = append(groups, nodes)
	}
	if len(groups) < 2 {
		return Shape{}, fmt.Errorf("%q: at least two groups are required, as in rooms:n1,n2,n3/n4,n5", text)
	}
	if len(seen) > harness.MaxNodes {
		return Shape{}, fmt.Errorf("rooms: %d nodes are listed, but a cluster has at most %d", len(seen), harness.MaxNodes)
	}
	return rooms(text, groups), nil
}

func vocabulary(known []*Family) string {
	words := []string{"none", "all", "overlap", livenessWord}
	for _, f := range known {
		words = append(words, f.Name, f.Name+":SHAPE")
	}
	return strings.Join(append(words, withoutPrefix+"FAMILY", maxSkewPrefix+"DURATION", roomsPrefix+"n1,n2/n3,…"), ", ")
}

// byProcess are the families that can hit single processes: "kill and pause".
func byProcess(known []*Family) string {
	return strings.Join(xslices.FilterMap(known, func(f *Family) (string, bool) { return f.Name, f.ByProcess }), " and ")
}

// names are of all shapes and modes.
func names(f *Family) string {
	shapes := xslices.Map(f.Shapes, func(s Shape) string { return s.Name })
	modes := xslices.FilterMap(f.Modes, func(m Mode) (string, bool) { return m.Name, m.Name != "" })
	return strings.Join(append(shapes, modes...), ", ")
}
