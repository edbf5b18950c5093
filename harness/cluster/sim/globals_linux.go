package sim

import "regexp"

// sharedGlobals matches the errors of servers whose second copy finds the first one's package variables.
var sharedGlobals = regexp.MustCompile(`(?i)flag redefined|multiple registrations|conflicts with pattern|duplicate metrics collector|` +
	`reuse of exported var|called twice|already registered|address already in use|cannot assign requested address`)

// sharedGlobalsAdvice follows the exit status of a Program.Main whose log matches sharedGlobals.
const sharedGlobalsAdvice = " (possibly because all nodes and starts of a simulated Main share their globals; a Package gives each its own process)"

// recentBytes is how much of a log's end is searched for sharedGlobals. A panic's traceback follows its message.
const recentBytes = 8 << 10

// A recentLog keeps the end of what is written to it.
type recentLog struct{ text []byte }

func (r *recentLog) Write(p []byte) (int, error) {
	r.text = append(r.text, p[max(len(p)-recentBytes, 0):]...)
	if len(r.text) > 2*recentBytes {
		r.text = append(r.text[:0], r.text[len(r.text)-recentBytes:]...)
	}
	return len(p), nil
}

// explain adds advice to an exit status if the log suggests that shared globals were the cause.
func (r *recentLog) explain(status string) string {
	if status != "exit status 0" && sharedGlobals.Match(r.text) {
		return status + sharedGlobalsAdvice
	}
	return status
}
