package codecoverage

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A Tally merges the coverage of trials. The zero value has none.
type Tally struct {
	Profile
	Target string `json:"target,omitempty"`
	Trials uint32 `json:"trials"`

	problem error // the first profile that could not be read
}

// AddTrial adds the profile in a trial's directory of logs, if there is one.
func (t *Tally) AddTrial(logs string) {
	switch profile, err := Read(logs); {
	case err == nil:
		t.Trials++
		profile.assumeTrials(1)
		t.Add(profile, t.Trials)
	case !errors.Is(err, fs.ErrNotExist):
		t.problem = cmp.Or(t.problem, err)
	}
}

// Measured reports whether any trial had a profile.
func (t *Tally) Measured() bool { return t.Trials > 0 || t.problem != nil }

// listed is the number of functions, and of error paths, in a Report.
const listed = 20

// A Report describes a Tally for people.
type Report struct {
	Target              string
	Headline            string
	Statements, Reached int
	// These describe the first entries of the lists in a [Summary].
	Functions, ErrorPaths, Rare, Dependencies []string
	// RareNames has the names of all rare functions.
	RareNames []string
	// Profile is the path of the file for go tool cover, if one was written.
	Profile string
	// Problem is why the figures or the file may be incomplete.
	Problem error
}

// Report summarizes the tally. Unless path is empty, it also writes a file for go tool cover there.
func (t *Tally) Report(path string) Report {
	s := t.Summarize(t.Trials)
	describe := func(all []Unreached) []string { return xslices.Map(all[:min(len(all), listed)], Unreached.String) }
	r := Report{
		Target: t.Target, Headline: s.String(), Statements: s.Statements, Reached: s.Reached,
		Functions: describe(s.Functions), ErrorPaths: describe(s.Paths), Problem: t.problem,
		Rare: describe(s.Rare), RareNames: xslices.Map(s.Rare, func(u Unreached) string { return u.Function }), Dependencies: s.Dependencies,
	}
	if path == "" {
		return r
	}
	if err := t.writeTextFile(path); err != nil {
		r.Problem = err
	} else {
		r.Profile = path
	}
	return r
}

func (t *Tally) writeTextFile(path string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		return err
	}
	file, err := os.Create(path)
	if err != nil {
		return err
	}
	return errors.Join(t.WriteText(file), file.Close())
}
