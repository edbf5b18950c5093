package view

import (
	"bytes"
	"cmp"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"html/template"
	"io"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/cue"
	"github.com/rashomon-io/rashomon/internal/analysis/driverrun"
	"github.com/rashomon-io/rashomon/internal/analysis/incident"
	"github.com/rashomon-io/rashomon/internal/analysis/leadership"
	"github.com/rashomon-io/rashomon/internal/analysis/marks"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	statement "github.com/rashomon-io/rashomon/internal/trial/cause"
)

//go:embed page.html
var pageSource string

//go:embed page.css
var styleSource string

// Style is the CSS of all pages.
var Style = template.CSS(styleSource + familyColours() + tints())

var pageTemplate = sync.OnceValue(func() *template.Template {
	return template.Must(template.New("page").Parse(pageSource))
})

// WriteRun makes report.html in the run's directory, of what has been read already.
func WriteRun(run *history.Run, result checker.Result) error {
	path := filepath.Join(run.Dir, history.ReportFile)
	page, err := NewPage(Entry{run, result})
	if err != nil {
		return fmt.Errorf("report %s: %w", path, err)
	}
	return page.Write(path)
}

func ReadResultFile(path string) (checker.Result, error) {
	file, err := os.Open(path)
	if err != nil {
		return checker.Result{}, fmt.Errorf("%w; %s", err, recreate)
	}
	defer file.Close()
	result, err := ReadResult(file)
	if err != nil {
		return result, fmt.Errorf("%s: %w", path, err)
	}
	return result, nil
}

// ReadResult reads a result.json, and refuses what no checker wrote.
func ReadResult(in io.Reader) (result checker.Result, err error) {
	const limit = 64 << 20 // a thousand times what a checker writes
	text, err := io.ReadAll(io.LimitReader(in, limit+1))
	if err != nil {
		return result, err
	}
	if len(text) > limit {
		return result, fmt.Errorf("not a result file: it is larger than %d MiB", limit>>20)
	}
	if err := fileversion.Check(text, fileversion.Result); err != nil {
		return result, err
	}
	if err := json.Unmarshal(text, &result); err != nil {
		return result, fmt.Errorf("not a result file: %s; %s", jsonProblem(err), recreate)
	}
	if !slices.Contains([]checker.Verdict{checker.Valid, checker.Invalid, checker.Unknown}, result.Verdict) {
		return result, fmt.Errorf("verdict %q is not one of valid, invalid or unknown; %s", Clean(string(result.Verdict), 20), recreate)
	}
	return result, nil
}

const recreate = `run "rashomon check RUN --dir NEW" to get a copy of the run with a new one`

// jsonProblem describes a decoding error without naming Go types.
func jsonProblem(err error) string {
	var mismatch *json.UnmarshalTypeError
	switch {
	case !errors.As(err, &mismatch):
		return err.Error()
	case mismatch.Field == "":
		return "expected a JSON object"
	}
	return fmt.Sprintf("field %q has an unexpected %s", mismatch.Field, Clean(mismatch.Value, textLimit))
}

// Render writes the page as HTML.
func (p Page) Render(w io.Writer) error {
	p.Systems = slices.Clone(p.Systems)
	for i := range p.Systems {
		p.Systems[i].Index = i
	}
	if p.Comparison == nil {
		return pageTemplate().Execute(w, p)
	}
	var page strings.Builder // It has no scripts, whose operators must not change.
	if err := pageTemplate().Execute(&page, p); err != nil {
		return err
	}
	_, err := io.WriteString(w, unbroken(page.String()))
	return err
}

// Write puts the page next to path and renames it, so that nobody sees half.
func (p Page) Write(path string) error {
	var content bytes.Buffer
	if err := p.Render(&content); err != nil {
		return fmt.Errorf("report %s: %w", path, err)
	}
	return textfile.Replace(path, content.Bytes(), 0o644)
}

// The types below are what page.html shows, every text of them clean.

type Page struct {
	Title      string
	Policy     string
	Style      template.CSS
	Comparison *Comparison // nil on other pages
	Findings   *Findings   // nil on other pages
	Hunt       *huntPage   // nil on other pages
	Systems    []System
}

