package scaffold

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/keyword"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A Claim is one of the ready claims. The zero value is that of a consensus system.
type Claim int

type readyClaim struct {
	name       string
	guarantees []string
	available  history.Availability
}

var readyClaims = []readyClaim{
	{"consensus", []string{history.Linearizable, history.UnavailableForAtMost + " 15s"}, history.WithMajority},
	{"asynchronous-primary", []string{history.LinearizableWhenHealthy, history.LosesAtMost + " 5s"}, ""},
	{"last-writer-wins", []string{history.LastWriterWins, history.Converges}, ""},
}

// noClaim selects none of the ready claims.
const noClaim Claim = -1

// ClaimNames returns the names of the ready claims. The first is the default.
func ClaimNames() []string {
	return xslices.Map(readyClaims, func(c readyClaim) string { return c.name })
}

// ParseClaim returns the claim with a name, in which spaces may replace the hyphens.
func ParseClaim(name string) (Claim, bool) {
	i := slices.Index(ClaimNames(), keyword.Usual(name, ClaimNames()...))
	return Claim(i), i >= 0
}

// NeedsFailover reports whether only a system that replaces its leader can keep the claim.
func (c Claim) NeedsFailover() bool { return c != noClaim && readyClaims[c].available != "" }

// PlaceholderClaim returns the claim for the store that a scaffold tests until the user replaces it. That has a fixed primary.
func (o Options) PlaceholderClaim() Claim { return o.claimFor(false) }

// claimFor gives a system that elects no leader a claim that needs one only if the user has asked for it.
func (o Options) claimFor(mayElect bool) Claim {
	if o.Claim.NeedsFailover() && !mayElect && !o.ClaimChosen {
		return noClaim
	}
	return o.Claim
}

// YAML returns the lines of a target file that make this claim and offer the others.
func (c Claim) YAML() string {
	return c.lines("", "#", func(ready readyClaim) string {
		fields := "guarantees: [" + strings.Join(ready.guarantees, ", ") + "]"
		if ready.available != "" {
			fields += ", available: " + string(ready.available)
		}
		return "claims: {" + fields + "}"
	})
}

// Go is like YAML, for the fields of a rashomontest.System.
func (c Claim) Go() string {
	return c.lines("\t\t", "//", func(ready readyClaim) string {
		fields := fmt.Sprintf("Guarantees: %#v,", ready.guarantees)
		if ready.available != "" {
			fields += fmt.Sprintf(" Available: %q,", ready.available)
		}
		return fields
	})
}

func (c Claim) lines(indent, comment string, setting func(readyClaim) string) string {
	lines := []string{comment + " What the system promises. Without one of these lines, that is linearizability alone."}
	for i, ready := range readyClaims {
		line := fmt.Sprintf("%s %s %s", setting(ready), comment, strings.ReplaceAll(ready.name, "-", " "))
		if Claim(i) != c {
			line = comment + " " + line
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n"+indent)
}
