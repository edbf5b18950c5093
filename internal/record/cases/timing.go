package cases

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"
)

// Word begins the text of a [Timing] in a list of faults.
const Word = "cases"

// The limits of a Timing.
const (
	MaxCount  = 10_000
	maxLength = 24 * time.Hour
)

// ErrMeasured is returned by a nemesis that has finished measuring. The harness then ends the faults phase.
var ErrMeasured = errors.New("the measurement is complete")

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
}

// String returns the form that [Parse] reads, such as "cases:for=4s:rest=2s".
func (t Timing) String() string {
	text := fmt.Sprintf("%s:for=%v:rest=%v", Word, t.Hold, t.Rest)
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

// Is reports whether a word in a list of faults is meant as a Timing.
func Is(word string) bool { return word == Word || strings.HasPrefix(word, Word+":") }

// Parse reads the text of a Timing.
func Parse(word string) (Timing, error) {
	var t Timing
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
			if err != nil || count < 1 || count > MaxCount {
				return t, fmt.Errorf("%q: count= needs a number from 1 to %d", word, MaxCount)
			}
			t.Count = count
		case lengths[key] != nil:
			length, err := time.ParseDuration(value)
			if err != nil || length <= 0 || length > maxLength {
				return t, fmt.Errorf("%q: %s= needs a positive duration of at most %v", word, key, maxLength)
			}
			*lengths[key] = length
		default:
			return t, fmt.Errorf("%q: unknown option %q; choose from for=, rest=, search=, count=, turns, unaimed and measure", word, option)
		}
		seen[key] = true
	}
	if t.Hold == 0 || t.Rest == 0 {
		return t, fmt.Errorf("%q needs the length of a fault and of the rest after it, as in %s:for=4s:rest=2s", word, Word)
	}
	return t, nil
}
