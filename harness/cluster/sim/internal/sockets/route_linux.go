package sockets

import "github.com/rashomon-io/rashomon/harness/cluster"

// A Route says whether the packets of a process on the clients' host cross the clients' links.
type Route int

const (
	ByPort    Route = iota // they do, unless they go to a direct port; see NewStack
	OverLinks              // all do
	PastLinks              // none do
)

// SetRoute sets the route of the process's packets.
func (t *Table) SetRoute(route Route) { t.route = route }

// sender returns the name by which the Network knows the process when that sends to a host.
func (t *Table) sender(to *host) cluster.Node {
	if t.route == PastLinks && to != t.host {
		return ""
	}
	return t.host.name
}

// boundUnix returns the Unix domain socket with a key, or nil. A file leads to its socket from every host that can see it.
func (t *Table) boundUnix(key any) *endpoint {
	if _, abstract := key.(abstractName); abstract {
		return t.host.unix[key]
	}
	for _, h := range t.stack.hosts {
		if found := h.unix[key]; found != nil {
			return found
		}
	}
	return nil
}
