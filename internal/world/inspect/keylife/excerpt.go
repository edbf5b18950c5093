package keylife

import (
	"bytes"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/rashomon-io/rashomon/internal/base/lazy"
)

const (
	// The characters that an excerpt has before a match, within it and after it.
	shownBefore, shownWithin, shownAfter = 70, 100, 80
	// margin is how many bytes around a match are searched for secrets and for headers to leave out.
	margin = 1024
)

var (
	usualHeaders = lazy.Regexp(`^HTTP/1\.[01] [^\r]*| HTTP/1\.[01]|\r\n(?i:Host|User-Agent|Content-Length|Content-Type|Accept|Accept-Encoding|Date|Connection|Transfer-Encoding|X-Content-Type-Options): [^\r]*`)
	indentation  = lazy.Regexp(`\n(?:  +|\t\t+)`)
	redisLogin   = lazy.Regexp(`(?i)\r\nAUTH2?\r\n(?:\$\d+\r\n[^\r]*(?:\r\n)?){1,2}`)
)

// both returns the span from the key to the value.
func (m *match) both() span {
	if m.key.to == 0 {
		return m.value
	}
	return span{min(m.key.from, m.value.from), max(m.key.to, m.value.to)}
}

// surroundings returns the text of the entry that has the match, which may be nil, as far as its ends can be guessed.
func (m *match) surroundings() string {
	const reach, binaryReach = 64, 8
	if m == nil {
		return ""
	}
	text := m.record.text
	if m.record.medium == inFile && len(m.record.keys) == 1 && len(text) <= 4*reach {
		return string(text)
	}
	before, after := text[max(m.value.from-reach, 0):m.value.from], text[m.value.to:min(m.value.to+reach, len(text))]
	for _, o := range m.record.keys {
		if o.from >= m.value.to && o.span != m.key {
			after = after[:min(len(after), o.from-m.value.to)]
			break
		}
	}
	before = before[skipBack(before, len(before), func(c byte) bool { return !isControl(c) && c != '{' && c != '\n' }):]
	if len(before) == reach { // a flat list or map
		return ""
	}
	end := skip(after, 0, func(c byte) bool { return !isControl(c) && c != '}' && c != '\n' })
	if end < len(after) && isControl(after[end]) {
		end = min(end+binaryReach, len(after))
	}
	return string(before) + string(after[:end])
}

// excerpt returns the bytes around the match, which may be nil, as one line.
func (m *match) excerpt(mask func(string) string) string {
	if m == nil {
		return ""
	}
	at := m.both()
	start := max(at.from-margin, 0)
	text := hideSecrets(m.record.text[start:min(at.to+margin, len(m.record.text))], mask)
	before, within, after := printable(text[:at.from-start]), printable(text[at.from-start:at.to-start]), printable(text[at.to-start:])
	if len(within) > shownWithin {
		within = append(append(within[:shownWithin/2:shownWithin/2], '…'), within[len(within)-shownWithin/2:]...)
	}
	if room := shownBefore + max(shownAfter-len(after), 0); len(before) > room {
		before = append([]rune{'…'}, before[len(before)-room:]...)
	}
	if room := shownAfter + max(shownBefore-len(before), 0); len(after) > room {
		after = append(after[:room], '…')
	}
	return strings.TrimSpace(string(before) + string(within) + string(after))
}

// hideSecrets returns a text of the same length, in which each line has asterisks from its first secret to its last.
func hideSecrets(text []byte, mask func(string) string) []byte {
	stars := func(p []byte) []byte { return bytes.Repeat([]byte("*"), len(p)) }
	text = redisLogin().ReplaceAllFunc(text, stars)
	for line := range bytes.Lines(text) {
		masked := mask(string(line))
		for len(line) > 0 && masked != "" && line[0] == masked[0] {
			line, masked = line[1:], masked[1:]
		}
		for len(line) > 0 && masked != "" && line[len(line)-1] == masked[len(masked)-1] {
			line, masked = line[:len(line)-1], masked[:len(masked)-1]
		}
		copy(line, stars(line))
	}
	return text
}

// printable escapes binary bytes, and leaves out indentation and the headers that every HTTP message has.
func printable(text []byte) []rune {
	const manyZeros = 4
	text = bytes.ReplaceAll(usualHeaders().ReplaceAll(text, nil), []byte("\r\n"), []byte(" "))
	text = indentation().ReplaceAll(text, []byte(" "))
	var b strings.Builder
	for len(text) > 0 {
		r, size := utf8.DecodeRune(text)
		switch zeros := skip(text, 0, func(c byte) bool { return c == 0 }); {
		case zeros >= manyZeros:
			fmt.Fprintf(&b, `\x00{%d}`, zeros)
			size = zeros
		case r == '\n':
			b.WriteString(`\n`)
		case ' ' <= r && r <= '~' || strings.ContainsRune("‹…›", r):
			b.WriteRune(r)
		default:
			fmt.Fprintf(&b, `\x%02x`, text[0])
			size = 1
		}
		text = text[size:]
	}
	return []rune(b.String())
}
