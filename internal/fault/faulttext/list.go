// Package faulttext parses and prints the syntax of --nemesis, which is a list of words such as
//
//	partition:leader:reset:for=1s,kill:writer@log:"elected",no-clock,overlap
//
// A word is a [Fault], an [Episode], one of the [Limits], the [Timing] of a comparison's cases, or a keyword. The package
// checks only the form of a word. Package nemesis decides whether a family has the shape, and takes the options.
package faulttext

import (
	"regexp"
	"strings"
)

// The keywords.
const (
	// None is the list without faults.
	None = "none"
	// All stands for each family that need not be named.
	All = "all"
	// Default stands for the faults that Rashomon chooses for a trial's world and claim.
	Default = "default"
	// Overlap lets a fault begin before the previous one is healed.
	Overlap = "overlap"
	// Liveness ends the faults with a liveness check.
	Liveness = "liveness"
)

// Keywords are the words that have no parts.
var Keywords = []string{None, Default, All, Overlap, Liveness}

// MaxList is the largest length of a list, in bytes.
const MaxList = 32 << 10

var endsWithNode = regexp.MustCompile(`^[^@]*([:/,]|(?i::to=|:clients-))n[0-9]+$`)

// Split returns the words of a list. A comma in quotes separates none, nor does one between nodes.
func Split(list string) (words []string) {
	var parts []string // of the current word
	var inQuotes, afterNode bool
	for part := range strings.SplitSeq(list, ",") {
		if inQuotes {
			parts, inQuotes = append(parts, part), !endsInQuotes(part)
			continue
		}
		part = strings.TrimLeft(part, " ")
		if inQuotes = endsInQuotes(part); !inQuotes {
			part = strings.TrimSpace(part)
		}
		continues := afterNode && beginsWithNode.MatchString(part)
		if !continues && parts != nil {
			words, parts = append(words, strings.Join(parts, ",")), nil
		}
		parts = append(parts, part)
		if continues {
			part = "," + part
		}
		afterNode = !inQuotes && endsWithNode.MatchString(part)
	}
	return append(words, strings.Join(parts, ","))
}

func endsInQuotes(text string) bool { return strings.Count(text, `"`)%2 == 1 }

// Join returns the list of some words or shorter lists.
func Join(words ...string) string {
	if len(words) == 0 {
		return None
	}
	return strings.Join(words, ",")
}

// A Mention is what the beginning of a word says.
type Mention struct {
	// Name is that of a family if the word is a fault.
	Name string
	// Alone means that the word is nothing but the name.
	Alone       bool
	IfSupported bool
}

var (
	quotedText  = regexp.MustCompile(`"[^"]*"`)
	leadingName = regexp.MustCompile(`^[a-z][a-z0-9-]*`)
)

// Skim reads the name of a nemesis in a stored run. It accepts any text, because the run's custom families are unknown,
// and because a nemesis that is no schedule names itself freely, as in "kill:n1 at 1s, pause:n2 at 2s".
func Skim(name string) (mentions []Mention) {
	for word := range strings.SplitSeq(quotedText.ReplaceAllString(name, ""), ",") {
		leading := leadingName.FindString(strings.TrimSpace(word))
		mentions = append(mentions, Mention{
			Name:        leading,
			Alone:       word == leading,
			IfSupported: strings.Contains(word, ":"+IfSupported),
		})
	}
	return mentions
}
