package nemesis

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/node/portlinks"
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
func answersOfFirst(order []cluster.Node) Victims    { return answersOfAll(order[:1]) }
func answersOfMinority(order []cluster.Node) Victims { return answersOfAll(order[:minority(order)]) }

// unsure is what is known of a link after SetLinks has failed on it: nothing
// that a fault could ask for.
var unsure = cluster.Condition{Cut: "unsure"}

// A portLink is the part of a link that leads to a port, or the whole link if that is empty.
type portLink struct {
	cluster.Link
	port string
}

// setLinks gives each of the links what all faults in force make of it together,
// but for the one of that number. It touches only those for which that changes.
func (p *player) setLinks(ctx context.Context, links []cluster.Link, without int) error {
	ports := []string{""}
	for _, f := range withoutHolds(p.others(0)) {
		ports = append(ports, f.Port)
	}
	for _, port := range xslices.Distinct(ports) {
		if err := p.applyConditions(ctx, links, port, wantedConditions(withoutHolds(p.others(without)), port)); err != nil {
			return err
		}
	}
	return nil
}

// withoutHolds leaves out the faults of one connection. They change no link, so their healing would not clear their port.
func withoutHolds(faults []fault) []fault {
	return xslices.Filter(faults, func(f fault) bool { return !f.holds })
}

// wantedConditions returns what the faults do to a port of each link. A port has a condition only if it has a fault of its own.
func wantedConditions(faults []fault, port string) map[cluster.Link]cluster.Condition {
	want, own := map[cluster.Link]cluster.Condition{}, map[cluster.Link]bool{}
	for _, f := range faults {
		for _, link := range f.hit.Links {
			if f.Port == "" || f.Port == port {
				want[link], own[link] = together(want[link], f.Condition), own[link] || f.Port == port
			}
		}
	}
	maps.DeleteFunc(want, func(link cluster.Link, _ cluster.Condition) bool { return !own[link] })
	return want
}

func (p *player) applyConditions(ctx context.Context, links []cluster.Link, port string, want map[cluster.Link]cluster.Condition) error {
	changed := map[cluster.Condition][]cluster.Link{}
	var order []cluster.Condition // of their first links
	for _, link := range links {
		to := want[link]
		if to == p.links[portLink{link, port}] {
			continue
		}
		if changed[to] == nil {
			order = append(order, to)
		}
		changed[to] = append(changed[to], link)
	}
	for _, to := range order {
		for _, link := range changed[to] {
			p.links[portLink{link, port}] = unsure
		}
		if err := setCondition(ctx, p.stage.Cluster, changed[to], port, to); err != nil {
			return err
		}
		for _, link := range changed[to] {
			p.links[portLink{link, port}] = to
		}
	}
	return nil
}

func setCondition(ctx context.Context, c cluster.Cluster, links []cluster.Link, port string, condition cluster.Condition) error {
	if port == "" {
		return c.SetLinks(ctx, links, condition)
	}
	setter, ok := cluster.As[portlinks.Setter](c)
	if !ok {
		return fmt.Errorf("this world cannot limit a fault to one port: %w", errors.ErrUnsupported)
	}
	return setter.SetPortLinks(ctx, links, portlinks.InSpec(port), condition)
}

// clearPorts removes the conditions of single ports that healing has left.
func (p *player) clearPorts(ctx context.Context) (err error) {
	for at, condition := range p.links {
		if at.port == "" || condition == (cluster.Condition{}) {
			continue
		}
		if failed := setCondition(ctx, p.stage.Cluster, []cluster.Link{at.Link}, at.port, cluster.Condition{}); !errors.Is(failed, errors.ErrUnsupported) {
			err = join(err, failed)
		}
	}
	return err
}

// others are the faults in force, but for one, in the order of their numbers:
// what they do together must not depend on chance.
func (p *player) others(without int) (others []fault) {
	return xslices.FilterMap(slices.Sorted(maps.Keys(p.inForce)), func(number int) (fault, bool) { return p.inForce[number], number != without })
}
