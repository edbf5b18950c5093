package harness

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/logwatch"
)

const (
	changeAttempts = 4                      // calls of Target.Join or Leave that fit into the membership timeout
	changePause    = 100 * time.Millisecond // before the next one
)

// spares is how many nodes may join a cluster of so many, each once: all can be replaced, and
// two more be added.
func spares(nodes int) int { return min(nodes+2, MaxNodes-nodes) }

// A membership is the cluster of a trial, in which nodes may join and leave. Its Nodes are those
// that make it up, as it has agreed. Who has left stays down for ever.
type membership struct {
	cluster.Cluster // of all nodes
	run             *run
	turn            chan struct{} // holds a value while somebody changes the members

	mu      sync.Mutex
	members []cluster.Node
	left    []cluster.Node                  // that were members
	spares  []cluster.Node                  // that have never run
	found   map[cluster.Node][]cluster.Node // what Place.Members is to each node; nil if nobody joins
	homes   []cluster.Node                  // where each worker's clients are pinned
	logged  logwatch.Spans                  // what each node logged while it was a member
	open    []change                        // whose outcome is unknown; nil if there is none

	reporting sync.Mutex // keeps the events of concurrent changes in order
}

// A change is one node's.
type change struct {
	node  cluster.Node
	joins bool
	asked time.Duration // for first, since the run began
	once  bool          // it is not repeated until another change needs its outcome, or the faults end
}

func (c change) String() string {
	if c.joins {
		return c.node + " has joined"
	}
	return c.node + " has left"
}

func newMembership(r *run) *membership {
	m := &membership{run: r, turn: make(chan struct{}, 1), members: cluster.Names(r.Nodes)}
	for i := range r.Concurrency {
		m.homes = append(m.homes, r.layout.serving[i%len(r.layout.serving)])
	}
	if slices.Contains(r.needs(), cluster.MembersFault) && r.changeable() == nil {
		m.spares = cluster.Names(r.Nodes + spares(r.Nodes))[r.Nodes:]
		m.found = map[cluster.Node][]cluster.Node{}
		for _, node := range m.members {
			m.found[node] = slices.Clone(m.members)
		}
	}
	return m
}

// changeable returns nil, or why no node can join or leave.
func (t *Trial) changeable() error {
	switch {
	case t.isShared():
		return errors.New("membership changes are not supported on an attached cluster")
	case t.Target.Join == nil || t.Target.Leave == nil || t.Target.Members == nil:
		return fmt.Errorf("membership changes are not supported: target %s does not define Join, Leave and Members", t.Target.Name)
	case t.Target.MembersIn != "" && !slices.Contains(strings.Split(t.Target.MembersIn, ","), t.World.Name()):
		return fmt.Errorf("membership changes are not supported here: target %s supports them only in the %s world", t.Target.Name, strings.ReplaceAll(t.Target.MembersIn, ",", " or "))
	case len(t.Target.Roles) > 0:
		return fmt.Errorf("membership changes are not supported: the nodes of %s have roles", t.Target.Name)
	}
	return nil
}

// A changeable world is asked about members and versions, too, on behalf of the target.
type changeable struct {
	cluster.World
	trial *Trial
}

func (c changeable) Supports(ctx context.Context, fault cluster.Fault) error {
	switch {
	case fault == cluster.MembersFault:
		return c.trial.changeable()
	case fault == cluster.VersionFault && c.trial.Target.Upgrade == nil:
		return fmt.Errorf("target %s has no version to upgrade to; set one, as in etcd:version=3.5.21,upgrade=3.6.5", c.trial.Target)
	}
	return c.World.Supports(ctx, fault)
}

// Nodes implements cluster.Cluster.
func (m *membership) Nodes() []cluster.Node {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.members)
}

// all are those that are or were members.
func (m *membership) all() []cluster.Node {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Concat(m.members, m.left)
}

// Start implements cluster.Cluster. Who has left stays down, also when a fault is healed that hit
// it before.
func (m *membership) Start(ctx context.Context, node cluster.Node) error {
	if m.hasLeft(node) {
		return nil
	}
	err := m.Cluster.Start(ctx, node)
	if m.hasLeft(node) { // meanwhile
		err = errors.Join(err, m.Cluster.Kill(ctx, node))
	}
	return err
}

func (m *membership) hasLeft(node cluster.Node) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Contains(m.left, node)
}

