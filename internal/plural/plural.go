// Package plural formats counts for packages that must not depend on package reports.
package plural

import "strconv"

// Count formats a number that is not negative with its noun: "1 seed", "2,000 seeds".
func Count(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	digits := strconv.Itoa(n)
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return digits + " " + noun
}
