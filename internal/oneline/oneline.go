// Package oneline formats untrusted text for logs and tables. It has no dependencies, because
// tests that call hunt.Check import it.
package oneline

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Error returns the error's message as [Text] does.
func Error(err error) string { return Text(err.Error()) }

// Text returns the text as one line of at most 2,000 printable characters.
func Text(text string) string { return Escape(strings.Join(strings.Fields(text), " "), 2000) }

// Escape cuts the text after limit runes, and escapes what cannot be printed as Go would.
func Escape(text string, limit int) string {
	var b strings.Builder
	for n := 0; text != ""; n++ {
		if n == limit {
			b.WriteString("…")
			break
		}
		r, size := utf8.DecodeRuneInString(text)
		switch {
		case r == utf8.RuneError && size == 1:
			fmt.Fprintf(&b, `\x%02x`, text[0])
		case unicode.IsPrint(r):
			b.WriteRune(r)
		default:
			b.WriteString(strings.Trim(strconv.QuoteRuneToASCII(r), "'"))
		}
		text = text[size:]
	}
	return b.String()
}
