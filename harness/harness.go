// Package harness runs trials: many clients issue operations against one
// cluster while a nemesis injects faults; the history is recorded, and a
// checker asks whether one sequential history explains it.
//
// For a first test, use package rashomontest, which builds on this one.
//
// A [Trial] runs a [Target], the system under test, in a cluster.World. Its [Workload] generates the clients'
// operations and checks them, and its [Nemesis] injects the faults. [Run] runs a trial and returns the recorded
// history with the checker's result. In a test, pass the trial to package rashomontest instead.
//
// # Goroutines and time
//
// Every goroutine that Run starts has ended when Run returns, except one that
// sits in a client call that ignores both its context and Close; such calls are
// counted and reported. Only the standard time package is used, so a trial also
// runs inside a testing/synctest bubble.
package harness

import (
	"context"
	"io"
	"math/rand/v2"
	"regexp"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/clientload"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
)

// A Trial is one run of one target × workload × nemesis × seed. Its zero
// fields mean the target's Defaults, or else those of [Parameters].
type Trial struct {
	Target   Target
	Workload Workload
	Nemesis  Nemesis       // default: none
	World    cluster.World // default: whatever the Target brings
	// Fallback, if not nil, is the world in which the trial starts over if, once the cluster is ready,
	// its nodes turn out to connect to each other past World's links.
	Fallback cluster.World

	Parameters
	Seed    uint64 // default: drawn at random, and printed
	Options checker.Options

	// WorkloadFile is the absolute path of the file that describes the Workload, if one does: a replay needs it.
	WorkloadFile string
	// ReplayOf is the path of the nemesis.jsonl that Nemesis replays, if any. The run then notes if the
	// violation that was recorded with it does not recur. [Trial.Replay] sets it.
	ReplayOf string
	// Dir is the run directory; default runs/<target>-<workload>-<time>.
	Dir string
	// Progress receives a line now and then; nil means silence. live.Terminal(os.Stderr) has a line
	// that is drawn again and again.
	Progress io.Writer
	// Command is how to repeat the run, for its reports.
	Command string
	// Repeat, if not nil, returns a Command that includes the timing that the harness chose.
	Repeat func(Timing) string
	// Report, if not nil, is called with the run directory once result.json is
	// written, such as runreport.Write.
	Report func(dir string) error

	replay replaySource // set by Replay and Rerun
	callerHolder
}

type callerHolder = caller.Holder

// The bounds of a trial.
const (
	MaxNodes       = cluster.MaxNodes
	MaxConcurrency = 10_000
)

