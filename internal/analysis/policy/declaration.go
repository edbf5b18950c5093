package policy

import (
	"fmt"
	"path/filepath"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
)

// A Declaration is the line by which users say that their system lacks a default promise, in each syntax.
type Declaration struct {
	File   string // in a target file
	System string // in a rashomontest.System
	Target string // in a harness.Target
	Flag   string // on the command line; empty if there is none
}

// NoFailover declares that no node takes over from another.
var NoFailover = Declaration{File: "failover: false", System: "NoFailover: true", Target: "NoFailover: true"}

// LeaderOnly declares that only the leader serves.
var LeaderOnly = Declaration{File: "leader-only: true", System: "LeaderOnly: true", Target: "LeaderOnly: true"}

// VolatileTerm declares that a restart may make a node forget its term.
var VolatileTerm = Declaration{File: "durable_term: false", System: "VolatileTerm: true", Target: "VolatileTerm: true"}

// Allow returns the declaration that accepts an anomaly.
func Allow(name anomaly.Name) Declaration {
	field := fmt.Sprintf("Allow: []string{%q}", name)
	return Declaration{
		File:   fmt.Sprintf("claims: {allow: [%s]}", name),
		System: field,
		Target: "Claim: history.Claim{" + field + "}",
		Flag:   fmt.Sprintf("--allow %q", name),
	}
}

// Step returns a clause such as "add failover: false to store.yaml", in the syntax in which the run's system was described.
func (d Declaration) Step(m history.Manifest) string {
	imported := m.Version == 0
	builtIn := m.Test == "" && m.Command != ""
	switch {
	case m.OfSystem:
		return "add " + d.System + " to the System"
	case m.File != "":
		return "add " + d.File + " to " + filepath.Base(m.File)
	case d.Flag != "" && (imported || builtIn):
		return "add " + d.Flag
	}
	return "add " + d.Target + " to the Target"
}

// Advice returns the sentence that ends the failure of a default promise.
func (d Declaration) Advice(m history.Manifest) string {
	return "If that is intended, " + d.Step(m) + "."
}
