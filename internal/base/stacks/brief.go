package stacks

import (
	"path"
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/lazy"
)

var (
	// goCall matches the two lines of a call in a Go stack trace, of which a quotation may lack the second.
	goCall    = lazy.Regexp(`(?m)^(\S+\.\S+)\(([^()\n]*0x[^()\n]*|\.\.\.|)\)$(?:\n\s*(\S+:\d+)(?: \+0x[0-9a-f]+)?$)?`)
	goHeading = lazy.Regexp(`(?m)^goroutine \d+ \[running\](?: \{.*\})?:\n`)
	// trace matches the start of a Go panic, or an indented line, as the frames of all languages have.
	trace = lazy.Regexp(`(?m)^(panic: |fatal error: |[ \t])`)
)

// HasTrace reports whether lines of a log seem to contain a stack trace.
func HasTrace(lines string) bool { return trace().MatchString(lines) }

// WithoutArguments leaves out the arguments of the calls in a Go stack trace. They are addresses, which differ from run to run.
func WithoutArguments(text string) string {
	return goCall().ReplaceAllStringFunc(text, func(call string) string {
		parts := goCall().FindStringSubmatch(call)
		if parts[2] == "" {
			return call
		}
		return strings.Replace(call, "("+parts[2]+")", "(...)", 1)
	})
}

// Brief gives each call in a Go stack trace one short line, such as "in main.load (wal.go:31)". It keeps all other text.
func Brief(text string) string {
	if !goHeading().MatchString(text) {
		return text
	}
	word := "in "
	return goCall().ReplaceAllStringFunc(goHeading().ReplaceAllString(text, ""), func(call string) string {
		parts := goCall().FindStringSubmatch(call)
		line := word + path.Base(parts[1])
		word = "from "
		if parts[3] != "" {
			line += " (" + path.Base(parts[3]) + ")"
		}
		return line
	})
}
