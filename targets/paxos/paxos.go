// Package paxos is a built-in target: registers decided by Paxos (Lamport, "The Part-Time
// Parliament", 1998, and "Paxos Made Simple", 2001).
//
// # Design
//
// Every node is an acceptor, which remembers (acceptor.go), and a proposer, which decides
// what clients ask for (proposer.go). Each key is a register for itself, and each
// operation on it, reads too, takes a round of two phases:
//
//	prepare   a majority promises to accept nothing of a lower ballot, and tells what
//	          it has accepted last
//	accept    of these, the proposer takes the state with the highest ballot, and changes
//	          it as its client wishes; a majority accepts the result, and it is decided
//
// That Paxos' one value can change is CASPaxos (Rystsov, arXiv 1802.07000): a proposer
// proposes not what it finds, but what becomes of it. There is no log of operations.
//
// A proposer that meets a higher ballot begins a new round with one still higher. Two can
// do that to each other for ever, so each waits for a random time before.
//
// # Why a register is linearizable
//
// A ballot belongs to one state only, as an acceptor promises it once and any two
// majorities share an acceptor. Let a majority have accepted ballot b with state S. Then
// every state with a higher ballot is made of S. For let c be the lowest ballot for which
// this fails. Of those who promised c, one had accepted b, and before, or it would have
// refused b. So the highest ballot that c's proposer was told of is b, or lies between b
// and c, and its state is S or made of S; and c's state is made of that.
//
// So decided states are a chain, in the order of their ballots. A change takes effect with
// the state that it made; a read, or a compare-and-set that does not swap, right after the
// state that it saw, and had accepted once more. Who begins after another was answered has a
// higher ballot, by the acceptor that both majorities share, and sees what that one left.
//
// A proposer may not know what became of a change when it begins the next round. So a state
// tells at which ballot each node has last changed it, and no change is made twice.
//
// With leader=yes one proposer decides for all clients, and skips prepare: an acceptor that
// accepts its ballot promises its next one, too. A majority that does both has answered
// the next prepare, with the state that the leader knows. Two leaders are two proposers.
//
// # Durability
//
// An acceptor's promises and what it accepts are on disk (fsync) before it answers. A
// proposer has nothing to remember.
package paxos

import (
	"context"
	"regexp"
	"strconv"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/node/runenv"
	"github.com/rashomon-io/rashomon/targets/internal/consensus"
	"github.com/rashomon-io/rashomon/targets/internal/line"
	"github.com/rashomon-io/rashomon/targets/internal/node"
	"github.com/rashomon-io/rashomon/targets/internal/options"
)

const name = "paxos"

// Options are what a user can choose. Without a Bug, each is a correct system.
type Options struct {
	// proposers is how many nodes propose, the first ones by name; 0 means all. The
	// others send clients to them.
	proposers int
	backoff   backoff
	Leader    bool // one of the proposers proposes for all clients
	bug       Bug
}

// backoff is how long a proposer waits after a round that failed.
type backoff string

const (
	random backoff = "random" // longer after each, up to maxBackoff
	none   backoff = "none"
)

// A Bug is planted on purpose: Rashomon's own tests must catch each.
type Bug string

const (
	// forgetPromise has an acceptor forget its promises at a restart. Visible if one is
	// killed while two proposers are between the phases, and soon back.
	forgetPromise Bug = "forget-promise"
	// ownValue has a proposer change the state that it decided last itself, whatever
	// promises tell it. Visible without faults, once two nodes propose.
	ownValue Bug = "own-value"
)

// Choices are examples of what ParseOptions reads, for lists.
var Choices = []string{"leader=yes", "proposers=2", "backoff=none"}

// ParseOptions reads "key=value,key=value", such as "leader=yes"; empty means the
// defaults.
func ParseOptions(text string) (Options, error) {
	return options.Parse(text, (*Options).list, Choices)
}

// String is what ParseOptions reads, without the defaults.
func (o Options) String() string { return o.list().String() }

func (o *Options) list() options.List {
	return options.List{
		options.Number("proposers", &o.proposers, 100, "a number of nodes, or 0 for all"),
		options.Word("backoff", &o.backoff, random, random, none),
		options.Switch("leader", &o.Leader, "no", "yes"),
		options.Word("bug", &o.bug, "", forgetPromise, ownValue),
	}
}

// Target returns the system. It brings no world.
func Target(options Options) harness.Target {
	target := harness.Target{
		Name:       name,
		Options:    options.String(),
		Claim:      history.Claim{CAP: "CP"},
		Program:    node.Program(name, options.String(), run),
		Ready:      ready,
		NoFailover: !options.Leader,
		Open:       line.Open,
		Moments:    []*regexp.Regexp{regexp.MustCompile(`prepared`)},
	}
	if options.proposers == 0 && options.backoff != none { // otherwise a quorum may lack a proposer, or they duel
		target.Claim.Available = history.WithMajority
	}
	if options.Leader {
		target.Leader = leader
	}
	return target
}

// Node runs one node, with the flags that Target's Program gives it, until standard
// input ends.
func Node(args []string) error { return node.Run(name, args, run) }

// ready is Target.Ready: something can be decided for the clients of every node.
func ready(ctx context.Context, c cluster.Cluster) error {
	for _, node := range c.Nodes() {
		client, err := line.Open(ctx, c, node)
		if err != nil {
			return err
		}
		_, _, err = client.(*line.Client).Read(ctx, runenv.Key(c, "-ready"))
		client.Close()
		if err != nil {
			return err
		}
	}
	return nil
}

// leader is Target.Leader. Of two nodes that believe in themselves, the one that hears from
// more proposers is no less than the other.
func leader(ctx context.Context, c cluster.Cluster) (cluster.Node, error) {
	return consensus.Leader(ctx, c, func(ctx context.Context, c cluster.Cluster, node cluster.Node) (cluster.Node, int64, error) {
		reply, err := line.Ask(ctx, c, node, "leader")
		if err != nil || len(reply) != 3 {
			return "", 0, err
		}
		present, err := strconv.ParseInt(reply[2], 10, 64)
		return reply[1], present, err
	})
}
