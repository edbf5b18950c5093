package yamlfile

import (
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/goccy/go-yaml/token"
)

// noBreakSpace often comes with text that is copied from a web page. YAML treats it as a letter.
const noBreakSpace = "\u00a0"

// mistakenEntry matches an unquoted string that was meant as a list entry or as a key.
var mistakenEntry = regexp.MustCompile(`^(-|[\w.-]+:)\x{a0}`)

// checkSpaces returns an error that starts with a line and column if a non-breaking space stands where YAML needs an
// ordinary one. In a file that does not parse, it suspects any that is not in quotes, a block of text or a comment.
func checkSpaces(content []byte, tokens token.Tokens, parses bool) error {
	for _, t := range tokens {
		if t.Type != token.StringType || !strings.Contains(t.Value, noBreakSpace) || follows(t, token.LiteralType) || follows(t, token.FoldedType) {
			continue
		}
		isValue := follows(t, token.MappingValueType) && t.Prev.Position.Line == t.Position.Line
		isMisplaced := strings.HasPrefix(t.Value, noBreakSpace) || mistakenEntry.MatchString(t.Value)
		replacesSpace := strings.HasPrefix(t.Origin, noBreakSpace) // as in {key:value}, where none is needed
		if !parses || replacesSpace || isMisplaced && !isValue {
			line, column := findSpace(content, t.Position.Line)
			return fmt.Errorf("%d:%d: replace the non-breaking space (U+00A0) with an ordinary space", line, column)
		}
	}
	return nil
}

// follows reports whether the token before t has a type. It skips comments.
func follows(t *token.Token, before token.Type) bool {
	previous := t.Prev
	for previous != nil && previous.Type == token.CommentType {
		previous = previous.Prev
	}
	return previous != nil && previous.Type == before
}

// findSpace returns the position of the first non-breaking space in or after a line.
func findSpace(content []byte, from int) (line, column int) {
	for text := range strings.Lines(string(content)) {
		line++
		if before, _, found := strings.Cut(text, noBreakSpace); found && line >= from {
			return line, utf8.RuneCountInString(before) + 1
		}
	}
	return from, 1
}
