package faulttext

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/internal/record/cases"
)

// CasesWord begins the word that has the timing of a comparison's cases.
const CasesWord = "cases"

// Cases returns the word that [ParseCases] reads, such as "cases:for=4s:rest=2s".
func Cases(t cases.Timing) string {
	text := fmt.Sprintf("%s:for=%v:rest=%v", CasesWord, t.Hold, t.Rest)
	if t.Search > 0 {
		text += fmt.Sprintf(":search=%v", t.Search)
	}
	if t.Count > 0 {
		text += fmt.Sprintf(":count=%d", t.Count)
	}
	if t.Turns {
		text += ":turns"
	}
	if t.Unaimed {
		text += ":unaimed"
	}
	if t.Measure {
		text += ":measure"
	}
	return text
}

// IsCases reports whether a word is meant as the timing of cases.
func IsCases(word string) bool { return word == CasesWord || strings.HasPrefix(word, CasesWord+":") }

// ParseCases reads the timing of cases.
func ParseCases(word string) (cases.Timing, error) {
	var t cases.Timing
	lengths := map[string]*time.Duration{"for": &t.Hold, "rest": &t.Rest, "search": &t.Search}
	seen := map[string]bool{}
	for _, option := range strings.Split(word, ":")[1:] {
		key, value, _ := strings.Cut(option, "=")
		switch {
		case seen[key]:
			return t, fmt.Errorf("%q: %s is given twice", word, key)
		case option == "turns":
			t.Turns = true
		case option == "unaimed":
			t.Unaimed = true
		case option == "measure":
			t.Measure = true
		case key == "count":
			count, err := strconv.Atoi(value)
			if err != nil || count < 1 || count > cases.MaxCount {
				return t, fmt.Errorf("%q: count= needs a number from 1 to %d", word, cases.MaxCount)
			}
			t.Count = count
		case lengths[key] != nil:
			length, err := time.ParseDuration(value)
			if err != nil || length <= 0 || length > MaxDuration {
				return t, fmt.Errorf("%q: %s= needs a positive duration of at most %v", word, key, MaxDuration)
			}
			*lengths[key] = length
		default:
			const options = "for=, rest=, search=, count=, turns, unaimed and measure"
			return t, fmt.Errorf("%q: unknown option %q; choose from %s", word, option, options)
		}
		seen[key] = true
	}
	if t.Hold == 0 || t.Rest == 0 {
		return t, fmt.Errorf("%q needs the length of a fault and of the rest after it, as in %s:for=4s:rest=2s", word, CasesWord)
	}
	return t, nil
}
