// Package oneline formats untrusted text for logs and tables. It has no dependencies, because
// tests that use rashomontest import it.
package oneline

import (
	"fmt"
	"io"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"
)

// Error returns the error's message as [Text] does.
func Error(err error) string { return Text(err.Error()) }

// Text returns the text as one line of at most 2,000 printable characters.
func Text(text string) string { return Escape(strings.Join(strings.Fields(text), " "), 2000) }

// [Line] keeps a text of up to maxLine runes whole. A longer one cannot be pasted anyway, so it keeps
// only lineHead runes from its start and lineTail from its end.
const (
	maxLine  = 32 << 10
	lineHead = 800
	lineTail = 200
)

// Line returns the text with what cannot be printed escaped, including line breaks. Of an extremely
// long text it leaves out the middle, because a reproduce command ends with its seed.
func Line(text string) string {
	if utf8.RuneCountInString(text) <= maxLine {
		return Escape(text, len(text))
	}
	tail := len(text)
	for range lineTail {
		_, size := utf8.DecodeLastRuneInString(text[:tail])
		tail -= size
	}
	return Escape(text, lineHead) + Escape(text[tail:], lineTail)
}

// Lines is like [Line], but keeps line breaks and tabs. It also applies [WithoutCommands].
func Lines(text string) string {
	var b strings.Builder
	for text != "" {
		end := strings.IndexAny(text, "\n\t")
		if end < 0 {
			b.WriteString(Line(text))
			break
		}
		b.WriteString(Line(text[:end]) + text[end:end+1])
		text = text[end+1:]
	}
	return WithoutCommands(b.String())
}

// Fprintf is like [fmt.Fprintf], but passes each string, error and [fmt.Stringer] among the arguments
// through [Line]. Only the format can then start a line or control the terminal. Write errors are ignored.
func Fprintf(w io.Writer, format string, arguments ...any) {
	escaped := make([]any, len(arguments))
	for i, argument := range arguments {
		switch argument.(type) {
		case string, error, fmt.Stringer:
			argument = Line(fmt.Sprint(argument))
		}
		escaped[i] = argument
	}
	fmt.Fprint(w, WithoutCommands(fmt.Sprintf(format, escaped...)))
}

// Escape cuts the text after limit runes, and escapes what cannot be printed as Go would.
func Escape(text string, limit int) string {
	if len(text) <= limit && !strings.ContainsFunc(text, func(r rune) bool { return r < ' ' || r > '~' }) {
		return text
	}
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

// WithoutColors removes the escape sequences with which a program colors its output.
func WithoutColors(text string) string {
	if !strings.Contains(text, "\x1b[") {
		return text
	}
	return colors().ReplaceAllString(text, "")
}

var colors = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\x1b\[[\d;:]*[mK]`) })

// A Func is a writer to which each line is written whole. It gets the line without its end.
type Func func(line string)

func (f Func) Write(line []byte) (int, error) {
	f(strings.TrimSuffix(string(line), "\n"))
	return len(line), nil
}
