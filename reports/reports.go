// Package reports presents runs, comparisons, hunts and campaigns as text for a terminal,
// as self-contained HTML pages, and in the formats that CI servers read.
//
// Reports are pure functions of a history.Run and its checker.Result. Text that comes from
// a run is escaped, and every list is bounded and says how many items it leaves out.
//
// A test that needs only the HTML report of one run should import
// [github.com/rashomon-io/rashomon/reports/runreport], which has far fewer dependencies.
package reports

import (
	"html/template"
	"io"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/reports/internal/view"
)

// An Entry is one system in a comparison.
type Entry = view.Entry

// enter cleans every text of an entry.
func enter(e Entry) view.Cleaned { return view.Enter(e) }

// ReadResult reads a result.json. It refuses input that no checker wrote.
func ReadResult(in io.Reader) (result checker.Result, err error) { return view.ReadResult(in) }

// Policy is the Content-Security-Policy of all pages. It allows their own scripts and no requests.
var Policy = view.Policy

// Style returns the CSS of all pages.
func Style() template.CSS { return view.Style }

// Mood returns the class in Style that gives a verdict its colour.
func Mood(result checker.Result) string { return view.Mood(result) }

// Clean makes text from a run safe to print on one line. It escapes unprintable characters
// as Go does (\x1b, \n, \u202e) and replaces everything after the first limit runes with "…".
func Clean(text string, limit int) string { return view.Clean(text, limit) }

// Counted formats a number with its noun: "1 violation", "2,000 violations".
func Counted(n int, noun string) string { return view.Counted(n, noun) }

// Page writes the report of a run that has been read.
func Page(w io.Writer, entry Entry) error {
	page, err := view.NewPage(entry)
	if err != nil {
		return err
	}
	return page.Render(w)
}
