package x509

import (
	"os"
	"strings"
	"time"
	_ "unsafe"
)

//go:linkname simInNode runtime.simInNode
func simInNode() bool

// simWiden makes a certificate that a test creates for a simulation valid at every simulated date, if it is valid at present.
// Each worker runs the test again, so dates that followed the real clock would differ between a run and its replay.
func simWiden(template *Certificate) *Certificate {
	if template == nil || simInNode() || !strings.Contains(os.Getenv("GODEBUG"), "bubbleseed=") {
		return template
	}
	if now := time.Now(); now.Before(template.NotBefore) || now.After(template.NotAfter) {
		return template
	}
	widened := *template
	widened.NotBefore = time.Date(2000, time.January, 1, 0, 0, 0, 0, time.UTC)
	widened.NotAfter = time.Date(2100, time.January, 1, 0, 0, 0, 0, time.UTC)
	return &widened
}
