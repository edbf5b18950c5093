package oneline

import (
	"strings"
	"unicode/utf8"
)

// QuoteBytes bounds an error, or a reason, that is quoted.
const QuoteBytes = 300

// Clip is the text's first bytes, as valid UTF-8.
func Clip(text string, limit int) string {
	if len(text) > limit {
		for limit > 0 && !utf8.RuneStart(text[limit]) {
			limit--
		}
		text = text[:limit]
	}
	return strings.ToValidUTF8(text, "?")
}
