// Package oneline formats errors for logs and tables.
package oneline

import (
	"strings"

	"github.com/rashomon-io/rashomon/reports"
)

// Error returns the error's message as one line of at most 2,000 printable characters.
func Error(err error) string {
	return reports.Clean(strings.Join(strings.Fields(err.Error()), " "), 2000)
}
