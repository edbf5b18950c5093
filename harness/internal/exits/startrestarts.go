package exits

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/runpolicy"
)

const (
	// defaultStartRestarts gives a node three seconds in which the one that it joins can become the leader.
	defaultStartRestarts = 5
	// hopelessRestarts ends the default restarts once every node has had that many, so that none is left to wait for.
	hopelessRestarts = 2
	// restartQuote is how many characters of a node's output the report of a restart quotes.
	restartQuote = 160
)

// startRestarts is the state of Target.StartRestarts. Nothing is restarted in its zero value.
type startRestarts struct {
	mu         sync.Mutex
	starting   context.Context           // nil unless nodes may be restarted
	exits      map[cluster.Node][]string // describes those that led to a restart
	lastExit   string                    // why the node that exited last did so
	unverified bool                      // a node has exited since the last call of Settled
	pending    int                       // restarts that have not been carried out yet
	done       chan struct{}             // closed when pending drops to zero
}

// AllowRestarts lets nodes be restarted until ctx ends or Settled returns true.
func (w *Watch) AllowRestarts(ctx context.Context) {
	s := &w.restarts
	s.mu.Lock()
	defer s.mu.Unlock()
	s.starting, s.exits = ctx, map[cluster.Node][]string{}
}

// restartLimit returns how often a node that has exited may be restarted. The caller holds w.restarts.mu.
func (w *Watch) restartLimit(node cluster.Node, status string) int {
	s := &w.restarts
	isService := w.Services.Restarts[node] > 0
	mayRun := func(node cluster.Node) bool { return len(s.exits[node]) < hopelessRestarts }
	switch {
	case w.StartRestarts != 0:
		return w.StartRestarts
	case isService && status == "exit status 0" && w.Supervisor.RestartsAfterSuccess(node): // The world restarts only after failures.
		return runpolicy.MaxStartRestarts
	case w.seemsDaemonized(node, status): // Each start might leave a daemon behind.
		return 0
	case isService: // The world has applied the service's own policy.
		return 0
	case !slices.ContainsFunc(cluster.Names(w.Nodes), mayRun):
		return hopelessRestarts
	}
	return defaultStartRestarts
}

// gaveUpOnAll reports whether a node gets fewer restarts than the default, because no node stays up.
func (w *Watch) gaveUpOnAll(node cluster.Node, status string) bool {
	w.restarts.mu.Lock()
	defer w.restarts.mu.Unlock()
	return w.StartRestarts == 0 && w.restartLimit(node, status) == hopelessRestarts
}

// restartEarly restarts a node that has exited, and reports whether that is still allowed.
func (w *Watch) restartEarly(node cluster.Node, status string) bool {
	s := &w.restarts
	s.mu.Lock()
	defer s.mu.Unlock()
	ctx := s.starting
	limit := w.restartLimit(node, status)
	if ctx == nil || ctx.Err() != nil || len(s.exits[node]) >= limit {
		return false
	}
	exit := w.describeExit(node, status)
	s.exits[node] = append(s.exits[node], exit)
	n := len(s.exits[node])
	s.pending++
	if s.pending == 1 {
		s.done = make(chan struct{})
	}
	s.unverified = true
	s.lastExit = node + ": " + exit
	w.excuse(node)
	w.Logf("%s exited during startup (%s); restart %d of at most %d", node, oneline.Escape(exit, restartQuote), n, limit)
	go func() { // Start waits until the call that reports the exit has returned.
		if concurrently.Rest(ctx, runpolicy.Backoff(n)) {
			if err := w.Members.Start(ctx, node); err != nil && ctx.Err() == nil {
				w.crashed(node, fmt.Sprintf("%s, and could not be restarted: %v", status, err))
			}
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		s.pending--
		if s.pending == 0 {
			close(s.done)
		}
	}()
	return true
}

// Settled waits for pending restarts. It reports whether no node has exited since the previous call,
// and in that case allows no more restarts.
func (w *Watch) Settled() bool {
	s := &w.restarts
	s.mu.Lock()
	settled, done := !s.unverified, s.done
	s.unverified = false
	if settled {
		s.starting = nil
	}
	s.mu.Unlock()
	if done != nil {
		<-done
	}
	return settled
}

// ExplainTimeout adds what is known of exits to the error of a start that has timed out.
func (w *Watch) ExplainTimeout(err, timeout error) error {
	return w.explainPolicies(w.restarts.explain(err, timeout))
}

// explain adds the exits of restarted nodes to the error of a start that timed out. A refused
// connection only follows from those, so it is left out.
func (s *startRestarts) explain(err, timeout error) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.exits) == 0 {
		return err
	}
	if errors.Is(err, syscall.ECONNREFUSED) {
		err = timeout
	}
	return fmt.Errorf("%w; %s; the last to exit was %s", err, s.counts(), s.lastExit)
}

// explainPolicies adds to the error of a start that timed out which node its service's restart policy has restarted most often.
func (w *Watch) explainPolicies(err error) error {
	world, ok := cluster.As[interface {
		RestartsOf(cluster.Node) (n int, status string)
	}](w.Members.Cluster)
	if !ok {
		return err
	}
	node := slices.MaxFunc(cluster.Names(w.Nodes), func(a, b cluster.Node) int {
		first, _ := world.RestartsOf(a)
		second, _ := world.RestartsOf(b)
		return first - second
	})
	n, status := world.RestartsOf(node)
	if n == 0 {
		return err
	}
	return fmt.Errorf("%w; %s exited %s, the last with %s", err, node, plural.Count(n, "time"), w.describeExit(node, status))
}

// counts says how often each node has exited. The caller holds s.mu.
func (s *startRestarts) counts() string {
	var counts []string
	for _, node := range slices.Sorted(maps.Keys(s.exits)) {
		counts = append(counts, fmt.Sprintf("%s exited %s", node, plural.Count(len(s.exits[node]), "time")))
	}
	return plural.And(counts)
}

// of describes the exits after which the node was restarted.
func (s *startRestarts) of(node cluster.Node) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.exits[node])
}

// ReportRestarts adds a note to the trial's result if any node was restarted.
func (w *Watch) ReportRestarts(result *checker.Result) {
	s := &w.restarts
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.exits) == 0 {
		return
	}
	text := fmt.Sprintf("The cluster needed restarts to become ready: %s (%s).", s.counts(), oneline.Escape(s.lastExit, restartQuote))
	result.Notes = append(result.Notes, text)
}

// StopRestarts allows no more restarts, and waits for pending ones.
func (w *Watch) StopRestarts() {
	for !w.Settled() {
	}
}

var reportsFailure = regexp.MustCompile(`(?i)\b(err|error|fatal|fail|failed|refused|cannot|could not|unable)\b`)

// seemsDaemonized reports whether a node that has exited may have left a server in the background. Some servers exit
// with status 0 after an error too.
func (w *Watch) seemsDaemonized(node cluster.Node, status string) bool {
	const lastLines = 3
	if !strings.HasSuffix(status, "status 0") {
		return false
	}
	lines := w.Logs.LastLines(node)
	return !slices.ContainsFunc(lines[max(len(lines)-lastLines, 0):], reportsFailure.MatchString)
}
