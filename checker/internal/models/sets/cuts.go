package sets

import (
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
)

// A cut is a period in which a partition certainly blocked some links.
type cut struct {
	from, to time.Duration
	links    []history.Link
}

// A network knows when nodes could not learn from each other.
type network struct {
	nodes []string
	cuts  []cut
}

func networkOf(run *history.Run) network {
	n := network{nodes: run.Nodes()}
	indexes := map[int]int{} // in cuts, by fault
	for _, e := range run.Events {
		if i, isCut := indexes[e.Fault]; isCut && e.Type == history.Heal {
			n.cuts[i].to = e.Time - e.Took
		} else if e.Type == history.Inject && e.Of().Cuts {
			indexes[e.Fault] = len(n.cuts)
			n.cuts = append(n.cuts, cut{e.Time, run.PhaseBegins(history.Recovery), e.Directed()})
		}
	}
	return n
}

// separates reports whether no news of an update can have reached the node of another operation before that
// completed, not even through other nodes.
func (n network) separates(update, other *history.Operation) bool {
	if !slices.Contains(n.nodes, update.Server()) || !slices.Contains(n.nodes, other.Server()) {
		return false
	}
	blocked := map[history.Link]bool{}
	for _, c := range n.cuts {
		if c.from < update.Invoke && other.Complete < c.to {
			for _, link := range c.links {
				blocked[link] = true
			}
		}
	}
	reached := []string{update.Server()}
	for i := 0; i < len(reached); i++ {
		for _, node := range n.nodes {
			if !blocked[history.Link{From: reached[i], To: node}] && !slices.Contains(reached, node) {
				reached = append(reached, node)
			}
		}
	}
	return !slices.Contains(reached, other.Server())
}

// leaks reports whether an element crossed a partition, as it may if clients choose their own servers.
func (n network) leaks(elements []*life) bool {
	for _, e := range elements {
		var asked []string // later reads of a node prove no more than its first
		for i, read := range e.reads {
			if !e.shown.has(i) || slices.Contains(asked, read.Server()) {
				continue
			}
			if e.provesFirstAdd(read) && n.separates(e.adds[0], read) {
				return true
			}
			asked = append(asked, read.Server())
		}
	}
	return false
}

// restarted reports whether the node may have lost its memory within the period.
func restarted(run *history.Run, node string, from, to time.Duration) bool {
	return slices.ContainsFunc(run.Events, func(e history.Event) bool {
		if e.Time < from || to < e.Time-e.Took || !slices.Contains(e.Nodes, node) {
			return false
		}
		hitsNode := e.Type == history.Inject && len(e.Links) == 0 && e.Clock == nil
		return e.Type == history.Crash || hitsNode && !marks.RowOf(e.Of()).Freezes()
	})
}
