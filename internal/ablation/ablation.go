// Package ablation turns off single mechanisms of the search, so that benchmarks can measure what each contributes.
package ablation

import (
	"os"
	"slices"
	"strings"
)

// Variable is the environment variable that lists the mechanisms to turn off, separated by commas.
const Variable = "RASHOMON_WITHOUT"

// A Mechanism is a part of the search.
type Mechanism string

// The mechanisms that can be turned off.
const (
	Sites     Mechanism = "sites"
	Aging     Mechanism = "aging"
	Heavy     Mechanism = "heavy"
	OneNode   Mechanism = "one-node"
	FollowUps Mechanism = "follow-ups"
)

var off = strings.Split(os.Getenv(Variable), ",")

// Off reports whether the mechanism is turned off.
func (m Mechanism) Off() bool { return slices.Contains(off, string(m)) }
