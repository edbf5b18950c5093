package cause

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// leastFailures is the number of failed requests in a row that make a lapse. Fewer may fail on old connections.
const leastFailures = 3

// A lapse is a series of failed requests after one that was served.
type lapse struct {
	nodes []string // nil if it is of the whole cluster
	// served is when the last request before it began, and failed when its first ended.
	served, failed time.Duration
	failures       int
}

// A scope is some of the requests. Each field that is empty stands for all.
type scope struct {
	node, class string
	kind        history.Kind
}

// breadth orders the scopes by how much a lapse says. A single node may refuse requests by design, and a rare kind of request
// may last have been served long before the outage.
func (s scope) breadth() int {
	switch {
	case s.node == "" && s.class != "":
		return 0
	case s.class == "" && s.kind == "":
		return 1
	case s.class != "":
		return 2
	case s.node == "":
		return 3
	}
	return 4
}

// lapseAt returns the broadest lapse that has lasted until a time, and of those the oldest. If there is a key, only its
// requests count. If there are nodes, other single nodes do not.
func (q *Inquiry) lapseAt(end time.Duration, key string, nodes []string) (_ lapse, found bool) {
	lapses := map[scope]lapse{}
	for o := range q.run.History.Each() {
		request, sent := opclass.RequestOf(o, q.run.Manifest.Kinds, q.run.Manifest.Timeout)
		class, measured := request.Measured()
		if !sent || !measured || o.Invoke >= end || key != "" && o.Key != key {
			continue
		}
		scopes := []scope{{class: class.String()}, {kind: o.Kind}}
		if len(nodes) == 0 || slices.Contains(nodes, o.Node) {
			scopes = append(scopes, scope{node: o.Node}, scope{node: o.Node, class: class.String()}, scope{node: o.Node, kind: o.Kind})
		}
		for _, s := range scopes {
			l, wasServed := lapses[s]
			switch {
			case request.Outcome == opclass.Served && o.Complete < end:
				lapses[s] = lapse{served: o.Invoke, failed: history.Never}
			case wasServed:
				l.failed, l.failures = min(l.failed, o.Complete), l.failures+1
				lapses[s] = l
			}
		}
	}
	failing := xslices.Filter(slices.Collect(maps.Keys(lapses)), func(s scope) bool { return lapses[s].failures >= leastFailures })
	if len(failing) == 0 {
		return lapse{}, false
	}
	// While one node fails, the last few requests of the whole cluster may all have gone there by chance.
	if lasting := xslices.Filter(failing, func(s scope) bool { return end-lapses[s].served > lingering }); len(lasting) > 0 {
		failing = lasting
	}
	first := slices.MinFunc(failing, func(a, b scope) int {
		return cmp.Or(cmp.Compare(a.breadth(), b.breadth()), cmp.Compare(lapses[a].served, lapses[b].served), cmp.Compare(a.node, b.node))
	})
	l := lapses[first]
	if first.node != "" {
		l.nodes = []string{first.node}
	}
	return l, true
}
