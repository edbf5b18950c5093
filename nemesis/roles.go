package nemesis

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/family"
)

// A turn is a part of a system with several roles. A family's faults go to its turns in rotation, so that even a few
// reach every role.
type turn struct {
	// group and other are indexes of groups. Other is the one at the far end of the links, or everyone.
	group, other int
}

const everyone = -1

// A placedCard is a card and its turn.
type placedCard struct {
	card
	turn turn
}

// place returns the cards that a shape of the pick has among the nodes. There are none if it fits nowhere.
func (l *roleLayout) place(p pick, shape Shape, nodes []cluster.Node) (cards []placedCard) {
	plain := card{injection: p.injection, shape: shape, modes: p.modes}
	if l == nil {
		l = new(roleLayout)
	}
	groups, owned := l.Groups(nodes), l.placeAtOwners(plain, nodes)
	switch {
	case p.Role+p.To != "":
		cards = l.placeSelected(plain, nodes)
	case owned != nil:
		aims := shape.Leader || shape.Follower
		cards = xslices.Filter(owned, func(c placedCard) bool {
			return !aims || len(l.leaders) == 0 || len(among(l.leaders, c.scope.nodes)) > 0
		})
	case len(groups) > 1:
		cards = l.placeInGroups(plain, p.whole, nodes)
	}
	cards = xslices.Filter(cards, func(c placedCard) bool { return c.scope.fits(shape, nodes) })
	if len(cards) == 0 && owned == nil && p.Role+p.To == "" && (len(groups) == 1 || !p.whole) {
		return []placedCard{{plain, turn{other: everyone}}}
	}
	return cards
}

// placeSelected returns the cards of a word that names a role or an other end.
func (l *roleLayout) placeSelected(c card, nodes []cluster.Node) (cards []placedCard) {
	all := slices.Concat(nodes, l.spares)
	var candidates [][]cluster.Node
	switch {
	case c.shape.members != nil:
		candidates = append(candidates, c.shape.members)
	case c.Role != "":
		candidates = append(candidates, l.With(c.Role, all))
	default:
		for _, g := range l.Groups(without(all, c.otherEnd(all, l.Topology))) {
			if !c.shape.Leader || l.leaders == nil || l.leads(g) {
				candidates = append(candidates, g.Nodes)
			}
		}
	}
	for i, own := range candidates {
		c.scope = scope{nodes: own}
		switch {
		case c.To != "" && c.To == c.Role:
		case c.To != "":
			c.scope.others, c.scope.onlyOthers = c.otherEnd(all, l.Topology), true
		case c.family.On == history.OnLinks && !c.shape.clients:
			c.scope.others = without(all, own)
		}
		cards = append(cards, placedCard{c, turn{i, everyone}})
	}
	return cards
}

// placeInGroups returns the cards of a word that names no role. If it names only a family, they also cut the links within
// each group, and those between two groups.
func (l *roleLayout) placeInGroups(c card, wholeFamily bool, nodes []cluster.Node) (cards []placedCard) {
	all, shape := slices.Concat(nodes, l.spares), c.shape
	groups := l.Groups(all)
	serving := slices.IndexFunc(groups, func(g topology.Group) bool { return g.Serves })
	add := func(c card, s scope, t turn) {
		c.scope = s
		cards = append(cards, placedCard{c, t})
	}
	switch {
	case c.family.On == history.OnMembers && len(l.spares) > 0:
		add(c, scope{nodes: l.With(l.Roles[l.spares[0]], all)}, turn{serving, everyone})
		return cards
	case shape.clients:
		add(c, scope{nodes: groups[serving].Nodes}, turn{serving, everyone})
		return cards
	case shape.members != nil, shape.writer, shape.atSite, c.family.row().ChangesVersion, shape.spansCluster():
		add(c, scope{}, turn{serving, everyone})
		if !wholeFamily {
			return cards
		}
	}
	for i, g := range groups {
		own, allowed := c.inGroup(g)
		aims := shape.Leader || shape.Follower
		redundant := wholeFamily && len(g.Nodes) == 1 && (shape.Name == "majority" || shape.Name == "all")
		if !allowed || redundant || aims && !l.leads(g) {
			continue
		}
		if c.family.On != history.OnLinks {
			if shape.Name == "all" || !shape.spansCluster() && !c.family.row().ChangesVersion {
				add(own, scope{nodes: g.Nodes}, turn{i, everyone})
			}
			continue
		}
		if hasSide := len(shape.example().Nodes) > 0; !shape.spansCluster() && (hasSide || !wholeFamily) {
			add(own, scope{nodes: g.Nodes, others: without(all, g.Nodes)}, turn{i, everyone})
		}
		if !wholeFamily || c.holds {
			continue
		}
		if !g.Serves || l.leads(g) { // Servers in front of other roles seldom talk to each other.
			add(own, scope{nodes: g.Nodes}, turn{i, i})
		}
		for j, other := range groups {
			if j != i && len(groups) > 2 && !g.Dependency && (shape.Name == "one" || shape.Name == "leader") {
				add(own, scope{g.Nodes, other.Nodes, true}, turn{i, j})
			}
		}
	}
	return cards
}