// A Banner is a verdict, its class of Style, and its reason.
type Banner struct{ Status, Mood, Reason string }

// NewBanner returns the banner of a verdict. The reason must be clean.
func NewBanner(verdict checker.Conformance, reason string) Banner {
	switch verdict {
	case checker.AsClaimed:
		return Banner{"PASS", "good", reason}
	case checker.NotAsClaimed:
		return Banner{"FAIL", "bad", reason}
	}
	return Banner{"INCONCLUSIVE", "undecided", reason}
}

// A Chart is a list of labelled bars.
type Chart struct {
	Title string
	Bars  []ChartBar
}

// A ChartBar has lengths in percent of the chart's width. Failed is a part of Length.
type ChartBar struct {
	Label, Value   string
	Length, Failed float64
}

// A Table is a titled table on the page of a comparison or campaign.
type Table struct {
	Title  string
	Header []string
	Rows   [][]string
}

type Findings struct {
	Banner Banner // may be zero
	Lines  []string
	Table  Table
}

type Comparison struct {
	Banner      Banner
	Sentences   []Sentence
	Grids       []Grid
	Facts       []Fact
	Times       []Aligned
	Warnings    []string
	Samples     []string
	Claims      Table
	Lost        []Proof
	Lags, Stale []Plot
	Tables      []Table
	Hint        string
	Untried     []string
	Schedules   []Schedule
	More        string
	Command     string
}

// A Proof shows a lost write of one case, and links to the report of its run.
type Proof struct {
	Anchor, Title, Report string
	System                int // its position on the page
	Violations            []Violation
}

// A Sentence describes one system of a comparison. Its Reason continues the Name.
type Sentence struct {
	Banner
	Name string
}

type Schedule struct {
	Line   string
	Header []string
	Rows   [][]string
	More   string
}

type System struct {
	Index          int // position on the page, set by Render
	Name, Subtitle string
	Conclusion     conclusion // zero for a finding
	Line, Mood     string
	Notes          []string
	Figures        [][]string // of a single run: pairs
	Violations     []Violation
	More           string
	Whole          *wholeRun // of a single run
	Porcupine      string    // a link to its own drawing of a violation, if there is one
	Coverage       [][]string
	Services       []serviceRow
	Errors         [][]string
	Events         []eventRow
	MoreEvents     string
	Command, Dir   string
	Reports        []ReportLink // from a comparison

	// These are set only on the page of a single run.
	Counts    [][]string // pairs of name and value
	Lag       *Plot      // nil if no replica lagged
	Cause     *cause     // may be nil
	Evidence  *evidence  // likewise
	BugReport string     // Markdown
	Script    template.JS
}

type ReportLink struct{ Name, Link string }

type Violation struct {
	Anomaly, Sentence string
	Cause             []statement.Row
	Open              bool
	Timeline          *timeline
	Witness           []operationRow
	Neighbours        []operationRow
	Around            string // what Neighbours are
	More              string // of the witness than is shown
	Places            string // of the witness, as wholerun.js finds it
}

type operationRow struct {
	Interval, Client, Call, Outcome string
	Impossible                      bool
}

type eventRow struct {
	Time, Type, Hue, Fault, What, Links, Took string
}

type serviceRow struct {
	Name, Operations, Availability, PerSecond, Latency string
}

func NewPage(of Entry) (Page, error) {
	entry := Enter(of)
	whole, err := newWholeRun(of.Run, entry)
	if err != nil {
		return Page{}, fmt.Errorf("%s: %w", entry.Name(), err)
	}
	s := NewSystem(entry, maxListed)
	s.Whole, s.Lag = whole, newLagPlot(of)
	if _, err := os.Stat(filepath.Join(of.Run.Dir, history.PorcupineFile)); err == nil && of.Run.Dir != "" {
		s.Porcupine = "./" + history.PorcupineFile
	}
	if s.More == "" && len(of.Result.Violations) >= checker.MaxViolations { // it may have found more
		s.More = fmt.Sprintf("The checker lists at most %d violations.", checker.MaxViolations)
	}
	s.Figures, s.Counts, s.Script = Rows(entry), keyCounts(entry), template.JS(pageScript)
	var around focus
	s.Evidence, around = newEvidence(entry)
	s.Cause = newCause(around)
	s.BugReport = bugReport(entry, s)
	return Page{Title: entry.Name() + ": " + summary.Judgement(entry.Result), Policy: Policy, Style: Style, Systems: []System{s}}, nil
}

