package clientload

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// Homes returns the nodes that have workers.
func (l *Load) Homes() []cluster.Node {
	return xslices.Filter(l.Members.Nodes(), func(node cluster.Node) bool {
		return slices.ContainsFunc(l.seats, func(s *seat) bool { return l.Members.Home(s.index) == node })
	})
}

// Awaits reports whether a worker of the node is waiting for an answer.
func (l *Load) Awaits(node cluster.Node) bool {
	return slices.ContainsFunc(l.seats, func(s *seat) bool { return s.calling.Load() && l.Members.Home(s.index) == node })
}

// Serves implements harness.Stage.Serves.
func (l *Load) Serves(node cluster.Node, within time.Duration) bool {
	scope := service.Scope{Group: service.Any}
	if !l.LeaderOnly && slices.Contains(l.Homes(), node) {
		scope.Node = node
	}
	return l.Members.State(node) == cluster.Running && l.Ledger.Served(scope, l.Recorder.Now()-within)
}

// UpdatedSince reports whether an update that was invoked after the moment has been acknowledged.
func (l *Load) UpdatedSince(moment time.Duration) bool {
	return l.Ledger.Served(service.Scope{Group: service.Updates}, moment)
}

// Updated implements harness.Stage.Updated.
func (l *Load) Updated(within time.Duration) (nodes []cluster.Node) {
	scopes := xslices.Filter(l.Ledger.Kinds(), func(s service.Scope) bool { return s.Group == service.Others })
	if updates := (service.Scope{Group: service.Updates}); l.Ledger.Status(updates, 0).Issued {
		scopes = []service.Scope{updates}
	} else if len(scopes) == 0 {
		scopes = []service.Scope{{Group: service.Any}}
	}
	for _, scope := range scopes {
		for _, scope.Node = range l.Members.Nodes() {
			if status := l.Ledger.Status(scope, l.Recorder.Now()-within); status.State == service.Served {
				nodes = append(nodes, status.Server)
			}
		}
	}
	slices.Sort(nodes)
	return slices.Compact(nodes)
}
