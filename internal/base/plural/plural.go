// Package plural formats counts for packages that must not depend on package reports.
package plural

import (
	"strconv"
	"strings"
)

// Count formats a number with its noun: "1 seed", "2,000 seeds".
func Count[N int | int64](n N, noun string) string { return Digits(n) + " " + Noun(n, noun) }

// Noun returns the form of a regular noun that follows the number n.
func Noun[N int | int64](n N, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return noun
}

// Digits formats a number, with commas between the thousands if it is positive.
func Digits[N int | int64](n N) string {
	digits := strconv.FormatInt(int64(n), 10)
	for i := len(digits) - 3; i > 0 && n > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits
}

// Abridge returns the items, with "…" in place of those after the first limit. It does not modify them.
func Abridge(items []string, limit int) []string {
	if len(items) > limit {
		return append(items[:limit:limit], "…")
	}
	return items
}

// And joins items as in "a, b and c".
func And(items []string) string {
	if last := len(items) - 1; last > 0 {
		return strings.Join(items[:last], ", ") + " and " + items[last]
	}
	return strings.Join(items, "")
}
