// Package twopc is the built-in target 2pc: two-phase commit. Keys are sharded over the
// nodes; each node is a participant for its shard, and the coordinator of its clients'
// transactions.
//
// # Design
//
// It is the protocol of Gray ("Notes on data base operating systems", 1978) and of
// Bernstein, Hadzilacos and Goodman ("Concurrency control and recovery in database
// systems", 1987, ch. 7), with presumed abort (Mohan, Lindsay and Obermarck, TODS 11(4),
// 1986). A transaction locks its keys (package commitment). Then the coordinator asks
// the participants to prepare; each makes its redo and undo durable and votes yes, or votes
// no and aborts. If all votes are yes, the coordinator writes that down, which is the
// moment of the commit, answers the client, and tells the participants until each has
// carried it out. Of aborts it writes nothing: a coordinator that knows nothing of a
// transaction says that it was aborted (server.go).
//
// A participant that has voted yes and hears nothing more is in doubt. It asks the
// coordinator and, if that does not answer, the other participants: one that knows the
// decision tells it, one that has not voted yet aborts, and then both have. So anybody
// stands by for a coordinator that is down. With 2pc:standby=no they wait for it.
//
// A transaction that only reads has all its locks at one moment, and needs no votes.
//
// # Weakness
//
// Two-phase commit blocks. If all participants that can be reached are in doubt, they must
// wait until the coordinator is back, and keep their locks meanwhile; other transactions
// that want these are aborted. It is never wrong: no participants decide differently, and
// transactions are strictly serializable.
//
// # Durability
//
// Votes and decisions reach the disk before anybody is told of them.
//
// # Lines in its log
//
// Each begins with the node's name and the time. Faults and people may wait for them:
//
//	NAME prepare sent to n2          the coordinator asks n2 to vote
//	NAME prepared                    a participant has voted yes
//	NAME votes yes                   the coordinator has all votes
//	NAME commit decided              … and has written that down
//	NAME abort decided: n2 did not vote yes
//	NAME commit sent to n2           or abort
//	NAME committed                   a participant has carried it out; or aborted
//	NAME in doubt: no word from n1   a participant has voted yes, and waits
//	NAME decided by n3: committed    it learned that from n3; or aborted
//	NAME ended                       all participants have carried it out
package twopc

import (
	"context"
	"net"
	"regexp"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/targets/internal/line"
	"github.com/rashomon-io/rashomon/targets/internal/node"
	"github.com/rashomon-io/rashomon/targets/internal/options"
)

const name = "2pc"

// Options are what a user can choose. The zero Options is a correct system.
type Options struct {
	// withoutStandby lets participants in doubt wait for their coordinator alone.
	withoutStandby bool
	// bug plants a bug, for Rashomon's own tests.
	bug Bug
}

// A Bug is planted on purpose.
type Bug string

const (
	// noVoteSync does not wait until a vote is durable. A participant that loses power before
	// its transaction is decided may have forgotten that it said yes. (A mere SIGKILL leaves
	// what was written.)
	//
	// Visible when participants lose power while decisions are on their way, best when links
	// are late: what was committed is missing at one of them.
	noVoteSync Bug = "no-vote-sync"
	// presumeCommit has a coordinator that knows nothing of a transaction say that it was
	// committed, though it writes no aborts down.
	//
	// Visible when a participant in doubt asks after an abort that it has not heard of: in
	// partitions, and when coordinators are killed.
	presumeCommit Bug = "presume-commit"
	// shortReadLocks frees what a transaction has only read before it has all its locks (degree 2
	// of Gray, Lorie, Putzolu and Traiger, "Granularity of locks and degrees of consistency in a
	// shared data base", 1976).
	//
	// Visible without faults, by transactions of several nodes: one sees half of what another
	// did, as in the workload txn-bank.
	shortReadLocks Bug = "short-read-locks"
)

// Choices are examples of what ParseOptions reads, for lists.
var Choices = []string{"standby=no"}

// ParseOptions reads "key=value,key=value"; empty means the defaults.
func ParseOptions(text string) (Options, error) {
	return options.Parse(text, (*Options).list, Choices)
}

// String is what ParseOptions reads, without the defaults.
func (o Options) String() string { return o.list().String() }

func (o *Options) list() options.List {
	return options.List{
		options.Switch("standby", &o.withoutStandby, "yes", "no"),
		options.Word("bug", &o.bug, "", noVoteSync, presumeCommit, shortReadLocks),
	}
}

// Target returns the system. It brings no world, and has no leader.
func Target(options Options) harness.Target {
	return harness.Target{
		Name:       name,
		Options:    options.String(),
		Claim:      history.Claim{CAP: "CP"},
		NoFailover: true,
		Program:    node.Program(name, options.String(), run),
		Ready:      line.Ready,
		Open:       line.OpenCommit,
		Moments:    []*regexp.Regexp{regexp.MustCompile(` prepared$`)},
	}
}

// Node runs one node, with the flags that Target's Program gives it, until standard input
// ends.
func Node(args []string) error { return node.Run(name, args, run) }

func run(ctx context.Context, listener net.Listener, e cluster.Env, text string) error {
	options, err := ParseOptions(text)
	if err != nil {
		return err
	}
	s, err := open(e, options)
	if err != nil {
		return err
	}
	return s.run(ctx, listener)
}
