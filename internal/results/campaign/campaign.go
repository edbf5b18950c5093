// Package campaign keeps what many trials have found, for years, and says which one comes next.
//
// A campaign tries cells: a target, a workload, a nemesis and a world each, under many seeds. What
// becomes of a trial is one row of a Database, whether its run directory was worth keeping or not.
package campaign

import (
	"cmp"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
)

// A Campaign is one night's trials, or one release's.
type Campaign struct {
	// ID is unique, such as "nightly-20261223T220000", and the name of the directory in which its
	// run directories are.
	ID string
	// Name is what successive campaigns share.
	Name string
	// Plan are the arguments that ask for the same again, as a shell would split them.
	Plan string
	Seed uint64 // the first one of each cell
	// Trials are as many as were planned, on all machines; 0 if time alone limits them.
	Trials  int
	Started time.Time
	Spent   time.Duration // with trials, without the time between being killed and going on
	Ended   bool
}

// A Cell is what trials of a campaign have in common that differ by their seeds.
type Cell struct {
	Target   string // with its options, as in "raft:reads=local"
	Workload string
	Nemesis  string
	World    string
	// Flags are the further ones of the command run, as a shell would split them.
	Flags string
}

// A Run is what became of a trial.
type Run struct {
	Campaign string // its ID
	Cell     Cell
	Seed     uint64
	Started  time.Time
	Took     time.Duration // on the machine's clock
	// Verdict is empty if the trial could not be carried out; Why says the reason.
	Verdict   checker.Verdict
	AsClaimed checker.Conformance
	Anomalies []string // each once, the worst first
	// Unexpected and NotTested are those of the checker.Result. Runs in a database of version 1 have neither.
	Unexpected []string
	NotTested  counts.NotTested
	// Promises are those of the checker.Result. Runs that were recorded before version 3 have none.
	Promises checker.Promises
	// First is when the first violation came, on the run's own clock; 0 if there is none, or no
	// moment is known.
	First    time.Duration
	Sentence string // on the worst violation
	Why      string // it is no pass, and has no violation
	Dir      string // the run directory, relative to the Database's; empty if it was not kept
	Smaller  string // the one that it was shrunk to, likewise
	Command  string // repeats the run
}

// NewRun is what a result says of a trial.
func NewRun(result checker.Result, manifest history.Manifest) Run {
	r := Run{Seed: manifest.Seed, Verdict: result.Verdict, AsClaimed: result.AsClaimed, First: result.FirstViolation, Why: result.Why(), Command: manifest.Command}
	r.Unexpected, r.NotTested = result.Unexpected(manifest.Claim), result.NotTested
	r.Promises = result.Promises
	for _, v := range result.Foremost(manifest.Claim) {
		if name := string(v.Anomaly); !slices.Contains(r.Anomalies, name) {
			r.Anomalies = append(r.Anomalies, name)
		}
		r.Sentence = cmp.Or(r.Sentence, v.Sentence)
		if at := v.At(); at > 0 && (r.First == 0 || at < r.First) {
			r.First = at
		}
	}
	return r
}

// IsNoPass reports whether somebody should look at the run: it has a violation, if only one that the
// target admits, or no verdict.
func (r Run) IsNoPass() bool { return r.Verdict != checker.Valid || r.AsClaimed != checker.AsClaimed }
