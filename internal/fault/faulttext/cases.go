package faulttext

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/timespan"
)

// CasesWord begins the word that has the timing of a comparison's cases.
const CasesWord = "cases"

// MaxCases is the largest Count of a [Timing].
const MaxCases = 10_000

// A Timing says how a schedule plays its cases. The zero value means that it has none.
type Timing struct {
	// Hold is the length of a case's fault, and Rest the time without faults after it.
	Hold, Rest time.Duration
	// Search is the time before each case in which nodes may be isolated to find an unnamed leader.
	Search time.Duration
	// Count is the number of cases, which repeat if necessary. Zero means each case once.
	Count int
	// Turns adds cases until every node has been hit, for a system whose leader cannot be found.
	Turns bool
	// Unaimed keeps the ordinary faults from aiming at the leader, because another system's leader is unknown.
	Unaimed bool
	// Measure makes Hold and Rest limits: a fault ends at the failover, and a rest when the system has recovered.
	// Events of the type history.Waited record both times. No ordinary faults follow.
	Measure bool
	// Clock is the length of a wrong clock after the measuring faults. The schedule's last clock fault is used for it.
	Clock time.Duration
}

// String returns the word that [ParseCases] reads, such as "cases:for=4s:rest=2s".
func (t Timing) String() string {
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
	if t.Clock > 0 {
		text += fmt.Sprintf(":clock=%v", t.Clock)
	}
	return text
}

// IsCases reports whether a word is meant as the timing of cases.
func IsCases(word string) bool { return word == CasesWord || strings.HasPrefix(word, CasesWord+":") }

// ParseCases reads the timing of cases.
func ParseCases(word string) (Timing, error) {
	var t Timing
	lengths := map[string]*time.Duration{"for": &t.Hold, "rest": &t.Rest, "search": &t.Search, "clock": &t.Clock}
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
			if err != nil || count < 1 || count > MaxCases {
				return t, fmt.Errorf("%q: count= needs a number from 1 to %d", word, MaxCases)
			}
			t.Count = count
		case lengths[key] != nil:
			length, err := timespan.Parse(value)
			if err != nil || length <= 0 || length > MaxDuration {
				return t, fmt.Errorf("%q: %s= needs a positive duration of at most %v", word, key, MaxDuration)
			}
			*lengths[key] = length
		default:
			const options = "for=, rest=, search=, count=, turns, unaimed, measure and clock="
			return t, fmt.Errorf("%q: unknown option %q; choose from %s", word, option, options)
		}
		seen[key] = true
	}
	if t.Hold == 0 || t.Rest == 0 {
		return t, fmt.Errorf("%q needs the length of a fault and of the rest after it, as in %s:for=4s:rest=2s", word, CasesWord)
	}
	if t.Clock > 0 && !t.Measure {
		return t, fmt.Errorf("%q: clock= needs the option measure", word)
	}
	return t, nil
}
