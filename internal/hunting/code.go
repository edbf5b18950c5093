package hunting

import (
	"path/filepath"

	"github.com/rashomon-io/rashomon/internal/node/codecoverage"
)

// profileFile is the coverage profile of the last hunt, beside its run directories.
const profileFile = "coverage.out"

// CodeCoverage says how much of the nodes' code ran in any trial of a hunt. Generated files do not count.
type CodeCoverage struct {
	Statements int `json:"statements"`
	Reached    int `json:"reached"`
	// Functions describes 20 that never ran: first those that code which ran can call, and then the largest.
	// ErrorPaths describes the largest bodies of "if err != nil" that never ran in the other functions.
	Functions  []string `json:"unreached_functions,omitempty"`
	ErrorPaths []string `json:"unreached_error_paths,omitempty"`
	// Rare describes the 20 largest functions that only one or two of many seeds reached.
	Rare []string `json:"rare_functions,omitempty"`
	// Profile is the path of a file for go tool cover, if one was written.
	Profile string `json:"profile,omitempty"`

	headline     string
	dependencies []string
	rareNames    []string
	problem      error // why the figures or the profile may be incomplete
}

// codeCoverage returns nil if nothing was measured. It writes the profile unless dir is empty.
func codeCoverage(tally *codecoverage.Tally, dir string) *CodeCoverage {
	if !tally.Measured() {
		return nil
	}
	if dir != "" {
		dir = filepath.Join(dir, profileFile)
	}
	r := tally.Report(dir)
	return &CodeCoverage{
		Statements: r.Statements, Reached: r.Reached, Functions: r.Functions, ErrorPaths: r.ErrorPaths, Profile: r.Profile,
		Rare: r.Rare, rareNames: r.RareNames, dependencies: r.Dependencies, headline: r.Headline, problem: r.Problem,
	}
}
