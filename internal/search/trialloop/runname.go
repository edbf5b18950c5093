package trialloop

import (
	"fmt"
	"strings"
)

var separators = strings.NewReplacer(":", "-", "=", "-", ",", "-", "/", "-")

// NumberedDir returns a name such as "2-raft-reads-local" for the label "raft:reads=local".
func NumberedDir(number int, label string) string {
	return fmt.Sprintf("%d-%s", number, separators.Replace(label))
}

// SeededDir is like [NumberedDir], with a suffix such as "-seed-7".
func SeededDir(number int, label string, seed uint64) string {
	return fmt.Sprintf("%s-seed-%d", NumberedDir(number, label), seed)
}
