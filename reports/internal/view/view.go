// Package view turns a run and its result into the figures and sentences that reports
// show, and writes them as a self-contained HTML page. It imports no third-party module,
// so that writing a run's report adds no requirement to a user's go.mod.
//
// # Design
//
// Reports are pure functions of a history.Run and its checker.Result, and
// decide nothing: what they show was counted by the checker. One list of
// figures (figures.go) feeds the text table and the HTML table, and one file
// (format.go) turns numbers into words, so that both faces always agree.
//
// A run may come from anywhere, so every text in it is hostile until shown
// otherwise. A run and its result come in by one door (clean.go), where every text
// passes through Clean, which leaves no control character for a terminal, no direction
// override for a reader, and no more than fits; HTML passes through html/template on
// top of that. The only template.HTML in the package is the charts' SVG, whose words
// are ours, names of systems and of families, escaped. The page runs two scripts, one for the
// timeline and one for the navigation bar. Both write text only, and the Content-Security-Policy
// forbids other scripts and all requests.
//
// Every list on a page is bounded by a constant below, and says how many it
// leaves out, so that a run of a million operations is a page of less than
// 20 MB, nearly all of it operations. The figures themselves always count everything.
package view

import (
	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
)

// An Entry is a run and its result.
type Entry struct {
	Run    *history.Run
	Result checker.Result
}

// The bounds of a report.
const (
	maxWitness    = 8   // operations of a witness; the checker makes two to four
	maxNeighbours = 60  // operations around a violation, on its page
	maxFaults     = 400 // faults drawn
	MaxEvents     = 400 // events listed
	maxServices   = 64  // rows of a table by kind or node
	maxNotes      = 5   // of each sort, on a run
	maxReasons    = 8   // to skip faults
	MaxParts      = 20  // named verdicts of a run
	MaxLinks      = 100 // to the reports of a system's runs

	// maxListed bounds the violations on a run's page: the result's, and one per broken guarantee.
	maxListed = checker.MaxViolations + MaxParts

	maxDrawn       = 1_000_000 // operations of the whole run
	maxDrawnErrors = 1000      // of their errors
)

// Name is the system's.
func (e Cleaned) Name() string { return e.Run.Manifest.System() }
