// Package shellwords writes and reads command lines for a POSIX shell.
package shellwords

import "strings"

const unquoted = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-+=:,./@%"

// Join returns a command line that a POSIX shell splits into the given words.
func Join(words []string) string {
	quoted := make([]string, len(words))
	for i, word := range words {
		if word == "" || strings.Trim(word, unquoted) != "" {
			word = "'" + strings.ReplaceAll(word, "'", `'\''`) + "'"
		}
		quoted[i] = word
	}
	return strings.Join(quoted, " ")
}

// Split returns the words of a command line that Join has written.
func Split(line string) (words []string) {
	var word strings.Builder
	quoted, escaped := false, false
	for _, b := range []byte(line) {
		switch {
		case escaped || quoted && b != '\'':
			word.WriteByte(b)
			escaped = false
		case b == '\'':
			quoted = !quoted
		case b == '\\':
			escaped = true
		case b == ' ':
			words = append(words, word.String())
			word.Reset()
		default:
			word.WriteByte(b)
		}
	}
	return append(words, word.String())
}
