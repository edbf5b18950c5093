package driving

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
)

// addresses is what decides the node of the next run.
type addresses struct {
	mu      sync.Mutex
	turn    int // selects the home node
	running map[cluster.Node]int
	ended   map[cluster.Node]time.Time
	took    time.Duration // by the last run that succeeded, other than the check
}

// home returns the node of the check, and of the load unless that is spread. It changes after a run has failed there, as
// that of a client with a list of addresses would.
func (r *Runner) home() cluster.Node {
	nodes := r.Serving()
	r.addresses.mu.Lock()
	defer r.addresses.mu.Unlock()
	return nodes[r.addresses.turn%len(nodes)]
}

// use notes that a run begins at a node, and returns the function to call at its end.
func (r *Runner) use(node cluster.Node, purpose driverrun.Purpose) (end func(succeeded bool)) {
	a := &r.addresses
	began := time.Now()
	atHome := node == r.home()
	a.mu.Lock()
	defer a.mu.Unlock()
	turn := a.turn
	a.running[node]++
	return func(succeeded bool) {
		a.mu.Lock()
		defer a.mu.Unlock()
		a.running[node]--
		a.ended[node] = time.Now()
		if succeeded && purpose != driverrun.Check {
			a.took = time.Since(began)
		}
		if !succeeded && atHome && a.turn == turn {
			a.turn++
		}
	}
}

// next returns the node for a run of the load, which is spread over those where it worked before the faults. During a fault,
// a load that is not parallel stays at its home, because one run that hangs would stop it. After the faults, a load that
// works everywhere visits each node until that has served it.
func (r *Runner) next() cluster.Node {
	nodes := []cluster.Node{r.home()}
	switch {
	case r.healedAt.Load() > 0:
		nodes = append(r.unvisited(r.Serving()), nodes...)
	case r.Shared && (r.plan.Width > 1 || !r.recording.Faulty()):
		nodes = append(xslices.Filter(r.Serving(), r.mayWorkAt), nodes...)
	}
	a := &r.addresses
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.MinFunc(nodes, func(x, y cluster.Node) int { // the least busy, and then the one that was idle for longest
		return cmp.Or(a.running[x]-a.running[y], a.ended[x].Compare(a.ended[y]))
	})
}

// mayWorkAt reports whether the load has worked at a node, or at all others if that has joined since.
func (r *Runner) mayWorkAt(node cluster.Node) bool {
	return r.Everywhere || slices.Contains(r.working, node)
}

// failures counts the runs that have failed at a node since the last one succeeded there.
func (r *Runner) failures(node cluster.Node) int {
	return r.Ledger.Status(service.Scope{Node: node, Group: service.Any}, 0).Failures
}

// unvisited returns those of the nodes, besides the home, that still have to serve the load after the faults.
func (r *Runner) unvisited(nodes []cluster.Node) []cluster.Node {
	return xslices.Filter(nodes, func(node cluster.Node) bool {
		status := r.Ledger.Status(service.Scope{Node: node, Group: service.Any}, time.Duration(r.healedAt.Load()))
		_, falters := r.Ledger.Faltering(node, time.Duration(r.healedAt.Load()))
		recovered := status.State == service.Served && status.Failures == 0 && !falters
		return r.Everywhere && node != r.home() && !recovered
	})
}

// untilReplicated returns how long the home may still lack what the load has written at other nodes.
func (r *Runner) untilReplicated() (wait time.Duration) {
	home := r.home()
	r.addresses.mu.Lock()
	defer r.addresses.mu.Unlock()
	for node, ended := range r.addresses.ended {
		if r.Shared && node != home {
			wait = max(wait, r.Recovery-time.Since(ended))
		}
	}
	return wait
}

// hurried returns a load that is ended after the given time, unless it usually takes nearly that long.
func (r *Runner) hurried(load drivers.Driver, timeout time.Duration) *drivers.Driver {
	const slowdown = 5
	r.addresses.mu.Lock()
	defer r.addresses.mu.Unlock()
	load.Timeout = min(load.Timeout, max(timeout, time.Second, slowdown*r.addresses.took))
	return &load
}