// home is where a worker's clients are pinned.
func (m *membership) home(worker int) cluster.Node {
	if m.found == nil { // nobody moves
		return m.homes[worker]
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.homes[worker]
}

// foundBy is Place.Members of a node.
func (m *membership) foundBy(node cluster.Node) []cluster.Node {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.found[node]
}

// mayEnd reports whether it is no crash if the node ends by itself: it does not belong to the
// cluster, or not for long.
func (m *membership) mayEnd(node cluster.Node) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return !slices.Contains(m.members, node) || slices.ContainsFunc(m.open, func(c change) bool { return c.node == node })
}

// join is a Stage's Join.
func (m *membership) join(ctx context.Context) (cluster.Node, error) {
	joining, err := m.changeTogether(ctx, 1, nil)
	if len(joining) == 0 {
		return "", err
	}
	return joining[0], err
}

// leave is a Stage's Leave.
func (m *membership) leave(ctx context.Context, node cluster.Node) error {
	_, err := m.changeTogether(ctx, 0, []cluster.Node{node})
	return err
}

// changeTogether is a Stage's Change.
func (m *membership) changeTogether(ctx context.Context, joins int, leaving []cluster.Node) (joining []cluster.Node, err error) {
	err = m.change(ctx, func() ([]change, error) {
		changes, err := m.prepare(joins, leaving)
		for _, c := range changes {
			if c.joins {
				joining = append(joining, c.node)
			}
		}
		return changes, err
	})
	return joining, err
}

// prepare takes spare nodes for the joins, and returns the changes to request.
func (m *membership) prepare(joins int, leaving []cluster.Node) (changes []change, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if joins < 0 || joins > len(m.spares) {
		return nil, fmt.Errorf("no spare node is left to add: %w", errors.ErrUnsupported)
	}
	for i, node := range leaving {
		if !slices.Contains(m.members, node) || slices.Contains(leaving[:i], node) {
			return nil, fmt.Errorf("%s has already left: %w", node, errors.ErrUnsupported)
		}
	}
	for _, node := range m.spares[:joins] {
		m.found[node] = slices.Clone(m.members)
		m.run.versions.joins(node)
		changes = append(changes, change{node: node, joins: true})
	}
	m.spares = m.spares[joins:]
	for _, node := range leaving {
		m.logged.End(logsIn(m.run.files), node) // it may not like to be removed
		changes = append(changes, change{node: node})
	}
	return changes, nil
}

// settle returns when it is known who the members are, or nobody could tell in time. Everything
// has been healed.
func (m *membership) settle(ctx context.Context) {
	m.mu.Lock()
	open := m.open
	m.mu.Unlock()
	if open == nil {
		return
	}
	bounded, cancel := context.WithTimeout(ctx, m.run.atMost(m.run.membershipTimeout(), m.run.Recovery+finalReserve+checkReserve+closeReserve))
	defer cancel()
	if err := m.change(bounded, nil); err != nil && ctx.Err() == nil {
		m.run.recorder.Event(history.Event{Type: history.Trouble, Family: history.FamilyMembers.Name, Reason: err.Error()})
		m.run.tell("%v", err)
	}
}

// change completes the open changes, and then makes the next ones, if any. Calls do not overlap.
func (m *membership) change(ctx context.Context, next func() ([]change, error)) error {
	ctx, cancel := context.WithTimeout(ctx, m.run.membershipTimeout())
	defer cancel()
	select {
	case m.turn <- struct{}{}:
		defer func() { <-m.turn }()
	case <-ctx.Done():
		return fmt.Errorf("the previous membership change took too long: %w", errors.ErrUnsupported)
	}
	if err := m.completeOpen(ctx); err != nil || next == nil {
		return err
	}
	changes, err := next()
	if err != nil {
		return err
	}
	for i := range changes {
		changes[i].asked = m.run.recorder.Now()
	}
	m.mu.Lock()
	m.open = changes
	m.mu.Unlock()
	return m.completeOpen(ctx)
}

// completeOpen makes the open changes concurrently.
func (m *membership) completeOpen(ctx context.Context) error {
	open := slices.Clone(m.open)
	if len(open) == 1 {
		return m.carryOut(ctx, open[0])
	}
	errs := make([]error, len(open))
	var all sync.WaitGroup
	for i, c := range open {
		all.Go(func() { errs[i] = m.carryOut(ctx, c) })
	}
	all.Wait()
	return errors.Join(errs...)
}

