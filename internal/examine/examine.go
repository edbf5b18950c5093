// Package examine takes a short look at a target before any trial: whether its cluster starts, its clients work, and a
// node comes back after a kill.
package examine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
	"github.com/rashomon-io/rashomon/internal/trial/listening"
)

// An Examination is what a short look at a target has shown, before any trial.
type Examination struct {
	// World is the name of the world in which the cluster ran.
	World string

	Serving []cluster.Node // through which clients went
	Startup time.Duration  // until the cluster served
	Looks   []Look         // at one workload each
	// Leader is who led, if the target says so, or LeaderErr why nobody knows.
	Leader    cluster.Node
	LeaderErr error
	// Killed is the node that was killed and started again: the leader if it is among Serving, or else
	// the first of these.
	Killed cluster.Node
	Return time.Duration // until it answered again; 0 if it did not
	// Restarted are the nodes that were restarted before that: one of each other role.
	Restarted []cluster.Node
	// Linked is why faults of links would not separate the nodes, if that was seen.
	Linked  error
	Crashes []history.Event // of nodes that ended by themselves
}

// A Look is at how clients carry out a workload's Samples, and read what these have left.
type Look struct {
	Workload string
	Lack     error // why clients do not serve it; nil if they may
	// Operations are one after the other; those from Restart on came after a node was killed.
	Operations []history.Operation
	Restart    int
	Result     checker.Result // of all of them
}

// Works reports whether an operation was acknowledged.
func (l Look) Works() bool {
	return slices.ContainsFunc(l.Operations, func(o history.Operation) bool { return o.Outcome == history.OK })
}

const (
	samplePatience = time.Second // with an operation that is refused again and again
	mostReadBack   = 100         // operations of one workload through one node
)

// Target starts one cluster, has clients carry out each operation of the workloads once through
// each node, kills a node and starts it again, and reads what was written. The trial's Workload,
// Nemesis and load do not matter. An error means that there was nothing to look at: the cluster
// did not start, or clients serve none of the workloads. The nodes' logs are in trial.Dir.
func Target(ctx context.Context, trial harness.Trial, workloads []harness.Sampler) (found Examination, err error) {
	trial.Workload, trial.Nemesis = nil, nil
	var lacks error
	for _, workload := range workloads {
		lack, _ := harness.Serves(ctx, trial.Target, workload)
		found.Looks = append(found.Looks, Look{Workload: workload.Name(), Lack: lack})
		if lacks = cmp.Or(lacks, lack); lack == nil && trial.Workload == nil {
			trial.Workload = workload
		}
	}
	if trial.Workload == nil && trial.Target.Drivers != nil {
		return found, fmt.Errorf(`%s has drivers but no client to examine; try them with "run --nemesis none"`, trial.Target)
	} else if trial.Workload == nil && workloadtable.Of(trial.Target.Defaults.Workload).Load == workloadtable.Unloaded {
		return found, fmt.Errorf(`%s has no client to examine; try its nodes with "run --nemesis none"`, trial.Target)
	} else if trial.Workload == nil {
		return found, cmp.Or(lacks, errors.New("no workload to run"))
	}
	claim := trial.Target.Claim
	if err := claims.Validate(claim, xslices.Map(workloads, harness.Sampler.Name)...); err != nil {
		return found, fmt.Errorf("invalid claim for %s: %w", trial.Target, err)
	}
	trial.Target.Claim = claim.For(trial.Workload.Name())
	caller.Of(&trial).Visit = func(ctx context.Context, d caller.Deployment) error {
		found.World = d.World
		found.Serving = d.Clients.Nodes
		found.Startup = d.StartTime
		e := &examiner{
			Examination: &found, Deployment: d, target: trial.Target, claim: claim, workload: trial.Workload,
			began: time.Now(), ledger: service.NewLedger(trial.Target.LeaderOnly),
		}
		d.OnCrash(func(crash history.Event, mayBeAllowed bool) {
			if !e.restarting.Load() || !mayBeAllowed {
				found.Crashes = append(found.Crashes, crash)
			}
		})
		return e.examine(ctx, workloads)
	}
	_, _, err = harness.Run(ctx, trial)
	return found, err
}

