package nemesis

import (
	"context"
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// paths are the shapes of families that make links worse without cutting them.
var paths = []Shape{
	{Name: "all", Doc: "all links between nodes", Weight: 2, AtLeast: 2, Choose: isolated},
	{Name: "leader", Doc: "the links to and from the leader", Leader: true, Weight: 2, AtLeast: 2, Choose: alone},
	{Name: "leader-out", Doc: "the links from the leader to other nodes", Leader: true, Weight: 1, AtLeast: 2, Choose: mute},
	{Name: "leader-in", Doc: "the links from other nodes to the leader", Leader: true, Weight: 1, AtLeast: 2, Choose: deaf},
	{Name: "one", Doc: "the links to and from one random node", Weight: 1, AtLeast: 2, Choose: alone},
	{Name: "minority", Doc: "the links between a minority and the other nodes", Weight: 1, AtLeast: 3, Choose: majorityMinority},
}

// clientPaths are those of links between clients and nodes.
var clientPaths = []Shape{
	{Name: "clients-all", Doc: "the links between clients and all nodes", clients: true, Weight: 1, AtLeast: 1, Choose: clientsOfAll},
	{Name: "clients-leader", Doc: "the links between clients and the leader", Leader: true, clients: true, Weight: 2, AtLeast: 1, Choose: clientsOfFirst},
	{Name: "clients-leader-out", Doc: "the links from the leader to clients", Leader: true, clients: true, Weight: 1, AtLeast: 1, Choose: answersOfFirst},
	{Name: "clients-one", Doc: "the links between clients and one random node", clients: true, Weight: 1, AtLeast: 1, Choose: clientsOfFirst},
	{Name: "clients-minority", Doc: "the links between clients and a minority of nodes", clients: true, Weight: 1, AtLeast: 3, Choose: clientsOfMinority},
}

// clientCuts are the shapes of partitions that cut clients off, and leave the links
// between nodes whole.
var clientCuts = []Shape{
	{Name: "clients-leader", Doc: "cut clients off from the leader", Leader: true, clients: true, Weight: 2, AtLeast: 1, Choose: clientsOfFirst},
	{Name: "clients-leader-mute", Doc: "deliver clients' requests to the leader but block its replies", Leader: true, clients: true, Weight: 1, AtLeast: 1, Choose: answersOfFirst},
	{Name: "clients-one", Doc: "cut clients off from one random node", clients: true, Weight: 1, AtLeast: 1, Choose: clientsOfFirst},
	{Name: "clients-minority", Doc: "cut clients off from a minority of nodes", clients: true, Weight: 1, AtLeast: 3, Choose: clientsOfMinority},
	{Name: "clients-one-way", Doc: "deliver clients' requests to a minority of nodes but block the replies", clients: true, Weight: 1, AtLeast: 3, Choose: answersOfMinority},
	{Name: "clients-all", Doc: "cut clients off from all nodes", clients: true, Weight: 1, AtLeast: 1, Choose: clientsOfAll},
}

var clients = []cluster.Node{cluster.Clients}

func clientsOfAll(order []cluster.Node) Victims      { return Victims{order, between(clients, order)} }
func clientsOfFirst(order []cluster.Node) Victims    { return clientsOfAll(order[:1]) }
func clientsOfMinority(order []cluster.Node) Victims { return clientsOfAll(order[:minority(order)]) }
func answersOfFirst(order []cluster.Node) Victims {
	return Victims{order[:1], from(order[:1], clients)}
}
func answersOfMinority(order []cluster.Node) Victims {
	few := order[:minority(order)]
	return Victims{few, from(few, clients)}
}

// unsure is what is known of a link after SetLinks has failed on it: nothing
// that a fault could ask for.
var unsure = cluster.Condition{Cut: "unsure"}

// setLinks gives each of the links what all faults in force make of it together,
// but for the one of that number. It touches only those for which that changes.
func (p *player) setLinks(ctx context.Context, links []cluster.Link, without int) error {
	want := map[cluster.Link]cluster.Condition{}
	for _, f := range p.others(without) {
		for _, link := range f.hit.Links {
			want[link] = together(want[link], f.Condition)
		}
	}
	changed := map[cluster.Condition][]cluster.Link{}
	var order []cluster.Condition // of their first links
	for _, link := range links {
		to := want[link]
		if to == p.links[link] {
			continue
		}
		if changed[to] == nil {
			order = append(order, to)
		}
		changed[to] = append(changed[to], link)
	}
	for _, to := range order {
		for _, link := range changed[to] {
			p.links[link] = unsure
		}
		if err := p.stage.Cluster.SetLinks(ctx, changed[to], to); err != nil {
			return err
		}
		for _, link := range changed[to] {
			p.links[link] = to
		}
	}
	return nil
}

// others are the faults in force, but for one, in the order of their numbers:
// what they do together must not depend on chance.
func (p *player) others(without int) (others []fault) {
	return xslices.FilterMap(slices.Sorted(maps.Keys(p.inForce)), func(number int) (fault, bool) { return p.inForce[number], number != without })
}
