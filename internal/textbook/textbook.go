// Package textbook holds what textbooks, papers and vendors claim of replicated systems
// against what happens: the command rashomon textbook.
//
// A Claim is a few sentences and the trials that they are held against. Claims lists them
// all; each is an experiment of a few lines. A trial counts for a sentence only if what
// was recorded proves that the faults fell where they should; then it is asked whether
// something was seen. What that means depends on the sentence: see Verdict.
//
//	claims.go      the table; one file for each family of systems
//	evidence.go    what sentences may ask of a trial
//	verdict.go     from evidence to a verdict
//	play.go        the trials
//	command.go     the command line
//	page.go        its pages
package textbook

import (
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
)

// A Claim is what somebody says of replicated systems.
type Claim struct {
	Name      string // of the experiment, on the command line
	Source    string // who says so: a paper and its section, a vendor's page
	Sentences []Sentence
	Setups    []Setup
}

// A Sentence can be true or false, and trials may tell.
type Sentence struct {
	Text string
	// Never means that what Seen looks for must never happen if the sentence is true: once
	// is enough to refute it. Otherwise the sentence says that it can happen, and once is
	// enough to confirm it.
	Never bool
	// False means that the sentence is popular, and wrong: trials are to refute it.
	False bool
	// Seen says what one trial of the claim shows.
	Seen func(*Trial) Evidence
}

// A Setup is a trial, as often as it is repeated. Its zero fields mean the defaults named
// below.
type Setup struct {
	Target   string                  // as the command line names it: "raft:reads=lease"
	Change   func(*harness.Target)   // what the experiment changes in the target; nil: nothing
	Workload func() harness.Workload // default: workloads.Register{}
	Faults   harness.Nemesis         // a nemesis.Script, mostly
	Nodes    int                     // default 5
	Rate     float64                 // operations per second; default 200
	Duration time.Duration           // of the faults phase; default 5 s
	Recovery time.Duration           // default 1 s
	Repeat   int                     // under so many seeds; default 1
	World    string                  // the only one that can inject these faults; empty: any
}

// A Trial is one that was carried out: what was recorded, and what the checker says of it.
type Trial struct {
	*history.Run
	checker.Result
}

// Evidence is what one trial shows about one sentence. The zero Evidence means that the
// trial has nothing to do with it.
type Evidence struct {
	// Counts means that the faults fell where they should.
	Counts bool `json:"counts"`
	// Seen means that what the sentence tells of has happened.
	Seen bool `json:"seen"`
	// Figures say what was measured, or else why the trial does not count.
	Figures string `json:"figures"`
}
