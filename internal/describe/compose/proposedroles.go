package compose

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A purpose is what a service is in a test.
type purpose struct {
	name, meaning string
	keys          string // of its role in a target file
}

var (
	asServer     = purpose{"server", "under test; gets requests and faults", ", serves: true"}
	asWorker     = purpose{"worker", "under test; gets faults, but no requests", ""}
	asDependency = purpose{"dependency", "is cut off, slowed, paused and restarted", ", dependency: true"}
	asDriver     = purpose{"driver", "runs the workload; only its links get faults", ", dependency: true"}
	asJob        = purpose{"job", "runs once", ""}
	asAuxiliary  = purpose{"auxiliary", "runs without faults", ""}
)

// A proposedRole is an entry under roles in a target file.
type proposedRole struct {
	name    string
	purpose purpose
	nodes   []*candidate
}

// rolesBy returns a role for each name.
func rolesBy(p purpose, nodes []*candidate, nameOf func(*candidate) string) []proposedRole {
	return xslices.Map(xslices.Distinct(xslices.Map(nodes, nameOf)), func(name string) proposedRole {
		return proposedRole{name, p, xslices.Filter(nodes, func(c *candidate) bool { return nameOf(c) == name })}
	})
}

// nodesOf returns the nodes of the roles that have one of the purposes or, without any, of all.
func nodesOf(roles []proposedRole, purposes ...purpose) (nodes []*candidate) {
	for _, r := range roles {
		if len(purposes) == 0 || slices.Contains(purposes, r.purpose) {
			nodes = append(nodes, r.nodes...)
		}
	}
	return nodes
}

// inStartOrder orders the roles so that no node waits for one of a later role. If roles wait for each other, it splits
// one. That always ends, because Compose refuses cycles among services.
func inStartOrder(left []proposedRole) (ordered []proposedRole) {
	startable := func(r proposedRole) []*candidate {
		later := without(nodesOf(left), r.nodes)
		return xslices.Filter(r.nodes, func(c *candidate) bool { return len(common(reachable([]*candidate{c}, waitsFor), later)) == 0 })
	}
	for len(nodesOf(left)) > 0 {
		left = xslices.Filter(left, func(r proposedRole) bool { return len(r.nodes) > 0 })
		i := slices.IndexFunc(left, func(r proposedRole) bool { return len(startable(r)) == len(r.nodes) })
		if i < 0 {
			i = slices.IndexFunc(left, func(r proposedRole) bool { return len(startable(r)) > 0 })
		}
		next := proposedRole{freeName(left[i], ordered), left[i].purpose, startable(left[i])}
		ordered, left[i].nodes = append(ordered, next), without(left[i].nodes, next.nodes)
	}
	return ordered
}

// selectableName matches what a fault's role= accepts, and leaves room for a number.
var selectableName = regexp.MustCompile(`[a-z][a-z0-9-]{0,27}`)

func freeName(r proposedRole, taken []proposedRole) string {
	stem := selectableName.FindString(strings.ToLower(strings.ReplaceAll(r.name, "_", "-")) + " " + r.purpose.name)
	name := stem
	for n := 2; slices.ContainsFunc(taken, func(other proposedRole) bool { return other.name == name }); n++ {
		name = fmt.Sprintf("%s-%d", stem, n)
	}
	return name
}

// roleTable lists all services by their purpose.
func roleTable(roles []proposedRole, all []*candidate) string {
	rest := without(all, nodesOf(roles))
	jobs := xslices.Filter(rest, (*candidate).looksLikeJob)
	roles = append(slices.Clip(roles), proposedRole{"", asJob, jobs}, proposedRole{"", asAuxiliary, without(rest, jobs)})
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprint(table, "ROLE\tSERVICES\tIN A TRIAL")
	for _, p := range []purpose{asServer, asWorker, asDependency, asDriver, asJob, asAuxiliary} {
		if names := countedNames(nodesOf(roles, p)); len(names) > 0 {
			fmt.Fprintf(table, "\n%s\t%s\t%s", p.name, strings.Join(names, ", "), p.meaning)
		}
	}
	_ = table.Flush() // A Builder never fails.
	return b.String()
}

// countedNames returns the name of each service once, with the number of its replicas among the nodes.
func countedNames(nodes []*candidate) []string {
	return xslices.Map(xslices.Distinct(nodes), func(c *candidate) string {
		if n := xslices.Count(nodes, func(other *candidate) bool { return other == c }); n > 1 {
			return fmt.Sprintf("%s (%d replicas)", c.Name, n)
		}
		return c.Name
	})
}
