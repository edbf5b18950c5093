// Package lazy postpones work that would otherwise slow down the start of every trial's process.
package lazy

import (
	"regexp"
	"sync"
)

// Regexp returns a function that compiles the expression at its first call. Compiling may draw random numbers, so that
// call must not come while a simulated history is recorded.
func Regexp(expression string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expression) })
}
