package faulttext

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/timespan"
)

const (
	withoutPrefix = "no-"
	maxSkewPrefix = "max-skew="
)

// Limits are what the user has ruled out.
type Limits struct {
	Without []string      // families
	MaxSkew time.Duration // of each clock; 0 means no limit
}

// Without returns the word that leaves out a family.
func Without(family string) string { return withoutPrefix + family }

// MaxSkew returns the word that limits clock errors.
func MaxSkew(limit time.Duration) string { return maxSkewPrefix + limit.String() }

// Words returns the words that [Limits.Add] reads.
func (l Limits) Words() (words []string) {
	for _, family := range l.Without {
		words = append(words, Without(family))
	}
	if l.MaxSkew > 0 {
		words = append(words, MaxSkew(l.MaxSkew))
	}
	return words
}

// Add reads a word, and reports whether it is a limit. It is none if a custom family has that name.
func (l *Limits) Add(word string, known []Family) (isLimit bool, err error) {
	if text, found := strings.CutPrefix(word, maxSkewPrefix); found {
		skew, err := timespan.Parse(text)
		if err != nil || skew <= 0 || l.MaxSkew != 0 {
			return true, fmt.Errorf("%q: give max-skew once, with a positive duration, as in max-skew=2s", word)
		}
		l.MaxSkew = skew
		return true, nil
	}
	isFamily := func(name string) bool {
		return slices.ContainsFunc(known, func(f Family) bool { return f.Name == name })
	}
	family, found := strings.CutPrefix(word, withoutPrefix)
	if !found || !isFamily(family) || isFamily(word) {
		return false, nil
	}
	l.Without = append(l.Without, family)
	return true, nil
}
