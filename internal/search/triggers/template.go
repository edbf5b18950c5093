package triggers

import (
	"regexp"
	"strings"
	"unicode"
)

const (
	maxWords     = 7  // in a template
	maxWordBytes = 40 // a longer word is taken for an identifier
	maxSeparator = 3  // bytes between two words that a template keeps literally
)

// messageKey starts the message in a structured log line.
var messageKey = regexp.MustCompile(`(?:^|[ {,])"?(?:msg|message)(?:":|=)`)

// dateWords appear in timestamps.
var dateWords = func() map[string]bool {
	words := map[string]bool{}
	for word := range strings.FieldsSeq("Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec Mon Tue Wed Thu Fri Sat Sun AM PM") {
		words[word] = true
	}
	return words
}()

// Template returns a regular expression that matches the line, and other lines that differ from it
// only in numbers, identifiers and their ends. It consists of the first words of the message that
// contain no digit, and is empty if there are none. It contains no double quote or control character.
func Template(line string) string {
	if strings.Contains(line, "msg") || strings.Contains(line, "message") {
		if key := messageKey.FindStringIndex(line); key != nil {
			line = line[key[1]:]
		}
	}
	var template strings.Builder
	words, kept := 0, 0 // kept is the end of the last word in the template
	for end := 0; words < maxWords; {
		start := strings.IndexFunc(line[end:], inWord)
		if start < 0 {
			break
		}
		start += end
		length := strings.IndexFunc(line[start:], func(r rune) bool { return !inWord(r) })
		if length < 0 {
			length = len(line) - start
		}
		end = start + length
		word := line[start:end]
		if length > maxWordBytes || dateWords[word] || strings.ContainsFunc(word, unicode.IsNumber) {
			continue
		}
		if words > 0 {
			template.WriteString(separatorPattern(line[kept:start]))
		}
		template.WriteString(word)
		words, kept = words+1, end
	}
	return template.String()
}

func inWord(r rune) bool { return r == '_' || unicode.IsLetter(r) || unicode.IsNumber(r) }

// separatorPattern returns the pattern for the text between two words of a template. Punctuation
// that a regular expression or a shell would interpret becomes a wildcard.
func separatorPattern(text string) string {
	if len(text) <= maxSeparator && strings.Trim(text, " :=-/,") == "" {
		return text
	}
	return ".*"
}
