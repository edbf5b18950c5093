// Package sentence puts into words what a result says.
package sentence

import (
	"strings"

	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// OneLine joins the lines of a text.
func OneLine(text string) string {
	lines := xslices.Map(strings.Split(text, "\n"), strings.TrimSpace)
	return strings.Join(xslices.Filter(lines, func(line string) bool { return line != "" }), " | ")
}
