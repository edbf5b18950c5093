package compose

import (
	"path"
	"slices"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// classify returns the roles of an application, or of a cluster of stores. The other services get no faults.
func classify(all []*candidate) []proposedRole {
	running := preferring(all, func(c *candidate) bool { return !c.runsOnce() })
	parts := preferring(running, func(c *candidate) bool { return !c.isTool() })
	ranks := map[*candidate][]int{}
	for _, c := range parts {
		ranks[c] = c.rank(parts)
	}
	best := slices.MaxFunc(parts, func(a, b *candidate) int { return slices.Compare(ranks[a], ranks[b]) })
	replicas := xslices.Filter(parts, best.hasReplica)
	// Clients use only the routers of some clusters. Those list ports, and are named differently from the other nodes.
	servers := preferring(replicas, func(c *candidate) bool {
		return slices.ContainsFunc(replicas, func(other *candidate) bool {
			return other.stem() == c.stem() && len(listedPorts(other.ServiceConfig)) > 0
		})
	})
	workers := xslices.Filter(without(parts, replicas), best.hasWorker)
	workers = xslices.Filter(without(parts, replicas), func(c *candidate) bool { // A worker may feed further services.
		return best.hasWorker(c) || slices.ContainsFunc(workers, func(w *candidate) bool { return w.hasWorker(c) })
	})
	tested := slices.Concat(replicas, workers)

	used := reachable(tested, anyLink)
	bystanders := xslices.Filter(without(running, tested), func(c *candidate) bool { return c.store == nil })
	stores := xslices.Filter(without(parts, tested), func(c *candidate) bool {
		if slices.Contains(used, c) {
			return c.store != nil || c.port != 0 && len(c.Volumes) > 0
		}
		// An application may have the address in a file of its own.
		ofOthers := len(best.stores()) > 0 && slices.Contains(reachable(bystanders, anyLink), c)
		return c.store != nil && best.store == nil && !ofOthers
	})
	coordinators := xslices.Filter(stores, func(c *candidate) bool { return c.store != nil && c.store.supports })
	return slices.Concat(
		rolesBy(asDependency, slices.Concat(coordinators, without(stores, coordinators)), (*candidate).systemName),
		[]proposedRole{{"back", asWorker, without(replicas, servers)}, {"server", asServer, servers}},
		rolesBy(asWorker, workers, (*candidate).stem),
	)
}

// preferring returns the services that are wanted or, if none is, all of them.
func preferring(all []*candidate, wanted func(*candidate) bool) []*candidate {
	if found := xslices.Filter(all, wanted); len(found) > 0 {
		return found
	}
	return all
}

// rank is greatest for the service that is most likely under test. Any application comes before a store.
func (c *candidate) rank(all []*candidate) []int {
	replicas := xslices.Filter(all, c.hasReplica)
	used, count := len(reachable(replicas, anyLink)), containers(replicas)
	if c.store != nil {
		return []int{0, oneIf(count > 1), oneIf(!c.store.supports), oneIf(count > 2), used, count}
	}
	isShell := slices.Contains([]string{"busybox", "alpine", "debian", "ubuntu"}, imageName(c.ServiceConfig))
	if c.port == 0 && isShell {
		return nil
	}
	return []int{
		1,
		oneIf(!c.isWorker()),
		oneIf(len(c.stores()) > 0),
		oneIf(count > 1),
		oneIf(c.Build != nil),
		oneIf(len(c.Ports) > 0),
		oneIf(c.port != 0),
		oneIf(hasWord(c.Name, serverWords...)),
		used,
		-len(c.Name), // A variant, such as demo-app, has a longer name.
	}
}

func oneIf(condition bool) int {
	if condition {
		return 1
	}
	return 0
}

// hasReplica reports whether two services are nodes of one cluster, or instances of one server.
func (c *candidate) hasReplica(other *candidate) bool {
	switch {
	case c.store != other.store:
		return false
	case c.store != nil: // The nodes of one system may each have their own build.
		return c.program() == other.program() || c.Build != nil && other.Build != nil
	case c.program() != other.program() || c.isWorker() != other.isWorker():
		return false
	case c.stem() == other.stem() || len(c.stores())+len(other.stores()) == 0:
		return true
	}
	return c.lastCommand() == other.lastCommand() && c.port == other.port && len(common(c.stores(), other.stores())) > 0
}

// hasWorker reports whether another service is a part of this server's application.
func (c *candidate) hasWorker(other *candidate) bool {
	if c.store != nil || other.store != nil {
		return false
	}
	sameVendor := path.Dir(c.Image) != "." && path.Dir(c.Image) == path.Dir(other.Image)
	isOwn := other.Build != nil || other.program() == c.program() || sameVendor
	isBehind := slices.Contains(reachable([]*candidate{c}, anyLink), other)
	sharesStore := len(common(c.stores(), other.stores())) > 0
	return other.isWorker() || isOwn && (isBehind || sharesStore)
}

// systemName returns the name of what a service runs.
func (c *candidate) systemName() string {
	name := imageName(c.ServiceConfig)
	if c.store == nil {
		return name
	}
	return c.store.words[max(0, slices.IndexFunc(c.store.words, func(word string) bool { return hasWord(name, word) }))]
}
