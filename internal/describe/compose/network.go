package compose

import (
	"cmp"
	"maps"
	"net/netip"
	"regexp"
	"slices"
	"strings"

	"github.com/compose-spec/compose-go/v2/types"

	"github.com/rashomon-io/rashomon/harness/cluster"
)

// addLinks turns the aliases under links into aliases in the cluster's network.
func (p *Project) addLinks() {
	owners := map[string]string{} // by alias
	for name := range p.from.Services {
		owners[name] = name
	}
	for _, name := range p.from.ServiceNames() {
		for _, link := range p.from.Services[name].Links {
			other, alias, _ := strings.Cut(link, ":")
			switch owner := owners[alias]; {
			case alias == "" || owner == other:
			case owner != "":
				p.problem("service %s links %s as %s, but that name already means %s; all services share their names, so choose another", name, other, alias, owner)
			default:
				owners[alias] = other
				p.changeHost(other, func(host *cluster.Host) { host.Aliases = append(host.Aliases, alias) })
			}
		}
	}
}

// addQualifiedNames adds the names of the form NAME.NETWORK, which Docker also resolves, for each
// network that some service mentions in that way.
func (p *Project) addQualifiedNames() {
	services := p.from.ServiceNames()
	for _, key := range slices.Sorted(maps.Keys(p.from.Networks)) {
		suffix := "." + p.from.Networks[key].Name
		pattern := regexp.MustCompile(regexp.QuoteMeta(suffix) + `\b`)
		if suffix == "." || !slices.ContainsFunc(services, func(name string) bool { return p.mentions(name, pattern) }) {
			continue
		}
		for _, name := range services {
			if _, joined := p.from.Services[name].Networks[key]; joined {
				p.changeHost(name, func(host *cluster.Host) {
					for _, alias := range append(hostOf(p.from.Services[name], p.from).Aliases, name) {
						host.Aliases = append(host.Aliases, alias+suffix)
					}
				})
			}
		}
	}
}

// A staticAddress is the ipv4_address or ipv6_address of a service in one of its networks.
type staticAddress struct {
	service string
	address netip.Addr
	subnet  cluster.Subnet // zero if the network declares no IPv4 subnet that contains the address
	used    bool           // some service's settings contain the address
}

// addAddresses gives the services their static addresses. A cluster has one network, and so one subnet.
// An address that cannot be assigned is a problem only if some service refers to it.
func (p *Project) addAddresses() {
	all := p.staticAddresses()
	for _, static := range all {
		if static.subnet.Prefix.IsValid() && (!p.Subnet.Prefix.IsValid() || static.used && !p.Subnet.Required) {
			p.Subnet = static.subnet
			p.Subnet.Required = static.used
		}
	}
	for _, static := range all {
		var why string
		switch {
		case !static.address.Is4():
			why = "the cluster's network has no IPv6"
		case !static.subnet.Prefix.IsValid():
			why = "its network declares no subnet that contains it"
		case static.subnet.Prefix != p.Subnet.Prefix || p.Hosts[p.called[static.service]].Address.IsValid():
			why = "all services share one network, with the subnet " + p.Subnet.Prefix.String()
		default:
			p.changeHost(static.service, func(host *cluster.Host) { host.Address = static.address })
			continue
		}
		if static.used {
			p.problem("service %s cannot have the address %s, which the services refer to: %s", static.service, static.address, why)
		} else {
			p.note("ignored in %s: the static address %s: %s", static.service, static.address, why)
		}
	}
}

func (p *Project) staticAddresses() (all []staticAddress) {
	names := p.from.ServiceNames()
	for _, name := range names {
		networks := p.from.Services[name].Networks
		for _, network := range slices.Sorted(maps.Keys(networks)) {
			config := cmp.Or(networks[network], &types.ServiceNetworkConfig{})
			for _, text := range []string{config.Ipv4Address, config.Ipv6Address} {
				address, err := netip.ParseAddr(text)
				if err != nil {
					if text != "" {
						p.note("ignored in %s: the static address %q: it is not an IP address", name, text)
					}
					continue
				}
				pattern := regexp.MustCompile(`(^|[^\d])` + regexp.QuoteMeta(text) + `($|[^\d])`)
				used := slices.ContainsFunc(names, func(other string) bool { return p.mentions(other, pattern) })
				all = append(all, staticAddress{name, address, subnetOf(p.from.Networks[network], address), used})
			}
		}
	}
	return all
}

// subnetOf returns the network's IPv4 subnet that contains the address, or zero.
func subnetOf(network types.NetworkConfig, address netip.Addr) cluster.Subnet {
	for _, pool := range network.Ipam.Config {
		if prefix, err := netip.ParsePrefix(pool.Subnet); err == nil && address.Is4() && prefix.Contains(address) {
			gateway, _ := netip.ParseAddr(pool.Gateway) // Zero selects the default.
			return cluster.Subnet{Prefix: prefix.Masked(), Gateway: gateway}
		}
	}
	return cluster.Subnet{}
}
