// Package mutant describes bugs as small edits to a library, and applies them to a copy of it.
//
// All edits of a library are compiled together. Each is guarded by a switch, so that one build
// serves every mutant and the unmutated library.
package mutant

import "os"

// Variable is the environment variable that names the active mutant. If it is empty, an edited
// library behaves like the original.
const Variable = "RASHOMON_MUTANT"

// Baseline is the value of Variable that selects a library's fixes but no mutant.
const Baseline = "baseline"

// A Library is a Go module with its mutants.
type Library struct {
	Name    string // short name, which is also the prefix of its mutants' names
	Module  string // module path
	Version string // empty if the benchmark's go.mod selects it
	Mutants []Mutant
	// Fixes correct known bugs of the library, which would otherwise be credited to its mutants.
	// In them, $mutant is true for every mutant and for Baseline.
	Fixes []Edit
}

// A Mutant is a library with one bug.
type Mutant struct {
	Name  string
	Bug   string // one sentence that describes the bug
	Edits []Edit // empty if the bug is in the target, which then calls Active
	// Source is the address of the published bug that the mutant is modelled on, if there is one.
	Source string
	// Trial exposes a mutant of a server. The mutants of a library have a Script instead.
	Trial Trial
}

// A Trial is a scripted run that fails with its mutant and passes without it.
type Trial struct {
	Nemesis string // the value of --nemesis, which may contain spaces
	Flags   string // the other flags of "rashomon run", except the seed
	Symptom string // a regular expression that matches "ANOMALY: SENTENCE" of a violation
}

// An Edit replaces text in one source file.
type Edit struct {
	File   string // slash-separated, relative to the module root
	Anchor string // must occur exactly once, after all earlier edits of the library
	// Replacement takes the place of Anchor. In it, $0 stands for Anchor, and $mutant for a
	// boolean expression that is true when this mutant is active. When that is false, the
	// replacement must behave like Anchor.
	Replacement string
}

var active = os.Getenv(Variable)

// Active reports whether this process runs the named mutant.
func Active(name string) bool { return name == active }