// A Target is a system under test.
type Target struct {
	// Name is the system's, such as "raft"; Options its settings, such as
	// "reads=local".
	Name, Options string
	// File is the one that describes the system, for who tries it again; empty if it is Go that
	// does.
	File  string
	Claim history.Claim
	// Lacks are operations that the system does not have, such as history.CompareAndSet. No
	// workload asks for them.
	Lacks []history.Kind
	// NoCASOfMissingKeys keeps the register workload from sending a compare-and-set to a key that was never written.
	NoCASOfMissingKeys bool
	// TombstoneLifetime, if positive, is how long the system remembers a delete. A node that is away for longer
	// may bring the data back, so hunts keep absences shorter.
	TombstoneLifetime time.Duration
	// World is where the target runs unless the Trial says otherwise.
	World cluster.World
	// WorldReason, if set, says why World was chosen. A trial in that world prints it.
	WorldReason string
	// Defaults are trial settings that suit this system.
	Defaults Defaults
	// Settings are tuning parameters that hunts vary from seed to seed.
	Settings []Setting
	// Ports names the ports that a node needs besides its main one.
	Ports []string
	// Services are the nodes' own names and port, if a Program cannot be told others.
	Services cluster.Services
	// Notes are told before a cluster is built: what of the system's own description is not so here.
	Notes []string
	// Roles are those of the nodes, in the order in which nodes are numbered and
	// started; none if all nodes are alike, and all are started at once.
	Roles []Role
	// Program returns how one node is run.
	Program func(cluster.Place) cluster.Program
	// Install, if not nil, is called before there is a cluster, with the World's name, to get
	// what Program names. It may download and build for minutes, and tells of its progress.
	Install func(ctx context.Context, world string, progress func(step string)) error
	// Upgrade is another version, if the target has one, by which the family upgrade replaces
	// nodes.
	Upgrade *Upgrade
	// Bootstrap, if not nil, forms the cluster. It is called once, when every node listens on one of
	// its ports and before Ready, within the start timeout. What it writes to log is saved as
	// logs/prepare.log. It is not called for an attached cluster.
	Bootstrap func(ctx context.Context, c cluster.Cluster, log io.Writer) error
	// StartRestarts is how many times each node may exit and be restarted before the cluster is first
	// ready, at most MaxStartRestarts. The default is up to 5, and -1 means that such an exit ends the trial.
	StartRestarts int
	// Drivers are the system's own load and check, which run beside the clients of any workload. A target file or a
	// rashomontest.System sets them.
	Drivers drivers.Source
	// Faults are custom faults that belong to this system.
	Faults []Fault
	// Maintenance has the operations that the faults transfer, snapshot, compact, defrag and admin call.
	Maintenance Maintenance
	// Ready returns nil once the fresh cluster serves. It is called again
	// until then; see the Start and Ready fields of Timeouts.
	Ready func(context.Context, cluster.Cluster) error
	// Prepare, if not nil, is called once, after Ready and before any operation: to
	// create the bucket, the table, the accounts, which Ready would do again and again.
	// Its context is what is left of the start timeout. After its error there is no trial.
	Prepare func(context.Context, cluster.Cluster) error
	// Open returns a client that is pinned to one node. It is called again
	// after each operation of unknown outcome, also while the node is down, and
	// before any node runs, and need not connect before the first call. Its error
	// is a definite one of the operation that needed the client. After a definite
	// error of an operation the client is kept: one whose connection is gone should
	// reconnect, or not call that definite. Without an error there must be a client.
	// Faults of links between clients and nodes hit what goes to the addresses that
	// this Cluster gives; those that Ready, Prepare and Leader are given lead past them.
	Open func(context.Context, cluster.Cluster, cluster.Node) (Client, error)
	// Leader returns the node that leads now, asking the nodes themselves, within
	// the leader timeout. If it is nil, faults at the leader hit the node that last logged
	// Elected, or the one whose Probe says that it leads. Without any of these, they hit a random
	// node, and say so.
	Leader func(context.Context, cluster.Cluster) (cluster.Node, error)
	// Leaderships, if not nil, returns every node's claim to lead a shard. A system with several shards needs it, so
	// that the leader of another shard is not taken for a new one. It may be called concurrently with Leader. If Leader is
	// nil, faults aim at the leader of a random shard.
	Leaderships func(context.Context, cluster.Cluster) ([]Leadership, error)
	// NoFailover declares that no node takes over from another: the system has no leader, or a fixed
	// one. The schedule then never waits for a failover, and the checker requires none.
	NoFailover bool
	// VolatileTerm declares that a restart may make a node forget its term. That allows a lower term, or a second leader in
	// one term, only after a restart.
	VolatileTerm bool
	// LeaderOnly declares that only the leader serves clients, and that other nodes refuse requests.
	// The harness then moves clients from node to node until they find the leader. Open must still
	// return a client that stays on the given node.
	LeaderOnly bool
	// Join has a node join that has never run: it tells the others, and starts it with the
	// Cluster's Start, in the order that the system wants. Start does nothing if the node runs.
	// Leave has a node leave, which may be down, and which is killed afterwards. The Cluster's
	// Nodes are the members before the change. Nil means that the cluster has agreed. After an
	// error the same is asked again until it has, so what is done already must not matter.
	// Without these and Members, no node joins or leaves.
	Join, Leave func(context.Context, cluster.Cluster, cluster.Node) error
	// Members returns who makes up the cluster, as this node believes.
	Members func(context.Context, cluster.Cluster, cluster.Node) ([]cluster.Node, error)
	// MembersRole is the role whose nodes join and leave, which a target with roles must name. The Cluster that Join,
	// Leave and Members get has only those nodes.
	MembersRole string
	// MembersIn names the only worlds in which nodes can join and leave, separated by commas; empty if they can in all.
	MembersIn string
	// LogPatterns are of lines that no log may have, besides those of a Go
	// program that panics, races or faults, which are always looked for: the
	// system's own words for corruption. A match is a violation, "log pattern".
	LogPatterns []*regexp.Regexp
	// IgnoreLogs match lines that are no violation, although LogPatterns or [DefaultLogPatterns] match them.
	// A node that exits still counts as crashed.
	IgnoreLogs []*regexp.Regexp
	// Moments are of lines in the nodes' logs that tell of a step of the protocol, after which
	// a fault may find the nodes of two minds: "prepared". Hunts have faults wait for them.
	Moments []*regexp.Regexp
	// Elected is of the line by which a node logs that it leads from then on, if there is one;
	// its group, if it has one, is the term, as Go writes numbers. Reports show who led when. In a system
	// with several shards, a further group named "shard" captures the one that the node leads.
	Elected *regexp.Regexp
	// LogFiles are further logs, as patterns of path.Match within Place.Data, such as
	// "log/*.txt"; what a node writes to stdout and stderr is always read.
	LogFiles []string
	// ReplicatedLog is how to read the nodes' own copies of a replicated log, if the system
	// has one; see package internal/analysis/replicas.
	ReplicatedLog ReplicatedLog
	// Probe reads a node's term, applied index and state hash, to check the replicas against each other.
	Probe Probe
	// Sometimes names situations that a good trial should reach, such as "snapshot installed".
	// One is reached if a log line matches its pattern, which may be nil, or if a node asserts it
	// (see package assert). The coverage section lists those that never happened.
	Sometimes map[string]*regexp.Regexp

	declaredTraits
}

