package docker

import "regexp"

// wantsPID1 matches the complaint of an init system such as s6-overlay.
var wantsPID1 = regexp.MustCompile(`(?i)\b(as|be|not) pid ?1\b`)

// pid1Advice returns a clause for the status of a container whose last line says that it must be PID 1, or else "".
func pid1Advice(lastLine string) string {
	if !wantsPID1.MatchString(lastLine) {
		return ""
	}
	return ", because a node is never PID 1; replace the image's entry point with the server's own command"
}
