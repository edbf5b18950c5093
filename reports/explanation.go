package reports

import (
	"io"

	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// Explanation writes the curve, the decisive window and the suspect lines of an explanation as text.
func Explanation(w io.Writer, e runfiles.Explanation) {
	_, _ = io.WriteString(w, view.ExplanationText(e))
}
