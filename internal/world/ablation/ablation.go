// Package ablation turns off single mechanisms of the search, so that benchmarks can measure what each contributes.
package ablation

import (
	"fmt"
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
	Sites         Mechanism = "sites"
	Aging         Mechanism = "aging"
	Heavy         Mechanism = "heavy"
	OneNode       Mechanism = "one-node"
	LargeValues   Mechanism = "large-values"
	FollowUps     Mechanism = "follow-ups"
	Delays        Mechanism = "delays"
	WorkloadReach Mechanism = "workload-reach"
	Clients       Mechanism = "clients"
	JointSettings Mechanism = "joint-settings"
)

var (
	all = []Mechanism{Sites, Aging, Heavy, OneNode, LargeValues, FollowUps, Delays, WorkloadReach, Clients, JointSettings}
	off = strings.Split(os.Getenv(Variable), ",")
)

// Check returns an error if the variable names something other than a mechanism.
func Check() error {
	for _, name := range off {
		if name != "" && !slices.Contains(all, Mechanism(name)) {
			return fmt.Errorf("%s: unknown mechanism %q (want some of %v)", Variable, name, all)
		}
	}
	return nil
}

// Off reports whether the mechanism is turned off.
func (m Mechanism) Off() bool { return slices.Contains(off, string(m)) }
