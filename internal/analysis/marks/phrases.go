package marks

import (
	"fmt"
	"strings"
)

const settleFlag = "--settle-timeout"

// WaitLonger returns the advice for a violation that later updates may cure. Waited is a duration with its unit.
func WaitLonger(waited string) string {
	const advice = "The wait for late updates reached its limit %s after the load stopped; if the system needs longer, raise %s."
	return fmt.Sprintf(advice, waited, settleFlag)
}

// AdvisesWaiting reports whether the sentence of a violation has advice like that of [WaitLonger].
func AdvisesWaiting(sentence string) bool { return strings.Contains(sentence, settleFlag) }

// IsDescription reports whether the kind of an operation in a witness is a whole description, such as "get(x) -> 1". A user's
// model writes those in its own words, and nothing else marks them. The name of a kind is one word.
func IsDescription(kind string) bool { return strings.ContainsAny(kind, " (") }
