package marks

import (
	"strings"
)

const via = "via "

// Means returns the end of an event's detail, which says how the world injected the fault.
func Means(how string) string { return via + how }

// CutMeans divides an event's detail into what the fault did, and the argument of [Means] if there is one.
func CutMeans(detail string) (what, how string) {
	what, how, _ = strings.Cut(" "+detail, " "+via)
	return strings.TrimSpace(what), how
}
