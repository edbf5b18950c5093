package testlog

import (
	"slices"
	"strings"
)

// blamesTrial reports whether the trial may be why a worker's test failed in a deferred or cleanup function, which logged
// the messages. Two other causes are ruled out first. The user's own process runs the same functions without them.
//
// A worker does not run the rest of the test, so a check such as a mock's fails there even without a trial.
// And it keeps the goroutines of its pool and of killed simulated nodes, so it cannot be checked for leaked ones.
func blamesTrial(messages []string, withoutTrial func() (stdout string)) bool {
	aboutGoroutines := func(message string) bool { return strings.Contains(strings.ToLower(message), "goroutine") }
	if slices.ContainsFunc(messages, aboutGoroutines) {
		return false
	}
	return parse(withoutTrial(), "").Status != Failed
}