type declaredTraits = caller.TraitsHolder

// String is the target's name and options: "raft reads=local".
func (t Target) String() string {
	if t.Options == "" {
		return oneline.Line(t.Name)
	}
	return oneline.Line(t.Name + " " + t.Options)
}

// A Client is used by one process at a time. It implements the interfaces of
// the workloads that it supports, such as workloads.RegisterClient. Close may be
// called while a call hangs, and should make it return.
type Client interface {
	Close() error
}

// ErrPrecondition is the error of an operation whose precondition did not hold:
// the system answered, and the answer was no. It is definite.
var ErrPrecondition = clientload.ErrPrecondition

// Definite marks an error of a client call as certain: the system did not do
// it and will not do it later. Any other error means that nobody knows.
//
// Certain are a connection refused before a byte was sent, a precondition that
// did not hold, and a rejection that the protocol defines as not applied. Not
// certain are time-outs, resets, unexpected ends and "leadership lost".
//
// A precondition that did not hold is an observation, too: a client that answers a
// compare-and-set with false says that another value was there, and the checker holds
// it to that. A client that does not know returns an error instead.
func Definite(err error) error { return clientload.Definite(err) }

// IsDefinite reports whether Definite marked err, or an error that it wraps.
func IsDefinite(err error) bool { return clientload.IsDefinite(err) }

// A Workload is what clients do, and what must then hold.
type Workload interface {
	// Name is the one that --workload takes, and the key to Check when a run
	// directory is judged again.
	Name() string
	// Generators returns the operations of each of a trial's workers. It is a Plan.
	Generators([]Worker) []Generator
	// Final returns one worker's last operations, after recovery. If its node is
	// down, or answers nothing for some seconds, the worker goes on with them through
	// another one.
	Final(Worker) Generator
	// Bind returns how operations are carried out on client, or an error that
	// names the interface it lacks.
	Bind(Client) (Invoke, error)
	// Check judges a run. It is a pure function of its arguments.
	Check(context.Context, *history.Run, checker.Options) checker.Result
}

