package oneline

import (
	"fmt"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// AppendJSON appends a text as a JSON string.
func AppendJSON(to []byte, text string) []byte {
	to = append(to, '"')
	for i := range len(text) {
		if c := text[i]; c < ' ' || c > '~' || c == '"' || c == '\\' {
			to = append(to, text[:i]...)
			return append(appendEscaped(to, text[i:]), '"')
		}
	}
	to = append(to, text...)
	return append(to, '"')
}

// appendEscaped escapes whatever does not print, so that hostile text cannot
// disturb a terminal either. Bytes that are not UTF-8 become U+FFFD.
func appendEscaped(to []byte, text string) []byte {
	for _, r := range text {
		switch {
		case r == '"' || r == '\\':
			to = append(to, '\\', byte(r))
		case r == '\n':
			to = append(to, `\n`...)
		case unicode.IsPrint(r):
			to = utf8.AppendRune(to, r)
		case r > 0xFFFF:
			high, low := utf16.EncodeRune(r)
			to = fmt.Appendf(to, `\u%04x\u%04x`, high, low)
		default:
			to = fmt.Appendf(to, `\u%04x`, r)
		}
	}
	return to
}