// Link leads from the page at path to the report of a run directory.
func Link(path, dir string) string {
	if dir == "" {
		return ""
	}
	relative, err := filepath.Rel(filepath.Dir(path), filepath.Join(dir, history.ReportFile))
	if err != nil {
		return ""
	}
	return (&url.URL{Path: "./" + filepath.ToSlash(relative)}).String()
}

func NewSystem(e Cleaned, limit int) System {
	manifest, measured := e.Run.Manifest, e.Result.Statistics
	s := System{
		Name: e.Name(), Subtitle: subtitle(e.Run), Conclusion: conclude(e), Line: VerdictLine(e), Mood: Mood(e.Result), Notes: Notes(e),
		Coverage: CoverageRows(e), Services: services(measured), Errors: ErrorRows(measured.Errors),
		Command: manifest.Command, Dir: e.Run.Dir,
	}
	faults := Faults(e.Run.Events, End(e))
	violations, all := e.Violations(limit)
	recorded := e.foremost()
	inquiry := sync.OnceValue(func() *statement.Inquiry { return statement.In(e.Unclean.Run) }) // It reads the logs.
	for i, v := range violations {
		suspects := mostSuspect(faults, inquiry().Faults(recorded[i]))
		s.Violations = append(s.Violations, newViolation(v, inquiry().Describe(recorded[i]), suspects))
	}
	if more := all - len(violations); more > 0 {
		s.More = fmt.Sprintf("%s not shown.", Counted(more, "more violation"))
	}
	events := happened(e.Run.Events)
	s.Events = xslices.Map(events[:min(len(events), MaxEvents)], newEvent)
	if more := len(events) - MaxEvents; more > 0 {
		s.MoreEvents = fmt.Sprintf("… and %s in nemesis.jsonl.", Counted(more, "more event"))
	}
	return s
}

// subtitle is what was tried, in a line.
func subtitle(run *history.Run) string {
	m := run.Manifest
	var parts []string
	for _, setting := range [][2]string{{"workload", m.Workload}, {"nemesis", m.Nemesis}, {"world", m.World}} {
		if setting[1] != "" {
			parts = append(parts, setting[0]+" "+setting[1])
		}
	}
	if len(m.Nodes) > 0 {
		parts = append(parts, Counted(len(m.Nodes), "node"))
	}
	if m.Concurrency > 0 {
		parts = append(parts, Counted(m.Concurrency, "client"))
	}
	if run.IsTrial() {
		parts = append(parts, "seed "+strconv.FormatUint(m.Seed, 10))
	}
	for _, software := range m.Software {
		parts = append(parts, software.String())
	}
	if !m.Started.IsZero() {
		parts = append(parts, m.Started.UTC().Format(time.DateTime)+" UTC")
	}
	return strings.Join(parts, " · ")
}

// Mood is the verdict's colour: a class of Style.
func Mood(result checker.Result) string {
	switch conformance := result.PromisesFor(history.Claim{}).Conformance(); {
	case conformance == checker.NotAsClaimed:
		return "bad"
	case conformance == checker.Undecided:
		return "undecided"
	case result.Verdict == checker.Invalid:
		return "expected"
	}
	return "good"
}

func newViolation(v Explained, said statement.Statement, faults []Fault) Violation {
	shown := Violation{Anomaly: summary.Name(v.Violation), Sentence: Clean(said.Sentence, 1000), More: v.More()}
	for _, row := range said.RowsWithAdvice() {
		shown.Cause = append(shown.Cause, statement.Row{Label: Clean(row.Label, textLimit), Text: Clean(row.Text, 500)})
	}
	if len(v.Witness) == 0 {
		return shown
	}
	near, total := v.neighbours()
	drawn := newTimeline(v.Witness, near, v.Elements, v.Edges, faults)
	shown.Timeline = &drawn
	shown.Witness, shown.Neighbours = operationRows(v.Witness, v.Elements), operationRows(near, v.Elements)
	if i := impossible(v.Witness, v.Edges); i >= 0 {
		shown.Witness[i].Impossible = true
	}
	places := xslices.Map(v.unclean.Witness, func(o history.Operation) string { return fmt.Sprintf("%d:%d", o.Process, o.Invoke) })
	shown.Places = strings.Join(places, " ")
	shown.Around = Counted(total, "nearby operation") + " on the same key"
	if len(near) < total {
		shown.Around = fmt.Sprintf("%d of %s", len(near), shown.Around)
	}
	return shown
}

