package oneline

import "strings"

// bracketed has the forms of a command that CI runners obey anywhere in a line, and their escapes.
var bracketed = strings.NewReplacer("##[", `##\x5b`, "##vso[", `##vso\x5b`)

// WithoutCommands escapes what a CI runner would take for a command in some lines of output. GitHub's runners obey a
// line that begins with "::" after any indentation, so call it after breaking a text into lines.
func WithoutCommands(text string) string {
	if !strings.Contains(text, "::") && !strings.Contains(text, "##") {
		return text
	}
	var b strings.Builder
	for line := range strings.Lines(bracketed.Replace(text)) {
		if strings.HasPrefix(strings.TrimSpace(line), "::") && strings.Count(line, "::") > 1 {
			line = strings.Replace(line, ":", `\x3a`, 1)
		}
		b.WriteString(line)
	}
	return b.String()
}
