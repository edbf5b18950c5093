// Package keyword matches the keywords that users write in files and flags. Names and patterns are not keywords.
package keyword

import (
	"slices"
	"strings"
)

var separators = strings.NewReplacer("-", " ", "_", " ")

// Plain returns a text in lower case, with one space in place of each run of spaces, hyphens and underscores.
func Plain(text string) string {
	return strings.Join(strings.Fields(separators.Replace(strings.ToLower(text))), " ")
}

// Usual returns the keyword that a text spells, as "on-failure" for "On Failure", or else the text.
func Usual[T ~string](text T, keywords ...T) T {
	if slices.Contains(keywords, text) {
		return text
	}
	plain := Plain(string(text))
	for _, keyword := range keywords {
		if plain != "" && Plain(string(keyword)) == plain {
			return keyword
		}
	}
	return text
}
