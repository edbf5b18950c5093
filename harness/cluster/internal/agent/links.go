package agent

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/cluster/internal/proxy"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
)

// Links are those of a cluster whose nodes have agents, each of which sees to the links that lead to
// its node.
type Links struct {
	Clients *proxy.Network                // the links of clients, which agents do not see to
	Faults  []cluster.Fault               // those for which the agents have Capabilities
	Address func(cluster.Node) netip.Addr // the zero Addr if there is no such node
	Agent   func(cluster.Node) *Client
}

// Set is cluster.Injector's SetLinks.
func (l Links) Set(ctx context.Context, links []cluster.Link, condition cluster.Condition) error {
	sources := map[cluster.Node][]netip.Addr{} // by destination
	var clients []cluster.Link
	for _, link := range links {
		if l.Clients.Has(link) {
			clients = append(clients, link)
			continue
		}
		from := l.Address(link.From)
		if !from.IsValid() || !l.Address(link.To).IsValid() || link.From == link.To {
			return fmt.Errorf("cannot set link %s: no such link", link)
		}
		sources[link.To] = append(sources[link.To], from)
	}
	if len(clients) > 0 {
		if err := l.Clients.Set(clients, condition); err != nil {
			return fmt.Errorf("cannot set client links: %w", err)
		}
	}
	if !slices.Contains(Capabilities(l.Faults), "NET_ADMIN") && len(sources) > 0 {
		if condition == (cluster.Condition{}) {
			return nil // whole they are: nobody here could have changed them
		}
		return errors.New("cannot set links: network faults were not enabled when the cluster was built")
	}
	failed := concurrently.Each(slices.Collect(maps.Keys(sources)), func(node cluster.Node) error {
		_, err := l.Agent(node).Do(ctx, Request{Links: &LinksRequest{Peers: sources[node], Condition: condition}})
		return err
	})
	if failed != nil {
		return fmt.Errorf("cannot set links: %w", failed)
	}
	return nil
}
