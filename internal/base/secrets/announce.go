package secrets

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
)

// announcement begins the line by which a worker process passes a secret to its parent.
const announcement = "\nrashomon-worker: mask "

// Announcing returns an empty Set that writes each secret to out when it learns it. Out must be a pipe to the parent
// process, which calls [Announced]. So the parent can mask all that this process prints, even if it crashes.
func Announcing(out io.Writer) *Set { return &Set{announce: out} }

func (s *Set) tell(text, replacement string) {
	if s.announce != nil {
		encoded, _ := json.Marshal([2][]byte{[]byte(text), []byte(replacement)}) // It has only bytes.
		_, _ = fmt.Fprintf(s.announce, "%s%s\n", announcement, encoded)          // It fails only if the parent is gone.
	}
}

// Announced returns the secrets in the output of a process with an [Announcing] Set, and the rest of that output.
func Announced(output string) (set *Set, rest string) {
	set = &Set{masked: map[string]string{}}
	var others strings.Builder
	for {
		before, after, found := strings.Cut(output, announcement)
		others.WriteString(before)
		if !found {
			return set, others.String()
		}
		var line string
		line, output, _ = strings.Cut(after, "\n")
		var pair [2][]byte
		if json.Unmarshal([]byte(line), &pair) == nil && len(pair[0]) > 0 {
			set.masked[string(pair[0])] = string(pair[1])
		}
	}
}