// carryOut has the target make an open change, again and again until it has an answer.
func (m *membership) carryOut(ctx context.Context, c change) error {
	var refusal error
	for {
		err := m.request(ctx, c)
		if err == nil {
			return m.agree(ctx, c, refusal)
		}
		refusal = err
		select {
		case <-time.After(changePause):
		case <-ctx.Done():
			if m.believed(c) {
				return m.agree(ctx, c, refusal)
			}
			return fmt.Errorf("cannot determine whether %s: %w; the change exceeded %s", c, refusal, m.run.describeTimeout("Membership", m.run.membershipTimeout()))
		}
	}
}

// request calls the target's Join or Leave once.
func (m *membership) request(ctx context.Context, c change) error {
	what, call := "the target's Leave", m.run.Target.Leave
	if c.joins {
		what, call = "the target's Join", m.run.Target.Join
	}
	_, err := within(ctx, m.run, what, func(ctx context.Context) (struct{}, error) {
		ctx, cancel := context.WithTimeout(ctx, m.run.membershipTimeout()/changeAttempts)
		defer cancel()
		return struct{}{}, call(ctx, starter{gated{ungated{m}, m.run.gate}}, c.node)
	})
	return err
}

// believed reports whether all members that answer believe that the change took place, and
// these are a majority.
func (m *membership) believed(c change) bool {
	ctx, cancel := context.WithTimeout(context.Background(), max(minLeaderTimeout, m.run.Timeouts.Leader))
	defer cancel()
	members := slices.DeleteFunc(m.Nodes(), func(node cluster.Node) bool { return node == c.node })
	var believers int
	for _, node := range members {
		known, err := within(ctx, m.run, "the target's Members", func(ctx context.Context) ([]cluster.Node, error) {
			return m.run.Target.Members(ctx, m, node)
		})
		switch {
		case err != nil:
		case slices.Contains(known, c.node) != c.joins:
			return false
		default:
			believers++
		}
	}
	return 2*believers > len(members)+1
}

// agree is told that the change took place. Clients follow it, and who has left is killed, also if
// ctx has ended.
func (m *membership) agree(ctx context.Context, c change, refusal error) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), m.run.membershipTimeout()/changeAttempts)
	defer cancel()
	m.reporting.Lock()
	m.mu.Lock()
	if m.open = slices.DeleteFunc(m.open, func(open change) bool { return open == c }); len(m.open) == 0 {
		m.open = nil
	}
	if c.joins {
		m.members = append(m.members, c.node)
		m.logged.Begin(logsIn(m.run.files), c.node) // it may have tried in vain
	} else {
		m.members = slices.DeleteFunc(m.members, func(node cluster.Node) bool { return node == c.node })
		m.left = append(m.left, c.node)
	}
	m.settleWorkers()
	event := history.Event{Type: history.Members, Nodes: slices.Clone(m.members), Detail: c.String(), Took: m.run.recorder.Now() - c.asked}
	m.mu.Unlock()
	if refusal != nil {
		event.Reason = refusal.Error()
	}
	m.run.recorder.Event(event)
	m.reporting.Unlock()
	if !c.joins {
		return m.run.gate.Kill(ctx, c.node)
	}
	if m.run.harmsDisks(ctx) { // see settle
		return m.run.gate.HarmDisk(ctx, c.node, cluster.Synced)
	}
	return nil
}

// settleWorkers gives each member its share of the workers, of whom few move. The caller holds mu.
func (m *membership) settleWorkers() {
	share, count := max(1, len(m.homes)/len(m.members)), map[cluster.Node]int{}
	var homeless []int
	for worker, node := range m.homes {
		if !slices.Contains(m.members, node) || count[node] == share {
			homeless = append(homeless, worker)
			continue
		}
		count[node]++
	}
	for _, worker := range homeless {
		least := slices.MinFunc(m.members, func(a, b cluster.Node) int { return count[a] - count[b] })
		m.homes[worker] = least
		count[least]++
	}
}

// A starter leaves nodes alone that run already.
type starter struct{ gated }

func (s starter) Start(ctx context.Context, node cluster.Node) error {
	if s.State(node) == cluster.Running {
		return nil
	}
	return s.gated.Start(ctx, node)
}