// OwnKinds is implemented by a Workload whose operations are of kinds of its own, so
// that figures, and what a trial adds to a history, tell reads from updates. It
// returns the same each time.
type OwnKinds interface{ Kinds() history.Kinds }

// OwnAnomalies is implemented by a Workload that finds anomalies besides anomaly.All, so
// that a target's claim can admit them.
type OwnAnomalies interface{ Anomalies() []anomaly.Name }

// Invoke carries out one operation and returns its output. A nil error means
// ok, a Definite one fail, any other info. With ErrPrecondition, the output is what
// was there instead, or nothing where the system does not tell.
type Invoke func(context.Context, history.Operation) (history.Value, error)

// A Worker is the seat of one process after another. Workers have streams of
// operations of their own, each decided by the seed alone.
type Worker struct {
	Index, Of int          // 0 ≤ Index < Of
	Node      cluster.Node // where its clients are pinned
	Rand      *rand.Rand

	// Deletes is that of the Trial, or -1 if the client cannot delete as requested. CanDelete reports whether the
	// client declares the optional delete or remove of a built-in workload.
	Deletes   int
	CanDelete bool
	// CanSwap and CanCreate report whether the client has the register workload's history.CompareAndSet and
	// history.CreateIfAbsent.
	CanSwap, CanCreate bool
	// Claim is the target's claim for this workload, and must not be changed. It is nil outside a trial.
	Claim *history.Claim

	// Stride and LoadEnd are set only for a trial's calls of Workload.Final. Stride is the distance to the
	// previous worker at the same node, counted cyclically. The workers with (i+Index)%Of < Stride are
	// therefore one at each node, for any i. LoadEnd is when the load stopped, on the clock of Turn.Now.
	Stride  int
	LoadEnd time.Duration

	phased *phaseGates // nil without a trial
}

// A Generator is the rest of one worker's operations. It is used by one
// goroutine at a time. The small ones of this package compose; a Plan has workers
// wait for each other.
type Generator interface {
	// Next returns the next operation, of which it sets Kind, Key and Input.
	// False means that there are no more.
	Next(*Turn) (history.Operation, bool)
}

// A Turn is what a generator may know and say when it is asked for the next
// operation.
type Turn struct {
	// Now is since the quiet phase began.
	Now time.Duration
	// Count is the number of earlier turns of all workers. Those of Workload.Final do not add to it.
	Count int
	// Previous is the worker's last completed operation, or nil.
	Previous *history.Operation
	// At is when to invoke the operation, on the clock of Now; the past means
	// at once.
	At time.Duration
	// Elsewhere has the operation invoked at once, by a worker at another node that is waiting for its own
	// next one. A node that lags behind what Previous showed then has little time to catch up. The operation
	// becomes this worker's Previous. If no such worker is waiting, Elsewhere has no effect.
	Elsewhere bool

	round      *clientload.Round // nil in a Turn that no trial has made
	deferrable bool              // see clientload.Step
}

// A Nemesis plays faults on a Stage.
type Nemesis interface {
	// Name is the one that --nemesis takes.
	Name() string
	// Needs returns the faults that Play may inject, so that the world can
	// prepare for them.
	Needs() []cluster.Fault
	// Possible returns nil if one of its faults can be injected in this world,
	// into these nodes, of which some may have roles, or if it has none; else why not
	// the first one.
	Possible(ctx context.Context, world cluster.World, nodes []cluster.Node, roles map[cluster.Node]string) error
	// Play injects faults until ctx ends or its schedule does. It returns with
	// everything healed, also if ctx has ended or a fault failed; what could
	// not be healed is its error.
	Play(context.Context, Stage) error
}

