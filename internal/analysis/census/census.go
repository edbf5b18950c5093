// Package census describes the lists of goroutines and descriptors that the trial for leaks takes at each node.
package census

import (
	"fmt"
	"regexp"
	"strconv"
	"time"
)

// File starts the name of a file in a node's directory of logs, one for each life. A form feed ends each census in it.
const File = "census-"

// Times are those of the censuses: before a minute of faults, after each of its FaultPeriods, after recovery, after a minute of
// load without faults, and after most timeouts have expired.
var Times = []time.Duration{
	2 * time.Second,
	12 * time.Second, 22 * time.Second, 32 * time.Second, 42 * time.Second, 52 * time.Second, 62 * time.Second,
	80 * time.Second, 140 * time.Second, 380 * time.Second,
}

// FaultPeriods is the number of censuses that follow faults.
const FaultPeriods = 6

// A Descriptor is an open file or connection. It is one line of a census.
type Descriptor struct {
	// Serial is never reused, unlike the descriptor's number.
	Serial int
	// Origin is the call that opened it, as in "main.dial (a.go:7)".
	Origin string
}

// Append adds the descriptor's line to a census.
func (d Descriptor) Append(census []byte) []byte {
	return fmt.Appendf(census, "descriptor %d [opened by %s]\n", d.Serial, d.Origin)
}

// Descriptors returns those of a census.
func Descriptors(census string) (all []Descriptor) {
	line := regexp.MustCompile(`(?m)^descriptor (\d+) \[opened by (.*)\]$`)
	for _, match := range line.FindAllStringSubmatch(census, -1) {
		serial, _ := strconv.Atoi(match[1]) // The pattern allows only digits.
		all = append(all, Descriptor{serial, match[2]})
	}
	return all
}
