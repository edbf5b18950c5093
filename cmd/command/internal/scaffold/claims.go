package scaffold

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A Claim is one of the ready claims. The zero value is that of a consensus system.
type Claim int

type readyClaim struct {
	name       string
	guarantees []string
}

var readyClaims = []readyClaim{
	{"consensus", []string{history.Linearizable}},
	{"asynchronous-primary", []string{history.LinearizableWhenHealthy, history.LosesAtMost + " 5s"}},
	{"last-writer-wins", []string{history.LastWriterWins, history.Converges}},
}

// ClaimNames returns the names of the ready claims. The first is the default.
func ClaimNames() []string {
	return xslices.Map(readyClaims, func(c readyClaim) string { return c.name })
}

// ParseClaim returns the claim with a name, in which spaces may replace the hyphens.
func ParseClaim(name string) (Claim, bool) {
	i := slices.Index(ClaimNames(), strings.ReplaceAll(name, " ", "-"))
	return Claim(i), i >= 0
}

// YAML returns the lines of a target file that make this claim and offer the others.
func (c Claim) YAML() string {
	return c.lines("", "#", func(guarantees []string) string {
		return "claims: {guarantees: [" + strings.Join(guarantees, ", ") + "]}"
	})
}

// Go is like YAML, for the fields of a rashomontest.System.
func (c Claim) Go() string {
	return c.lines("\t\t", "//", func(guarantees []string) string { return fmt.Sprintf("Guarantees: %#v,", guarantees) })
}

func (c Claim) lines(indent, comment string, setting func(guarantees []string) string) string {
	lines := []string{comment + " What the system promises. The default is linearizability, as with consensus."}
	for i, ready := range readyClaims[1:] {
		line := fmt.Sprintf("%s %s %s", setting(ready.guarantees), comment, strings.ReplaceAll(ready.name, "-", " "))
		if Claim(i+1) != c {
			line = comment + " " + line
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n"+indent)
}