func operationRows(operations []history.Operation, about []int64) []operationRow {
	return xslices.Map(operations, func(o history.Operation) operationRow {
		return operationRow{Interval: Span(o), Client: Client(o), Call: Call(o, about), Outcome: Outcome(o)}
	})
}

func newEvent(event history.Event) eventRow {
	row := eventRow{Time: fmt.Sprintf("%.3f s", event.Time.Seconds()), Type: string(event.Type), What: incident.Label(inPlainWords(event))}
	if event.Family != "" {
		row.Hue = hue(event.Family)
	}
	switch event.Type {
	case history.PhaseBegins:
		row.What = phaseName(event.Phase) + " phase begins"
		if event.Phase == history.Done {
			row.What = "run ends"
		}
	case history.Crash:
		row.Hue = crash
	case history.Unserved:
		row.What += " did not serve requests"
	case history.Failover:
		row.What = "operations succeed again"
		if event.Leader != "" {
			row.What = event.Leader + " is the new leader"
		}
	case history.Waited:
		row.What = "waited before the " + event.Mode + " step"
		if event.Detail != "" {
			row.What = "waited for " + event.Detail
		}
	case history.Quorum:
		row.What = "healing only the quorum " + strings.Join(event.Nodes, " ")
	case history.Liveness:
		row.What = "liveness check: " + cmp.Or(event.Detail, "the quorum served")
		if event.Reason != "" {
			row.What = "liveness check skipped"
		}
	case history.Storm:
		row.What = "message storm: " + event.Detail
	case history.ReadRepair:
		row.What = "only reading repaired " + event.Detail
	case marks.Unconfirmed:
		row.What = strings.Join(event.Nodes, " ") + " may not have recovered"
	case history.Listens:
		row.What += " is up"
	case driverrun.StepEvent:
		row.What = event.Detail
	case driverrun.EndEvent:
		row.What = "the scenario's function has ended"
	case leadership.SpanEvent:
		row.What = strings.TrimSpace(strings.Join(event.Nodes, " ") + " had led " + event.Detail)
	case leadership.RivalsEvent:
		row.What = strings.Join(event.Nodes, " and ") + " both lead"
	case leadership.SharedTermEvent:
		row.What = strings.Join(event.Nodes, " and ") + " had logged their election for " + event.Detail
	case cue.EventType:
		row.What = cue.Describe(event)
	case leadership.EndEvent:
		row.What = "waited for one leader"
	case history.Stall:
		row.What = "the harness stalled"
	case history.Restart, history.AgedData:
		row.What = cmp.Or(event.Detail, "checked the stored data")
		if event.Reason != "" {
			row.What = "did not check the stored data"
		}
	}
	if event.Reason != "" {
		row.What = strings.TrimPrefix(row.What+": ", ": ") + event.Reason
	}
	if event.Fault > 0 {
		row.Fault = "#" + strconv.Itoa(event.Fault)
	}
	row.Links = strings.TrimSpace(Foremost(event.Links, " ") + " " + meansOf(event))
	if event.Took > 0 {
		row.Took = Duration(event.Took)
	}
	return row
}

// services are the same figures for each kind and for each node alone.
func services(s statistics.Statistics) []serviceRow {
	var all []serviceRow
	add := func(name string, s statistics.Service) {
		if len(all) < maxServices {
			all = append(all, serviceRow{name, Count(s.Operations), availability(s), fmt.Sprintf("%.1f", s.PerSecond), latency(s)})
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(s.Kinds)) {
		add(string(kind), s.Kinds[kind])
	}
	for _, node := range slices.Sorted(maps.Keys(s.Nodes)) {
		add("node "+node, s.Nodes[node])
	}
	return all
}
