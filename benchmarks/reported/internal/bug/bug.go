// Package bug selects the one mistake that a server makes, if any.
package bug

import (
	"flag"
	"fmt"
	"slices"
)

// A Name identifies a row of bugs.tsv.
type Name string

const none Name = "none"

var selected = none

// On reports whether the server was started with this bug.
func (n Name) On() bool { return n == selected }

// Flag defines the flag --bug, which accepts "none" or one of the names.
func Flag(names ...Name) {
	flag.Func("bug", "the mistake to make (default none)", func(value string) error {
		selected = Name(value)
		if selected != none && !slices.Contains(names, selected) {
			return fmt.Errorf("unknown bug; choose none or one of %v", names)
		}
		return nil
	})
}