// An examiner carries out an Examination, with one operation at a time.
type examiner struct {
	*Examination
	caller.Deployment
	target     harness.Target
	claim      history.Claim    // for all workloads
	workload   harness.Workload // of the clients that are opened from now on
	restarting atomic.Bool      // whether the restarts of nodes have begun

	ledger *service.Ledger
	began  time.Time
	last   time.Duration // moment that was stamped, as no two are the same
	opened int           // so far
	values sampledValues
	silent bool // a watch has delivered nothing, so later ones are not waited for

	primary cluster.Node // the only node that accepts updates, if the others serve reads

	creates bool // the client declares history.CreateIfAbsent
}

func (e *examiner) kinds() history.Kinds { return capability.Kinds(e.workload) }

// routesUpdates reports whether a trial would send the updates of a replica to its primary.
func (e *examiner) routesUpdates() bool { return capability.HeartbeatOf(e.workload) != nil }

func (e *examiner) stamp() time.Duration {
	e.last = max(e.last+1, time.Since(e.began))
	return e.last
}

func (e *examiner) examine(ctx context.Context, workloads []harness.Sampler) error {
	if keeper, err := e.Clients.Open(ctx, e.Serving[0]); err == nil { // what clients share stays
		defer e.Clients.Shut(keeper)
		e.creates = slices.Contains(capability.Optional(keeper, checker.Register.String(), nil), history.CreateIfAbsent)
	}
	for i, workload := range workloads {
		if look := &e.Looks[i]; look.Lack == nil {
			e.Guard.Logf("testing the %s workload …", workload.Name())
			e.workload = workload
			e.sample(ctx, workload, look)
		}
	}
	if err := e.restart(ctx); err != nil {
		return err
	}
	restarted := time.Now()
	for i, workload := range workloads {
		if look := &e.Looks[i]; look.Works() {
			e.Guard.Logf("reading back the data of the %s workload …", workload.Name())
			e.workload = workload
			e.readBack(ctx, look, restarted)
			look.Result = workload.Check(ctx, &history.Run{
				Manifest: history.Manifest{Claim: capability.ClaimFor(e.claim, workload), Nodes: e.Cluster.Nodes(), Workload: workload.Name()},
				History:  history.History{Operations: e.values.toCheck(look)},
			}, checker.Options{})
		}
	}
	e.askKilled(ctx, workloads, restarted)
	concurrently.Sleep(ctx, caller.LastLook)
	e.Linked = e.Cluster.Linked()
	return context.Cause(ctx)
}

func (e *examiner) restart(ctx context.Context) error {
	e.restarting.Store(true)
	e.Killed = e.Serving[0]
	if e.AskLeader != nil {
		e.Leader, e.LeaderErr = e.AskLeader(ctx)
	}
	if slices.Contains(e.Serving, e.Leader) { // of others, no client learns whether they are back
		e.Killed = e.Leader
	}
	if err := e.restartOtherRoles(ctx); err != nil {
		return err
	}
	e.Guard.Logf("killing and restarting %s …", e.Killed)
	if err := e.Cluster.Kill(ctx, e.Killed); err != nil {
		return err
	}
	return e.Cluster.Start(ctx, e.Killed)
}

// sample has a client at each node carry out the workload's Samples.
func (e *examiner) sample(ctx context.Context, workload harness.Sampler, look *Look) {
	e.sampleNodes(ctx, workload, look, e.Serving)
	if e.primary == "" && e.findPrimary(look) {
		e.sampleNodes(ctx, workload, look, xslices.Filter(e.Serving, func(node cluster.Node) bool { return node != e.primary }))
	}
	if look.Restart = len(look.Operations); look.Restart == 0 {
		look.Lack = errors.New("the system supports none of this workload's operations")
	}
}

