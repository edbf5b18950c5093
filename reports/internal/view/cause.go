package view

import (
	"errors"
	"fmt"
	"io/fs"
	"path"
	"path/filepath"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/internal/runfiles"
)

// The limits of an explanation on a page, and the size of its chart in pixels.
const (
	maxCurveParts   = 40
	maxSuspectLines = 30
	maxWindowParts  = 10

	curveLeft, curveWidth = 50, 860
	curveTop, curveHeight = 10, 110
)

// A cause is an explanation as reports show it.
type cause struct {
	Sentence, Method, Window string
	Curve                    []curveStep
	WindowParts              []windowPart
	End                      string // of the chart's axis
	Lines                    []suspectRow
	Log                      []mergedRow
	Diagram                  *messageDiagram
}

// A curveStep is a level line from (X, Y) to (ToX, Y).
type curveStep struct {
	From, To, Failed string
	X, ToX, Y        float64
}

// A windowPart places a part of the window in the chart.
type windowPart struct{ X, Width float64 }

type suspectRow struct{ Function, Place, File, Source, Ran, Failing, Passing string }

// newCause returns nil if the run has no explanation. The focus is that of its evidence.
func newCause(f focus) *cause {
	var e runfiles.Explanation
	err := fileversion.Read(filepath.Join(f.run.Dir, runfiles.ExplanationFile), fileversion.Explanation, &e)
	if f.run.Dir == "" || errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return &cause{Sentence: Clean("The explanation cannot be read: "+err.Error(), 300)}
	}
	c := describeCause(e)
	if window := e.Window(); len(window) > 0 {
		window = window[:min(len(window), maxWindowParts)]
		f.distance = func(at time.Duration) time.Duration {
			least := history.Never
			for _, part := range window {
				if part.From <= at && at <= part.To {
					least = min(least, (at - (part.From+part.To)/2).Abs())
				}
			}
			return least
		}
		f.witness = nil
		c.Log, c.Diagram = f.mergedLog(), f.diagram()
	}
	return c
}

func describeCause(e runfiles.Explanation) *cause {
	conclusion := e.String()
	c := &cause{
		Sentence: strings.ToUpper(conclusion[:1]) + Clean(conclusion[1:], 500) + ".",
		Method:   "Each continuation replays the run up to a moment, and goes on with new randomness and the same planned faults.",
	}
	if e.Healed {
		c.Method = "Each continuation replays the run up to a moment, heals all faults there, and goes on with new randomness. " +
			"With the planned faults, even early continuations often failed."
	} else if e.SameTime {
		c.Method += " Violations are frequent, so only one at the time of the original's counts."
	}
	parts, end := e.Curve[:min(len(e.Curve), maxCurveParts)], max(e.To, 1)
	for _, part := range parts {
		end = max(end, part.To)
	}
	x := func(at time.Duration) float64 { return curveLeft + curveWidth*min(max(float64(at)/float64(end), 0), 1) }
	for _, part := range parts {
		share := min(max(float64(part.Failed)/float64(max(part.Runs, 1)), 0), 1)
		c.Curve = append(c.Curve, curveStep{
			From: seconds(part.From), To: seconds(part.To), Failed: fmt.Sprintf("%d of %d", part.Failed, part.Runs),
			X: x(part.From), ToX: x(part.To), Y: curveTop + curveHeight*(1-share),
		})
	}
	c.End = seconds(end)
	var total time.Duration
	var texts []string
	window := e.Window()
	for _, part := range window[:min(len(window), maxWindowParts)] {
		total, texts = total+part.To-part.From, append(texts, seconds(part.From)+" to "+seconds(part.To))
		c.WindowParts = append(c.WindowParts, windowPart{x(part.From), max(x(part.To)-x(part.From), 1)})
	}
	if len(texts) > 0 {
		c.Window = texts[0]
		if len(texts) > 1 {
			c.Window += " around the jump, and " + strings.Join(texts[1:], " and ") + " for the first lines"
		}
		c.Window += " (" + Percent(float64(total)/float64(max(e.Length, 1))) + " of the run)"
	}
	for _, l := range e.Lines[:min(len(e.Lines), maxSuspectLines)] {
		row := suspectRow{
			Function: Clean(l.Function, textLimit), Place: Clean(fmt.Sprintf("%s:%d", path.Base(l.File), l.Line), textLimit), File: Clean(l.File, maxLogLine),
			Source: Clean(l.Source, maxLogLine), Ran: Clean(l.Node, textLimit) + " at " + seconds(l.Time),
			Failing: fmt.Sprintf("%.0f%%", 100*l.Failing), Passing: fmt.Sprintf("%.0f%%", 100*l.Passing),
		}
		if l.Event != "" {
			row.Failing, row.Passing = "", ""
			row.Ran += ", with a needed event"
		} else if l.Occasions > 0 {
			row.Failing, row.Passing = "", ""
			row.Ran += ", " + plural.Count(l.Occasions, "time") + " by the jump"
		}
		c.Lines = append(c.Lines, row)
	}
	return c
}

func seconds(d time.Duration) string { return fmt.Sprintf("%.3f s", d.Seconds()) }

// curveTable and linesTable return aligned columns of text.
func (c *cause) curveTable() string {
	rows := [][]string{{"branched from", "to", "failed"}}
	for _, step := range c.Curve {
		rows = append(rows, []string{step.From, step.To, step.Failed})
	}
	return summary.Aligned(rows)
}

func (c *cause) linesTable(most int) string {
	rows := [][]string{{"failing", "passing", "function", "line", "ran on", "source"}}
	for _, l := range c.Lines[:min(len(c.Lines), most)] {
		rows = append(rows, []string{l.Failing, l.Passing, l.Function, l.Place, l.Ran, l.Source})
	}
	return summary.Aligned(rows)
}

// ExplanationText returns an explanation as text for a terminal, without its conclusion.
func ExplanationText(e runfiles.Explanation) string {
	const shownLines = 10
	c := describeCause(e)
	text := c.Method + "\n\n" + c.curveTable()
	if c.Window != "" {
		text += "\ndecisive window: " + c.Window + "\n"
	}
	if len(c.Lines) > 0 {
		text += "\nlines that ran in more failing than passing runs, or are rare and ran shortly before the jump:\n" + c.linesTable(shownLines)
	} else if c.Window != "" {
		text += "\n" + noLines + "\n"
	}
	return text
}

const noLines = "No line of the measured packages separates failing from passing continuations. Lines are measured only in a node that is a Go package."

// NoLines is for the page.
func (*cause) NoLines() string { return noLines }
