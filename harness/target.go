package harness

import (
	"context"
	"io"
	"regexp"
	"time"

	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/trial/drivers"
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
	// ready, at most 100. The default is up to 5, and -1 means that such an exit ends the trial.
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
	// IgnoreLogs match lines that are no violation, although LogPatterns or the default ones match them.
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
	// has one.
	ReplicatedLog ReplicatedLog
	// Probe reads a node's term, applied index and state hash, to check the replicas against each other.
	Probe Probe
	// Sometimes names situations that a good trial should reach, such as "snapshot installed".
	// One is reached if a log line matches its pattern, which may be nil, or if a node asserts it
	// (see package assert). The coverage section lists those that never happened.
	Sometimes map[string]*regexp.Regexp

	declaredTraits //nolint:unused // caller.TraitsOf calls its method.
}

type declaredTraits = caller.TraitsHolder //nolint:unused // See the field.

// String is the target's name and options: "raft reads=local".
func (t Target) String() string {
	if t.Options == "" {
		return oneline.Line(t.Name)
	}
	return oneline.Line(t.Name + " " + t.Options)
}

// A Fault is a custom fault of nodes that a [Target] defines. The command line, hunts and replays
// know it by name; nemesis.FamiliesOf converts it for a [Trial] written in Go.
type Fault struct {
	// Family has the fault's name and what it does to its victims. On must be history.OnNodes.
	history.Family
	// Inject and Heal act on one victim, under the rules of nemesis.Family. Heal may be nil.
	Inject, Heal func(context.Context, cluster.Cluster, cluster.Node) error
}

// A ReplicatedLog says how to read the nodes' own copies of a replicated log. They are read
// when the clients have left, and checked against Raft's properties.
type ReplicatedLog struct {
	// Files are what Read needs, as patterns of path.Match within Place.Data.
	Files []string
	// Read returns what the files of one node say, which are in dir as they were in
	// Place.Data. An error says why steps are missing after those. Nil if there is no such log.
	Read func(dir string) ([]history.Step, error)
	// Forgets says that the files do not have any more what the node has truncated. They are
	// then read before each restart of a node as well, and the difference is told.
	Forgets bool
}

// fileKeys maps the functions of a Target to the keys of a target file that define them.
var fileKeys = map[string]string{
	"the target's Bootstrap": "prepare",
	"the target's Join":      "members",
	"the target's Leader":    "leader",
	"the target's Leaders":   "leader",
	"the target's Leave":     "members",
	"the target's Members":   "members",
	"the target's Open":      "client",
	"the target's Prepare":   "client",
	"the target's Probe":     "probe",
	"the target's Program":   "program",
	"the target's Ready":     "ready",
	"the client's Close":     "client",
	"the client's Connect":   "client",
}

// describeCall returns the name by which the target's author knows one of its functions.
func (t Target) describeCall(what string) string {
	if key := fileKeys[what]; key != "" && t.File != "" {
		return "the target file's " + key
	}
	return what
}

// An Upgrade is another version of a target, which its nodes can run on the data that
// they have.
type Upgrade struct {
	From, To string // the versions, such as "3.5.21" and "3.6.5"
	// Program returns how one node runs the version To.
	Program func(cluster.Place) cluster.Program
	// Final means that there is no way back once all nodes have run it together.
	Final bool
}
