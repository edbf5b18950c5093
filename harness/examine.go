package harness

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
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/history/kv"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/internal/analysis/claims"
	"github.com/rashomon-io/rashomon/internal/analysis/kvop"
	"github.com/rashomon-io/rashomon/internal/analysis/opclass"
	"github.com/rashomon-io/rashomon/internal/analysis/service"
	"github.com/rashomon-io/rashomon/internal/analysis/workloadtable"
	"github.com/rashomon-io/rashomon/internal/base/concurrently"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/trial/capability"
	"github.com/rashomon-io/rashomon/internal/trial/guard"
)

// A Sampler is a Workload that can be tried before any trial.
type Sampler interface {
	Workload
	// Samples returns operations that do each thing of the workload once, in an order in which all
	// succeed. They come in turns, from 1 on, each of which has values of its own. Once those of a
	// turn have run, it is called again, and may append operations that depend on their results.
	Samples(turn int) []history.Operation
}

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

// Examine starts one cluster, has clients carry out each operation of the workloads once through
// each node, kills a node and starts it again, and reads what was written. The trial's Workload,
// Nemesis and load do not matter. An error means that there was nothing to look at: the cluster
// did not start, or clients serve none of the workloads. The nodes' logs are in trial.Dir.
func Examine(ctx context.Context, trial Trial, workloads []Sampler) (found Examination, err error) {
	trial.Workload, trial.Nemesis = nil, nil
	var lacks error
	for _, workload := range workloads {
		lack, _ := Serves(ctx, trial.Target, workload)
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
	if err := claims.Validate(claim, xslices.Map(workloads, Sampler.Name)...); err != nil {
		return found, fmt.Errorf("invalid claim for %s: %w", trial.Target, err)
	}
	trial.Target.Claim = claim.For(trial.Workload.Name())
	plan, err := resolve(ctx, trial)
	if err != nil {
		return found, err
	}
	if plan, err = plan.makeDir(); err != nil {
		return found, err
	}
	examine := func(ctx context.Context, d *deployment) error {
		found.World = d.trial.World.Name()
		var restarting atomic.Bool
		d.watch.recordBy(func(crash history.Event) {
			if !restarting.Load() || !mayBeAllowed(crash) {
				found.Crashes = append(found.Crashes, crash)
			}
		})
		found.Serving, found.Startup = d.trial.layout.serving, d.measured.startup
		e := examiner{
			trialPlan: d.trial, Examination: &found, cluster: d.members, clients: d.clients, guard: d.guard, leaders: d.leaders,
			restarting: &restarting, claim: claim, recoveryTimeout: d.waits.recovery(), began: time.Now(),
			ledger: service.NewLedger(trial.Target.LeaderOnly),
		}
		return whyNot(ctx, e.examine(ctx, workloads))
	}
	left, err := newSite(plan).visit(ctx, examine)
	if left == nil {
		if next, again := plan.fallBack(err); again {
			left, err = newSite(next).visit(ctx, examine)
		}
	}
	return found, errors.Join(err, left)
}

// An examiner carries out an Examination, with one operation at a time.
type examiner struct {
	*trialPlan
	*Examination
	cluster         cluster.Cluster
	clients         *clients
	guard           *guard.Guard
	leaders         *leaderQuery
	recoveryTimeout time.Duration
	restarting      *atomic.Bool  // whether the restarts of nodes have begun
	claim           history.Claim // for all workloads

	ledger *service.Ledger
	began  time.Time
	last   time.Duration // moment that was stamped, as no two are the same
	opened int           // so far
	values sampledValues
	silent bool // a watch has delivered nothing, so later ones are not waited for

	primary cluster.Node // the only node that accepts updates, if the others serve reads

	creates bool // the client declares history.CreateIfAbsent
}

// use makes the clients that are opened from now on run the workload.
func (e *examiner) use(workload Workload) {
	e.clients = e.clients.forWorkload(workload)
	e.trialPlan = e.clients.trial
}

func (e *examiner) stamp() time.Duration {
	e.last = max(e.last+1, time.Since(e.began))
	return e.last
}

func (e *examiner) examine(ctx context.Context, workloads []Sampler) error {
	if keeper, err := e.clients.open(ctx, e.Serving[0]); err == nil { // what clients share stays
		defer e.clients.shut(keeper)
		e.creates = slices.Contains(capability.Optional(keeper, checker.Register.String(), nil), history.CreateIfAbsent)
	}
	for i, workload := range workloads {
		if look := &e.Looks[i]; look.Lack == nil {
			e.tell("testing the %s workload …", workload.Name())
			e.use(workload)
			e.sample(ctx, workload, look)
		}
	}
	if err := e.restart(ctx); err != nil {
		return err
	}
	restarted := time.Now()
	for i, workload := range workloads {
		if look := &e.Looks[i]; look.Works() {
			e.tell("reading back the data of the %s workload …", workload.Name())
			e.use(workload)
			e.readBack(ctx, look, restarted)
			look.Result = workload.Check(ctx, &history.Run{
				Manifest: history.Manifest{Claim: claimFor(e.claim, workload), Nodes: e.cluster.Nodes(), Workload: workload.Name()},
				History:  history.History{Operations: e.values.toCheck(look)},
			}, checker.Options{})
		}
	}
	e.askKilled(ctx, workloads, restarted)
	concurrently.Sleep(ctx, lastLook)
	e.Linked = e.cluster.Linked()
	return context.Cause(ctx)
}

func (e *examiner) restart(ctx context.Context) error {
	e.restarting.Store(true)
	e.Killed = e.Serving[0]
	if e.leaders != nil {
		if e.Timeouts.Leader == 0 {
			e.leaders.measure(ctx)
		}
		e.Leader, e.LeaderErr = e.leaders.leader(ctx)
	}
	if slices.Contains(e.Serving, e.Leader) { // of others, no client learns whether they are back
		e.Killed = e.Leader
	}
	if err := e.restartOtherRoles(ctx); err != nil {
		return err
	}
	e.tell("killing and restarting %s …", e.Killed)
	if err := e.cluster.Kill(ctx, e.Killed); err != nil {
		return err
	}
	return e.cluster.Start(ctx, e.Killed)
}

// sample has a client at each node carry out the workload's Samples.
func (e *examiner) sample(ctx context.Context, workload Sampler, look *Look) {
	e.sampleNodes(ctx, workload, look, e.Serving)
	if e.primary == "" && e.findPrimary(look) {
		e.sampleNodes(ctx, workload, look, xslices.Filter(e.Serving, func(node cluster.Node) bool { return node != e.primary }))
	}
	if look.Restart = len(look.Operations); look.Restart == 0 {
		look.Lack = errors.New("the system supports none of this workload's operations")
	}
}

func (e *examiner) sampleNodes(ctx context.Context, workload Sampler, look *Look, nodes []cluster.Node) {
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
		if slices.Contains(v.clients.lacks, operation.Kind) || operation.Kind == history.CreateIfAbsent && !v.creates {
			continue
		}
		if operation.Kind == kv.Events {
			v.awaitEvent(ctx, operation, look)
			continue
		}
		allowed, known := patience[operation.Kind]
		switch {
		case v.opened == 0:
			allowed = v.recoveryTimeout // a client's program may be slow to start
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
		last := e.Workload.Final(Worker{Index: i, Of: len(nodes), Node: node, Rand: rand.New(rand.NewPCG(e.Seed, uint64(i)))})
		began, turn := time.Now(), Turn{}
		for range mostReadBack {
			operation, more := last.Next(&turn)
			if !more || !rest(ctx, turn.At-turn.Now) {
				break
			}
			done := v.carryOut(ctx, operation, e.recoveryTimeout-time.Since(restarted))
			look.Operations = append(look.Operations, done)
			e.noteReturn(ctx, restarted)
			turn = Turn{Now: time.Since(began), Previous: &done}
		}
		v.leave()
	}
}

// noteReturn sets Return once the killed node is back.
func (e *examiner) noteReturn(ctx context.Context, restarted time.Time) {
	s := e.ledger.Status(service.Scope{Group: service.Any}, restarted.Sub(e.began))
	if e.Return == 0 && s.State == service.Served && (s.Server == e.Killed || e.Target.LeaderOnly && e.returns(ctx, restarted)) {
		e.Return = time.Since(restarted)
	}
}

// askKilled sends the killed node samples until it answers, if no final operation has observed it. Locks have none.
func (e *examiner) askKilled(ctx context.Context, workloads []Sampler, restarted time.Time) {
	i := slices.IndexFunc(e.Looks, Look.Works)
	if i < 0 || e.ledger.Status(service.Scope{Node: e.Killed, Group: service.Any}, restarted.Sub(e.began)).State != service.NotObserved {
		return
	}
	e.use(workloads[i])
	v := &visit{examiner: e, node: e.Killed}
	defer v.leave()
	for e.Return == 0 && time.Since(restarted) < e.recoveryTimeout && rest(ctx, listenPoll) {
		v.carryOut(ctx, workloads[i].Samples(e.values.next(workloads[i]))[0], 0)
		e.noteReturn(ctx, restarted)
	}
}

// returns waits until the killed node listens again. If only the leader serves, no operation shows that.
func (e *examiner) returns(ctx context.Context, restarted time.Time) bool {
	ctx, cancel := context.WithDeadline(ctx, restarted.Add(e.recoveryTimeout))
	defer cancel()
	return ctx.Err() == nil && awaitListening(ctx, e.cluster, e.Killed, e.Target.Ports) == nil
}

// A visit is a client's at one node, or another's after an operation of unknown outcome.
type visit struct {
	*examiner
	node    cluster.Node
	process int
	server  cluster.Node        // where the client is open, if it has moved on from node
	session *clientload.Session // nil if no client is open
}

// carryOut carries out the operation, and again within its patience if that can do no harm.
func (v *visit) carryOut(ctx context.Context, o history.Operation, patience time.Duration) history.Operation {
	if v.goesToPrimary(&o) {
		return v.viaPrimary(ctx, o, patience)
	}
	until := time.Now().Add(patience)
	meaning := v.kinds().Of(o.Kind)
	for pause := clientload.RetryPause; ; pause *= 2 {
		done := v.try(ctx, o)
		harmless := func() bool {
			return opclass.IsRefused(&done) || meaning.Reads && !meaning.Updates && !meaning.Grants
		}
		for tried := 1; v.Target.LeaderOnly && !isFinal(&done); tried++ {
			v.moveOn()
			if tried == len(v.Serving) || !harmless() {
				break
			}
			done = v.try(ctx, o)
		}
		if isFinal(&done) || !harmless() || time.Now().Add(pause).After(until) || !rest(ctx, pause) {
			return done
		}
	}
}

// isFinal reports whether trying the operation again would give the same result.
func isFinal(o *history.Operation) bool { return o.Answered() || kvop.IsUnsupported(o) }

// moveOn makes the client try the next node.
func (v *visit) moveOn() {
	v.leave()
	v.server = v.Serving[(slices.Index(v.Serving, cmp.Or(v.server, v.node))+1)%len(v.Serving)]
}

func (v *visit) try(ctx context.Context, o history.Operation) history.Operation {
	ctx, cancel := context.WithTimeout(ctx, v.Timeout)
	defer cancel()
	var err error
	if v.session == nil {
		v.session, err = guard.Call(ctx, v.guard, "the target's Open", func(ctx context.Context) (*clientload.Session, error) {
			return v.clients.session(ctx, cmp.Or(v.server, v.node), false)
		})
		v.opened++
		v.process, err = v.opened, Definite(err)
	}
	o.Node, o.Process, o.Invoke = v.node, v.process, v.stamp()
	if v.server != v.node {
		o.ServedBy = v.server
	}
	var output history.Value
	if err == nil {
		output, err = guard.Call(ctx, v.guard, "a client call", func(ctx context.Context) (history.Value, error) {
			return v.session.Invoke(ctx, o)
		})
	}
	clientload.Conclude(&o, output, err)
	o.Error = v.secrets.Mask(o.Error)
	o.Complete = v.stamp()
	v.ledger.Observe(&o, v.kinds(), v.Timeout)
	if o.Outcome == history.Info {
		v.leave()
	}
	return o
}

func (v *visit) leave() {
	if v.session != nil {
		v.session.Close()
		v.session = nil
	}
}

// rest returns false if ctx has ended.
func rest(ctx context.Context, d time.Duration) bool {
	return concurrently.Sleep(ctx, d) && ctx.Err() == nil
}
