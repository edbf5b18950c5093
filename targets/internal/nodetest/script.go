package nodetest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
)

// scriptTimeout bounds all steps of a script together.
const scriptTimeout = 2 * time.Minute

// A Script forces a violation. Its steps inject faults and then wait until the clients have
// performed the operations that expose the bug, so the outcome does not depend on how fast the
// machine is. Where the steps can issue the operations themselves, use package scenario instead.
type Script struct {
	Needs []cluster.Fault
	Steps func(context.Context, *Stage) error
}

// Apply returns the trial with the script as its nemesis. The fault phase lasts until the steps
// have returned, and every fault is healed then.
func (s Script) Apply(trial harness.Trial) harness.Trial {
	log := &operationLog{}
	trial.Workload = observedWorkload{trial.Workload, log}
	trial.Nemesis = scriptedNemesis{s, log}
	trial.Duration = time.Millisecond
	return trial
}

type scriptedNemesis struct {
	script Script
	log    *operationLog
}

func (scriptedNemesis) Name() string             { return "script" }
func (n scriptedNemesis) Needs() []cluster.Fault { return n.script.Needs }

func (scriptedNemesis) Possible(context.Context, cluster.World, []cluster.Node, map[cluster.Node]string) error {
	return nil
}

func (n scriptedNemesis) Play(ctx context.Context, stage harness.Stage) error {
	ctx = context.WithoutCancel(ctx)
	steps, cancel := context.WithTimeout(ctx, scriptTimeout)
	defer cancel()
	s := &Stage{Stage: stage, log: n.log}
	err := n.script.Steps(steps, s)
	return errors.Join(err, s.Heal(ctx))
}

// A Stage is what the steps of a script work on.
type Stage struct {
	harness.Stage
	log    *operationLog
	faults int // injected so far
	heals  []func(context.Context) error
}

// Heal undoes all active faults.
func (s *Stage) Heal(ctx context.Context) (err error) {
	for _, heal := range slices.Backward(s.heals) {
		err = errors.Join(err, heal(ctx))
	}
	s.heals = nil
	return err
}

// inject sets a fault, records it, and arranges for it to be healed.
func (s *Stage) inject(ctx context.Context, event history.Event, set func(ctx context.Context, active bool) error) error {
	if err := set(ctx, true); err != nil {
		return err
	}
	s.faults++
	event.Type, event.Fault, event.Shape = history.Inject, s.faults, "script"
	s.Record(event)
	s.heals = append(s.heals, func(ctx context.Context) error {
		event.Type = history.Heal
		s.Record(event)
		return set(ctx, false)
	})
	return nil
}

// Isolate silently cuts the links between the node and all other nodes.
func (s *Stage) Isolate(ctx context.Context, node cluster.Node) error {
	return s.Cut(ctx, node, slices.DeleteFunc(slices.Clone(s.Cluster.Nodes()), func(n cluster.Node) bool { return n == node })...)
}

// Cut silently cuts the links between the node and the others, which may include cluster.Clients.
func (s *Stage) Cut(ctx context.Context, node cluster.Node, others ...cluster.Node) error {
	event := history.Event{Family: history.FamilyPartition.Name, Nodes: []string{node}}
	var links []cluster.Link
	for _, other := range others {
		link := cluster.Link{From: node, To: other}
		links = append(links, link, link.Opposite())
		event.Links = append(event.Links, link.String(), link.Opposite().String())
	}
	return s.inject(ctx, event, func(ctx context.Context, active bool) error {
		if active {
			return s.Cluster.SetLinks(ctx, links, cluster.Condition{Cut: cluster.Silent})
		}
		return s.Cluster.SetLinks(ctx, links, cluster.Condition{})
	})
}

// AwaitLeader returns the leader, once there is one that is not among the excluded nodes.
func (s *Stage) AwaitLeader(ctx context.Context, excluded ...cluster.Node) (leader cluster.Node, err error) {
	err = poll(ctx, "a leader", func() bool {
		leader, err = s.Leader(ctx)
		return err == nil && !slices.Contains(excluded, leader)
	})
	return leader, err
}

// Await returns the first matching operation that is invoked after this call and succeeds.
// The description is used in the error.
func (s *Stage) Await(ctx context.Context, description string, match func(history.Operation) bool) (history.Operation, error) {
	return s.log.await(ctx, s.log.invocations(), description, match)
}

// AwaitAny is like Await, but also considers operations that were invoked earlier.
func (s *Stage) AwaitAny(ctx context.Context, description string, match func(history.Operation) bool) (history.Operation, error) {
	return s.log.await(ctx, 0, description, match)
}

// AwaitInvocation returns once a matching operation is invoked after this call, whatever its outcome.
func (s *Stage) AwaitInvocation(ctx context.Context, description string, match func(history.Operation) bool) error {
	from := s.log.invocations()
	return poll(ctx, description, func() bool {
		s.log.mu.Lock()
		defer s.log.mu.Unlock()
		return slices.ContainsFunc(s.log.operations[from:], match)
	})
}

func poll(ctx context.Context, description string, done func() bool) error {
	for !done() {
		select {
		case <-ctx.Done():
			return fmt.Errorf("waiting for %s: %w", description, ctx.Err())
		case <-time.After(10 * time.Millisecond):
		}
	}
	return nil
}

// An operationLog holds the operations of a trial in the order of their invocation.
type operationLog struct {
	mu         sync.Mutex
	operations []history.Operation // Outcome is OK once one has succeeded
}

func (l *operationLog) invocations() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.operations)
}

func (l *operationLog) await(ctx context.Context, from int, description string, match func(history.Operation) bool) (found history.Operation, err error) {
	err = poll(ctx, description, func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		for _, found = range l.operations[from:] {
			if found.Outcome == history.OK && match(found) {
				return true
			}
		}
		return false
	})
	return found, err
}

// An observedWorkload adds each operation to a log.
type observedWorkload struct {
	harness.Workload
	log *operationLog
}

func (w observedWorkload) Bind(client harness.Client) (harness.Invoke, error) {
	invoke, err := w.Workload.Bind(client)
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context, operation history.Operation) (history.Value, error) {
		w.log.mu.Lock()
		index := len(w.log.operations)
		w.log.operations = append(w.log.operations, operation)
		w.log.operations[index].Outcome = history.Info
		w.log.mu.Unlock()
		output, err := invoke(ctx, operation)
		if err == nil && ctx.Err() == nil {
			w.log.mu.Lock()
			w.log.operations[index].Outcome, w.log.operations[index].Output = history.OK, output
			w.log.mu.Unlock()
		}
		return output, err
	}, nil
}