func (e *examiner) sampleNodes(ctx context.Context, workload harness.Sampler, look *Look, nodes []cluster.Node) {
	patience := map[history.Kind]time.Duration{}
	for _, node := range nodes {
		v, turn := &visit{examiner: e, node: node}, e.values.next(workload)
		samples := workload.Samples(turn)
		v.sample(ctx, samples, look, patience)
		if all := workload.Samples(turn); len(all) > len(samples) {
			v.sample(ctx, all[len(samples):], look, patience)
		}
		v.leave()
	}
}

// sample runs the samples and adds their results to the look.
func (v *visit) sample(ctx context.Context, samples []history.Operation, look *Look, patience map[history.Kind]time.Duration) {
	for _, operation := range samples {
		if slices.Contains(v.Clients.Lacks, operation.Kind) || operation.Kind == history.CreateIfAbsent && !v.creates {
			continue
		}
		if operation.Kind == kv.Events {
			v.awaitEvent(ctx, operation, look)
			continue
		}
		allowed, known := patience[operation.Kind]
		switch {
		case v.opened == 0:
			allowed = v.RecoveryTimeout // a client's program may be slow to start
		case !known:
			allowed = samplePatience
		}
		done := v.carryOut(ctx, operation, allowed)
		if patience[operation.Kind] = samplePatience; !done.Answered() {
			patience[operation.Kind] = 0 // it will hardly be better through the others
		}
		look.Operations = append(look.Operations, done)
	}
}

// readBack carries out the workload's last operations through each node, and first through the
// one that was killed.
func (e *examiner) readBack(ctx context.Context, look *Look, restarted time.Time) {
	nodes := slices.Clone(e.Serving)
	at := slices.Index(nodes, e.Killed)
	nodes[0], nodes[at] = nodes[at], nodes[0]
	for i, node := range nodes {
		v := &visit{examiner: e, node: node}
		last := e.workload.Final(harness.Worker{Index: i, Of: len(nodes), Node: node, Rand: rand.New(rand.NewPCG(e.Seed, uint64(i)))})
		began, turn := time.Now(), harness.Turn{}
		for range mostReadBack {
			operation, more := last.Next(&turn)
			if !more || !concurrently.Rest(ctx, turn.At-turn.Now) {
				break
			}
			done := v.carryOut(ctx, operation, e.RecoveryTimeout-time.Since(restarted))
			look.Operations = append(look.Operations, done)
			e.noteReturn(ctx, restarted)
			turn = harness.Turn{Now: time.Since(began), Previous: &done}
		}
		v.leave()
	}
}

// noteReturn sets Return once the killed node is back.
func (e *examiner) noteReturn(ctx context.Context, restarted time.Time) {
	s := e.ledger.Status(service.Scope{Group: service.Any}, restarted.Sub(e.began))
	if e.Return == 0 && s.State == service.Served && (s.Server == e.Killed || e.target.LeaderOnly && e.returns(ctx, restarted)) {
		e.Return = time.Since(restarted)
	}
}

// askKilled sends the killed node samples until it answers, if no final operation has observed it. Locks have none.
func (e *examiner) askKilled(ctx context.Context, workloads []harness.Sampler, restarted time.Time) {
	i := slices.IndexFunc(e.Looks, Look.Works)
	if i < 0 || e.ledger.Status(service.Scope{Node: e.Killed, Group: service.Any}, restarted.Sub(e.began)).State != service.NotObserved {
		return
	}
	e.workload = workloads[i]
	v := &visit{examiner: e, node: e.Killed}
	defer v.leave()
	for e.Return == 0 && time.Since(restarted) < e.RecoveryTimeout && concurrently.Rest(ctx, listening.Poll) {
		v.carryOut(ctx, workloads[i].Samples(e.values.next(workloads[i]))[0], 0)
		e.noteReturn(ctx, restarted)
	}
}

// returns waits until the killed node listens again. If only the leader serves, no operation shows that.
func (e *examiner) returns(ctx context.Context, restarted time.Time) bool {
	ctx, cancel := context.WithDeadline(ctx, restarted.Add(e.RecoveryTimeout))
	defer cancel()
	return ctx.Err() == nil && listening.Await(ctx, e.Cluster, e.Killed, e.target.Ports) == nil
}
