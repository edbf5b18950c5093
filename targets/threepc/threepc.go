// Package threepc is the built-in target 3pc: three-phase commit. It serves the transactions
// that package twopc does, and comes to its decisions in another way.
//
// # Design
//
// It is Skeen's protocol ("Nonblocking commit protocols", SIGMOD 1981; Bernstein, Hadzilacos
// and Goodman 1987, section 7.5). The coordinator asks whether all can commit. If they can,
// it says so, which is the pre-commit, and only when all have acknowledged that, but for
// those that have failed, it has them commit. So nobody commits while another does not
// even know that all votes were yes, and whoever is left can decide alone.
//
// That is the termination protocol (server.go). A participant that hears nothing more asks
// all others how far they are. The first of those that live leads: what one has decided
// holds for all; if one has had the pre-commit, they commit; else they abort. A participant
// that was down itself does not take part, for it may know what is outdated, and learns the
// decision from the others. Only if all were down, they decide once all are back.
//
// With 3pc:termination=no it is the short form of many textbooks: who hears nothing more
// decides alone. It aborts before the pre-commit and commits after it; a coordinator
// without all acknowledgements aborts.
//
// # Weakness
//
// It takes silence for death. While nodes are only killed, and not all at once, it neither
// blocks nor errs. When links are cut or nodes paused, those who cannot hear each other
// decide each for themselves, and may decide differently. The short form does so when nodes
// are killed, too.
//
// # Durability
//
// Votes, pre-commits and decisions reach the disk before anybody is told of them.
//
// # Lines in its log
//
// Each begins with the node's name and the time. Faults and people may wait for them:
//
//	NAME can-commit sent to n2       the coordinator asks n2 to vote
//	NAME prepared                    a participant has voted yes
//	NAME votes yes                   the coordinator has all votes
//	NAME pre-commit sent to n2       it says so
//	NAME pre-committed               a participant knows it
//	NAME commit decided              by the coordinator
//	NAME abort decided: n2 did not vote yes
//	NAME do-commit sent to n2        or abort
//	NAME committed                   a participant has carried it out; or aborted
//	NAME in doubt: no word from n1   a participant has voted yes, and hears nothing more
//	NAME commit decided by survivors or abort; the participant that leads says so
//	NAME commit decided by time-out  or abort, with termination=no
package threepc

import (
	"context"
	"net"
	"regexp"
	"slices"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/targets/internal/line"
	"github.com/rashomon-io/rashomon/targets/internal/node"
	"github.com/rashomon-io/rashomon/targets/internal/options"
)

const name = "3pc"

// Options are what a user can choose.
type Options struct {
	// withoutTermination lets a participant that hears nothing more decide alone.
	withoutTermination bool
}

// Choices are examples of what ParseOptions reads, for lists.
var Choices = []string{"termination=no"}

// ParseOptions reads "key=value"; empty means the defaults.
func ParseOptions(text string) (Options, error) {
	return options.Parse(text, (*Options).list, Choices)
}

// String is what ParseOptions reads, without the defaults.
func (o Options) String() string { return o.list().String() }

func (o *Options) list() options.List {
	return options.List{options.Switch("termination", &o.withoutTermination, "yes", "no")}
}

// Target returns the system. It brings no world, and has no leader.
func Target(options Options) harness.Target {
	return harness.Target{
		Name:    name,
		Options: options.String(),
		Claim:   history.Claim{CAP: "AP", Expect: slices.Concat(anomaly.OfLoss(), anomaly.OfIsolation(), []string{string(anomaly.SplitDecision)})},
		Program: node.Program(name, options.String(), run),
		Ready:   line.Ready,
		Open:    line.OpenCommit,
		Moments: []*regexp.Regexp{regexp.MustCompile(`pre-commit sent`)},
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
	return s.Run(ctx, listener, s, func() {})
}