// inGroup returns the card that a group gets, if any. A dependency is stopped gracefully instead of killed.
func (c card) inGroup(g topology.Group) (card, bool) {
	if g.Driver {
		return c, c.family.On == history.OnLinks && c.sparesData()
	}
	if g.Dependency && c.family.row().OnlyRestarts && c.processes == "" {
		c.family = &stop
	}
	callsNobody := g.Dependency && c.family.row().LosesReply
	return c, !callsNobody && (!g.Dependency || c.sparesData())
}

// sparesData reports whether the fault may hit a dependency that the user has not named.
func (i injection) sparesData() bool {
	row := i.family.row()
	if row.Custom || i.processes != "" {
		return false
	}
	return row.On == family.OnLinks || row.Freezes() || row.Graceful
}

// spareDependencies removes the dependencies from the victims, unless the fault suits them or names them.
func (f *fault) spareDependencies(t topology.Topology) error {
	if f.Role != "" || f.shape.members != nil || f.family.On == history.OnLinks || len(f.hit.Nodes) == 0 {
		return nil
	}
	tested := t.Tested(f.hit.Nodes)
	if f.sparesData() {
		tested = slices.DeleteFunc(slices.Clone(f.hit.Nodes), t.IsDriver)
	}
	if len(tested) == 0 {
		return fmt.Errorf("%s is a dependency", f.hit.Nodes[0])
	}
	f.hit.Nodes = tested
	return nil
}

// A rotation deals from the decks of a family's turns, one after another. Those that cut a group off from everyone come
// first.
type rotation struct {
	turns []turn
	decks map[turn]*deck
	left  []turn
}

func (r *rotation) add(c placedCard, pile int) {
	if r.decks == nil {
		r.decks = map[turn]*deck{}
	}
	if r.decks[c.turn] == nil {
		r.turns, r.decks[c.turn] = append(r.turns, c.turn), new(deck)
	}
	d := r.decks[c.turn]
	d.piles[pile] = append(d.piles[pile], slices.Repeat([]card{c.card}, max(1, c.shape.Weight))...)
}

func (r *rotation) deal(rng *rand.Rand) fault {
	if len(r.left) == 0 {
		r.left = r.round(rng)
	}
	next := r.left[0]
	r.left = r.left[1:]
	return r.decks[next].deal(rng)
}

// round returns the order of the next turns. There may be many pairs of groups, so it has only some of those.
func (r *rotation) round(rng *rand.Rand) []turn {
	const mostPairs = 2
	draw := func(keep func(turn) bool) []turn { return shuffled(rng, xslices.Filter(r.turns, keep)) }
	pairs := draw(func(t turn) bool { return t.other != everyone && t.other != t.group })
	return slices.Concat(
		draw(func(t turn) bool { return t.other == everyone }),
		draw(func(t turn) bool { return t.other == t.group }),
		pairs[:min(len(pairs), mostPairs)],
	)
}
