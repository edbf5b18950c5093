// Package typo recognizes mistyped words.
package typo

import (
	"slices"
	"strings"
	"unicode"
)

// OneApart reports whether two words differ by one added, missing or replaced byte, or by two swapped ones.
func OneApart(a, b string) bool {
	for a != "" && b != "" && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	for a != "" && b != "" && a[len(a)-1] == b[len(b)-1] {
		a, b = a[:len(a)-1], b[:len(b)-1]
	}
	swapped := len(a) == 2 && b == a[1:]+a[:1]
	return swapped || max(len(a), len(b)) == 1
}

// InText returns the first words of a text for which the phrase may be a typo, or "".
func InText(phrase, text string) string {
	typed, words := wordsOf(phrase), wordsOf(text)
	for i := 0; i+len(typed) <= len(words); i++ {
		candidate := words[i : i+len(typed)]
		if slices.EqualFunc(typed, candidate, mayMean) && !slices.Equal(typed, candidate) {
			return strings.Join(candidate, " ")
		}
	}
	return ""
}

func wordsOf(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
}

func mayMean(typed, word string) bool {
	const shortest = 4 // Shorter words resemble too many others.
	return strings.EqualFold(typed, word) || len(word) >= shortest && OneApart(typed, word)
}
