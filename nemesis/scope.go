package nemesis

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/topology"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/fault/faulttext"
)

// A roleLayout is what a schedule knows of a system's roles. It is nil if there are none.
type roleLayout struct {
	topology.Topology
	declared []harness.Role
	spares   []cluster.Node
	// leaders are the nodes that led when the faults began. If there were none, leaderless says whether any ever does.
	leaders    []cluster.Node
	leaderless bool
}

// layoutOf returns the layout of a stage's nodes, or nil.
func layoutOf(ctx context.Context, stage harness.Stage) *roleLayout {
	t := topologyOf(stage)
	if t.Roles == nil {
		return nil
	}
	// The servers of a suite may elect a leader that nobody can ask for.
	layout := &roleLayout{Topology: t, declared: stage.Roles, spares: stage.Spares, leaderless: stage.Leader == nil && len(t.Drivers) == 0}
	if stage.Leaders != nil && len(t.Groups(stage.Cluster.Nodes())) > 1 {
		ctx, cancel := context.WithTimeout(ctx, max(leaderBound, stage.LeaderTimeout))
		defer cancel()
		layout.leaders, _ = stage.Leaders(ctx) // Without an answer, any tested role may have the leader.
	}
	return layout
}

func topologyOf(stage harness.Stage) (t topology.Topology) {
	for _, node := range slices.Concat(stage.Cluster.Nodes(), stage.Spares) {
		if role := stage.Cluster.Role(node); role != "" {
			if t.Roles == nil {
				t.Roles = map[cluster.Node]string{}
			}
			t.Roles[node] = role
		}
	}
	for _, role := range stage.Roles {
		if role.Serves {
			t.Serving = append(t.Serving, role.Name)
		}
		if role.Dependency && role.Driver {
			t.Drivers = append(t.Drivers, role.Name)
		}
		if role.Dependency {
			t.Dependencies = append(t.Dependencies, role.Name)
		}
	}
	return t
}

// leads reports whether faults at the leader belong to the group. Without any known leader, they hit random nodes of the
// groups that are large enough to have elected one, unless those serve the clients of other roles.
func (l *roleLayout) leads(g topology.Group) bool {
	if len(l.leaders) > 0 {
		return len(among(l.leaders, g.Nodes)) > 0
	}
	return !g.Dependency && len(g.Nodes) > 1 && !(l.leaderless && g.Serves)
}

// A selector has the parts of a word that limit a fault to some nodes or connections.
type selector = faulttext.Selector

// selectVictims applies a selector to a pick. A role or other end without a shape stands for one node.
func (p *pick) selectVictims(s selector) error {
	p.selector = s
	if p.whole && s.Role+s.To != "" {
		p.whole = false
		p.take(func(shape Shape) bool { return shape.Name == "one" })
		for i := 0; i < len(p.shapes) && s.Role != ""; i++ {
			p.shapes[i].Name = faulttext.OneOfRole(s.Role)
		}
	}
	ofOthers := func(shape Shape) bool { return shape.members != nil || shape.writer || shape.atSite }
	switch {
	case len(p.shapes) == 0:
		return fmt.Errorf("%s cannot hit one node of a role; name one of its variants: %s", p.family.Name, names(p.family))
	case s.Role != "" && (slices.ContainsFunc(p.shapes, ofOthers) || p.family.On == history.OnMembers || p.family.row().ChangesVersion):
		return errors.New("role= does not apply, because something else chooses the nodes")
	case s.To+s.Port == "":
	case p.family.On != history.OnLinks || p.clients:
		return errors.New("to= and port= apply only to links between nodes")
	case s.To != "" && (p.parts.Rooms != "" || p.shapes[0].writer):
		return errors.New("to= does not apply to rooms or to the writer")
	}
	return nil
}

// otherEnd returns those of the nodes that to= names, or nil if it names any other.
func (i injection) otherEnd(nodes []cluster.Node, t topology.Topology) []cluster.Node {
	if found := t.With(i.To, nodes); len(found) > 0 {
		return found
	}
	if named, _ := faulttext.ParseNodes(i.To); len(without(named, nodes)) == 0 {
		return named
	}
	return nil
}

// A scope limits a shape to a part of the cluster. The zero value is the whole cluster.
type scope struct {
	// nodes are those among which the shape chooses.
	nodes []cluster.Node
	// others also lose their links with the victims. If onlyOthers is set, no other links are hit.
	others     []cluster.Node
	onlyOthers bool
}

// choose is like the shape's Choose.
func (s scope) choose(shape Shape, order []cluster.Node) Victims {
	if s.nodes == nil {
		return shape.Choose(order)
	}
	own, others := among(order, s.nodes), among(order, s.others)
	if len(own) == 0 {
		return Victims{}
	}
	hit := shape.Choose(own)
	if s.onlyOthers {
		hit.Links = nil
		if len(hit.Nodes) == 0 {
			hit.Nodes = own
		}
	}
	others = without(others, hit.Nodes)
	sends, receives := shape.directions()
	if sends {
		hit.Links = slices.Concat(hit.Links, from(hit.Nodes, others))
	}
	if receives {
		hit.Links = slices.Concat(hit.Links, from(others, hit.Nodes))
	}
	return hit
}

// example returns the shape's victims in a small cluster.
func (s Shape) example() Victims { return s.Choose(cluster.Names(max(s.AtLeast, fewestMembers))) }

// directions reports whether the shape hits the links from its victims, and those to them.
func (s Shape) directions() (sends, receives bool) {
	hit := s.example()
	if len(hit.Nodes) == 0 || s.members != nil {
		return true, true
	}
	return slices.ContainsFunc(hit.Links, func(l cluster.Link) bool { return l.From == hit.Nodes[0] }),
		slices.ContainsFunc(hit.Links, func(l cluster.Link) bool { return l.To == hit.Nodes[0] })
}

// fits reports whether the scope has enough of the nodes for the shape. One that isolates a node needs no second one,
// if there are others.
func (s scope) fits(shape Shape, nodes []cluster.Node) bool {
	if s.nodes == nil {
		return len(nodes) >= shape.AtLeast
	}
	needed := max(shape.AtLeast, 1)
	if len(s.others) > 0 && needed == 2 && (shape.isolatesOne() || s.onlyOthers && shape.spansCluster()) {
		needed = 1
	}
	return len(among(nodes, s.nodes)) >= needed
}

func (s Shape) isolatesOne() bool {
	return !s.Follower && s.Name != "halves" && len(s.example().Nodes) == 1
}

// spansCluster reports whether the shape counts no nodes, so that it means the same for all roles together.
func (s Shape) spansCluster() bool {
	return slices.Contains([]string{"all", "isolated", "link", "link-one-way", rolling.Name}, s.Name)
}

// among returns those of the nodes that are also wanted, in their order.
func among(nodes, wanted []cluster.Node) []cluster.Node {
	return xslices.Filter(nodes, func(node cluster.Node) bool { return slices.Contains(wanted, node) })
}
