// Package runname names the run directories inside a comparison's or a campaign's directory.
package runname

import (
	"fmt"
	"strings"
)

var separators = strings.NewReplacer(":", "-", "=", "-", ",", "-", "/", "-")

// Numbered returns a name such as "2-raft-reads-local" for the label "raft:reads=local".
func Numbered(number int, label string) string {
	return fmt.Sprintf("%d-%s", number, separators.Replace(label))
}

// Seeded is like [Numbered], with a suffix such as "-seed-7".
func Seeded(number int, label string, seed uint64) string {
	return fmt.Sprintf("%s-seed-%d", Numbered(number, label), seed)
}