// A Stage is what a Nemesis works on.
type Stage struct {
	Cluster  cluster.Cluster
	World    cluster.World
	Duration time.Duration // of the faults phase
	Rand     *rand.Rand
	// Leader returns the node that leads now; nil if the system has no leader,
	// ever. An error is a reason to skip a fault that needs one.
	Leader func(context.Context) (cluster.Node, error)
	// Leaders returns the nodes that lead now, in all roles and shards. It may be nil.
	Leaders func(context.Context) ([]cluster.Node, error)
	// Roles are the target's.
	Roles []Role
	// LeaderTimeout is how long a call of Leader may need. It is zero if 200 ms is enough.
	LeaderTimeout time.Duration
	// Pace, if not nil, adapts a schedule to the speed of the system. A Nemesis calls it from one
	// goroutine before it injects or heals a fault, with that step's Type, Fault, family and Planned time, and
	// postpones its remaining steps by the result. Pace holds some faults until the system has
	// failed over, and waits for service before most. The waits extend a default Duration.
	Pace func(ctx context.Context, next history.Event) (waited time.Duration)
	// Announce, if not nil, takes the time until the Nemesis next injects or heals a fault, or zero if it may do so
	// at any moment. The trial thins its load until shortly before then. Without a call, the load stays full.
	Announce func(in time.Duration)
	// Versions is nil if the target has no Upgrade.
	Versions *Versions
	// Maintenance is the target's.
	Maintenance Maintenance
	// Serves reports whether the node runs and has answered a request that was sent within the given
	// period. For a node without clients of its own, the cluster must have answered one. It may be nil.
	Serves func(node cluster.Node, within time.Duration) bool
	// CaughtUp reports whether a node that restarted with an empty disk so long ago can have its data again. Calm is
	// the part of that time without an outage. It may be nil.
	CaughtUp func(node cluster.Node, ago, calm time.Duration) bool
	// Updated returns the nodes that acknowledged each client's latest successful update, if that was sent within
	// the given period. If the workload declares no updates, its other operations count. It may be nil.
	Updated func(within time.Duration) []cluster.Node
	// AwaitsFailover reports whether the active fault with this number has removed a leader that has no successor
	// yet, or operations through the other nodes keep failing. It may be nil.
	AwaitsFailover func(fault int) bool
	// Join has the next node join that has never run, and Leave has one leave, which is killed
	// then; Cluster.Nodes follows. Both wait for each other, and return within the membership timeout, and
	// when the cluster has agreed, or with an error: that nobody knows, and then the next of
	// these calls asks again; or, errors.ErrUnsupported, that nothing was done. They are for a
	// Nemesis that needs cluster.MembersFault.
	Join  func(context.Context) (cluster.Node, error)
	Leave func(context.Context, cluster.Node) error
	// Change is like Join and Leave, but requests several changes at once: it calls the target's Join
	// and Leave concurrently. It returns the spare nodes that it has used. It may be nil.
	Change func(ctx context.Context, joins int, leaving []cluster.Node) ([]cluster.Node, error)
	// Attempt requests one change once, as an operator who gives up would: that a node leave or, if
	// leaving is empty, that a spare node join. It returns that node, and whether the cluster agreed.
	// If not, the request is repeated by the next Join, Leave or Change, or after all faults are
	// healed. It may be nil.
	Attempt func(ctx context.Context, leaving cluster.Node) (node cluster.Node, agreed bool, err error)
	// Liveness is the trial's part of a liveness check.
	Liveness *Liveness
	// Spares are the nodes that may join.
	Spares []cluster.Node
	// Lines calls told with each line that a node writes to its standard output or error
	// from now on, some milliseconds later, until ctx ends. Calls do not overlap.
	Lines func(ctx context.Context, told func(node cluster.Node, line string))
	// Record stamps the event with the run's clock and writes it down. It may
	// be called concurrently.
	Record func(history.Event)
}
