package inspect

import (
	"fmt"
	"regexp"
	"strconv"
)

// A Descriptor is an open file or connection. It is one line of a census; see [CensusFile].
type Descriptor struct {
	// Serial is never reused, unlike the descriptor's number.
	Serial int
	// Origin is the call that opened it, as [DescribeCall] returns it.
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
