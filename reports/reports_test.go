package reports

import (
	"bytes"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/analysis/counts"
	"github.com/rashomon-io/rashomon/internal/analysis/statistics"
	"github.com/rashomon-io/rashomon/internal/runfiles"
	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/reports/internal/comparison"
	"github.com/rashomon-io/rashomon/reports/internal/view"
	"github.com/rashomon-io/rashomon/reports/runreport"
)

var update = flag.Bool("update", false, "rewrite the golden files in testdata")

func golden(t *testing.T, name string, got []byte) {
	t.Helper()
	path := filepath.Join("testdata", name)
	if *update {
		if err := os.WriteFile(path, got, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(want), string(got)); diff != "" {
		t.Errorf("%s differs (-want +got; go test ./reports -update accepts it):\n%s", path, diff)
	}
}

func TestText(t *testing.T) {
	stale, rest := staleRaft(), others()
	for name, entry := range map[string]Entry{
		"invalid.txt": stale, "valid.txt": rest[0], "vacuous.txt": rest[1], "unknown.txt": rest[2],
	} {
		var b bytes.Buffer
		Text(&b, entry.Run, entry.Result)
		golden(t, name, b.Bytes())
	}
}

// Each of several named verdicts is told, and which of them a violation is of: as text, on
// the page and in a comparison.
func TestNamedVerdicts(t *testing.T) {
	entry := staleRaft()
	entry.Result.Parts = []checker.Part{
		{Name: "linearizable", Verdict: checker.Valid},
		{Name: "no lost <append>", Verdict: checker.Invalid},
		{Name: "bounded", Verdict: checker.Unknown, Reason: "out of time"},
	}
	entry.Result.Violations[0].Part = "no lost <append>"
	var text, compared bytes.Buffer
	Text(&text, entry.Run, entry.Result)
	p, err := view.NewPage(view.Entry(entry))
	if err != nil {
		t.Fatal(err)
	}
	var page bytes.Buffer
	if err := p.Render(&page); err != nil {
		t.Fatal(err)
	}
	other := staleRaft()
	other.Result.Parts = []checker.Part{{Name: "no lost <append>", Verdict: checker.Valid}}
	NewComparison("rashomon compare", []Tried{{Name: "raft", Runs: []Entry{entry, other}}, {Name: "etcd", Runs: others()[:1]}}).Text(&compared)
	for where, c := range map[string]struct {
		in   string
		want []string
	}{
		"text":       {text.String(), []string{"check: linearizable             │ valid", "check: no lost <append>         │ invalid", "check: bounded                  │ unknown: out of time", "\nstale read (no lost <append>): p0 read"}},
		"page":       {page.String(), []string{"<dt>check: no lost &lt;append&gt;</dt><dd>invalid</dd>", "<b>stale read (no lost &lt;append&gt;)</b>"}},
		"comparison": {compared.String(), []string{"Results by check", "no lost <append>", "│ no violations in 1 run,"}},
	} {
		for _, want := range c.want {
			if !strings.Contains(c.in, want) {
				t.Errorf("%s lacks %q:\n%s", where, want, c.in)
			}
		}
	}
}

func TestTextSaysHowManyViolationsItLeavesOut(t *testing.T) {
	entry := staleRaft()
	entry.Result.Violations = slices.Repeat(entry.Result.Violations[:1], 12)
	var b bytes.Buffer
	Text(&b, entry.Run, entry.Result)
	if want := "… and 7 more violations"; !strings.Contains(b.String(), want) {
		t.Errorf("%q is missing in\n%s", want, &b)
	}
}

func TestVerdictLine(t *testing.T) {
	admits := []string{"stale read"}
	for _, test := range []struct {
		want   string
		expect []string
		result checker.Result
	}{
		{"raft: PASS", nil, checker.Result{Verdict: checker.Valid, AsClaimed: checker.AsClaimed}},
		{"raft: PASS (expects stale reads, and showed none)", admits, checker.Result{Verdict: checker.Valid, AsClaimed: checker.AsClaimed}},
		{"raft: PASS", []string{"lock held twice"}, checker.Result{Model: "register", Verdict: checker.Valid, AsClaimed: checker.AsClaimed}},
		{"raft: PASS, with expected violations (expects stale reads)", admits, checker.Result{Verdict: checker.Invalid, AsClaimed: checker.AsClaimed}},
		{"raft: FAIL (expects stale reads)", admits, checker.Result{Verdict: checker.Invalid, AsClaimed: checker.NotAsClaimed}},
		{"raft: FAIL (claims linearizability)", nil, checker.Result{Verdict: checker.Invalid, AsClaimed: checker.NotAsClaimed}},
		{"raft: FAIL (not strict serializable)", nil, checker.Result{Verdict: checker.Invalid, AsClaimed: checker.NotAsClaimed, Transactions: &counts.Transactions{Refuted: []string{history.StrictSerializable}}}},
		{"raft: FAIL", nil, checker.Result{Verdict: checker.Invalid, AsClaimed: checker.NotAsClaimed, Transactions: &counts.Transactions{}}}, // such as a crash
		{"raft: INCONCLUSIVE: out of time", nil, checker.Result{Verdict: checker.Unknown, AsClaimed: checker.Undecided, Reason: "out of time"}},
		{"raft: INCONCLUSIVE: nothing happened", nil, checker.Result{Verdict: checker.Valid, AsClaimed: checker.Undecided, Vacuous: "nothing happened"}},
		{"raft: INCONCLUSIVE: key k2", nil, checker.Result{Verdict: checker.Valid, AsClaimed: checker.Undecided, Reason: "key k2"}},
		{"raft: PASS, with expected violations (expects stale reads): key k2", admits, checker.Result{Verdict: checker.Invalid, AsClaimed: checker.AsClaimed, Reason: "key k2"}},
		{"raft: INCONCLUSIVE: the run was interrupted; cut off after 17 bytes", nil, checker.Result{Verdict: checker.Unknown, AsClaimed: checker.Undecided, Reason: "the run was interrupted", Torn: "cut off after 17 bytes"}},
		{"raft: FAIL (claims linearizability): little happened", nil, checker.Result{Verdict: checker.Invalid, AsClaimed: checker.NotAsClaimed, Vacuous: "little happened"}},
	} {
		run := &history.Run{Manifest: history.Manifest{Target: "raft", Claim: history.Claim{CAP: "CP", Expect: test.expect}}}
		if got := view.VerdictLine(enter(Entry{Run: run, Result: test.result})); got != test.want {
			t.Errorf("got %q, want %q", got, test.want)
		}
	}
}

// Why something is unknown is told once, whatever else there is to tell.
func TestReasonIsToldOnce(t *testing.T) {
	const reason = "key \"k2\": out of time"
	for _, test := range []struct {
		verdict checker.Verdict
		vacuous string
	}{{checker.Unknown, ""}, {checker.Unknown, "little happened"}, {checker.Invalid, ""}, {checker.Invalid, "little happened"}} {
		e := staleRaft()
		e.Result.Verdict, e.Result.Vacuous, e.Result.Reason, e.Result.KeysUnknown = test.verdict, test.vacuous, reason, 1
		var b bytes.Buffer
		Text(&b, e.Run, e.Result)
		if told := strings.Count(b.String(), reason); told != 1 {
			t.Errorf("%s, vacuous %q: told %d times in\n%s", test.verdict, test.vacuous, told, &b)
		}
	}
}

// hostileEntry has a hostile text in every place that holds text.
func hostileEntry(text string) Entry {
	e := staleRaft()
	m := &e.Run.Manifest
	for _, field := range []*string{
		&e.Run.Dir, &m.Target, &m.Options, &m.Workload, &m.Nemesis, &m.World, &m.Claim.CAP, &m.Claim.Expect[0], &m.Command,
		&e.Result.Reason, &e.Result.Vacuous, &e.Result.Torn, (*string)(&e.Result.Decisions[0].Engine), &e.Result.Decisions[0].Why, &e.Result.Model, (*string)(&e.Result.AsClaimed), (*string)(&e.Result.Verdict),
	} {
		*field = text
	}
	spoil := func(operations []history.Operation) {
		for i := range operations {
			o := &operations[i]
			o.Key, o.Node, o.Error, o.Kind = text, text, text, history.Kind(text)
		}
	}
	spoil(e.Run.History.Operations)
	for i := range e.Result.Violations {
		v := &e.Result.Violations[i]
		v.Key, v.Sentence, v.Anomaly = text, text, anomaly.Name(text)
		spoil(v.Witness)
	}
	for i := range e.Run.Events {
		event := &e.Run.Events[i]
		event.Family, event.Shape, event.Mode, event.Reason = text, text, text, text
		event.Nodes, event.Links = []string{text, text}, []string{text, text}
		if i > 3 {
			event.Type, event.Phase = history.EventType(text), history.Phase(text)
		}
	}
	e.Run.Events[3].Type, e.Run.Events[3].Detail = history.Crash, text
	e.Result.Violations = append(e.Result.Violations, anomaly.Violation{Anomaly: anomaly.Name(text), Sentence: text})
	e.Result.Notes = slices.Repeat([]string{text}, 40)
	s := &e.Result.Statistics
	s.Troubles = slices.Repeat([]string{text}, 40)
	s.Errors = slices.Repeat([]statistics.ErrorClass{{Kind: history.Kind(text), Count: 1, Example: text, Node: text}}, 40)
	s.Faults, s.Skipped = map[string]int{text: 3}, map[string]int{text: 3}
	s.Kinds, s.Nodes = map[history.Kind]statistics.Service{history.Kind(text): s.During}, map[string]statistics.Service{text: s.During}
	return e
}

var ownScript = regexp.MustCompile(`(?s)<script id="(whole-run|page)-script" type="module">.*?</script>`)

func TestHostileTextStaysText(t *testing.T) {
	testtier.Full(t, "renders large reports")
	for _, text := range []string{hostile, strings.Repeat(hostile, 1000), strings.Repeat("é", 100_000)} {
		e := hostileEntry(text)
		var b bytes.Buffer
		Text(&b, e.Run, e.Result)
		five := compared(e, e, e, e, e)
		five.Text(&b)
		if b.Len() > 185_000 {
			t.Errorf("%d bytes of text", b.Len())
		}
		if i := bytes.IndexFunc(b.Bytes(), func(r rune) bool { return r != '\n' && !unicode.IsPrint(r) }); i >= 0 || !utf8.Valid(b.Bytes()) {
			t.Errorf("a control character got through: %q", b.Bytes()[max(i-20, 0):][:40])
		}
		for _, entries := range [][]Entry{{e}, {e, e}} {
			path := filepath.Join(t.TempDir(), "page.html")
			writePage(t, path, entries)
			page, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			page = ownScript.ReplaceAll(page, nil)
			page = bytes.ReplaceAll(page, []byte(`<script id="whole-run-`), nil)
			for _, markup := range []string{"<img", "<script", "<iframe", "javascript:", "\x1b", "\u202e", "\x00"} {
				if bytes.Contains(page, []byte(markup)) {
					t.Errorf("%q got into the page", markup)
				}
			}
			if !utf8.Valid(page) {
				t.Error("the page is not UTF-8")
			}
		}
	}
}

// TestPageIsBounded gives everything more than a page may show.
func TestPageIsBounded(t *testing.T) {
	testtier.Full(t, "renders large reports")
	e := hugeEntry(100_000, `k"<&'>`)
	path := filepath.Join(t.TempDir(), "page.html")
	writePage(t, path, []Entry{e})
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%d bytes", info.Size())
	if info.Size() > 3<<20 {
		t.Errorf("%d bytes, more than 3 MB", info.Size())
	}
}

// writePage makes the page of a run, or of a comparison if there are several.
func writePage(t testing.TB, path string, entries []Entry) {
	t.Helper()
	p, err := view.NewPage(view.Entry(entries[0]))
	if len(entries) > 1 {
		p, err = comparison.NewPage(path, comparison.Comparison(compared(entries...)))
	}
	if err == nil {
		err = p.Write(path)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func hugeEntry(operations int, key string) Entry {
	e := staleRaft()
	template := history.Operation{
		Node: "n1", Kind: history.Write, Key: key, Input: history.Ints(-1 << 63), Error: strings.Repeat(key, 10), Outcome: history.Fail,
	}
	e.Run.History.Operations = make([]history.Operation, operations)
	for i := range e.Run.History.Operations {
		o := &e.Run.History.Operations[i]
		*o = template
		o.Process, o.Invoke, o.Complete = i, time.Duration(i)*ms, time.Duration(i+1)*ms
	}
	witness := slices.Clone(e.Run.History.Operations[:8])
	for i := range witness {
		witness[i].Outcome = history.OK
		witness[i].Process, witness[i].Complete = -1-i, time.Duration(operations)*ms
	}
	e.Result.Violations = slices.Repeat([]anomaly.Violation{{
		Anomaly: anomaly.StaleRead, Key: key, Sentence: strings.Repeat(key, 100), Witness: witness,
	}}, checker.MaxViolations)
	event := history.Event{Type: history.Inject, Family: "partition", Shape: key, Nodes: slices.Repeat([]string{key}, 64), Links: slices.Repeat([]string{"n1>n2"}, 100), Reason: key}
	e.Run.Events = nil
	for i := range 1000 {
		event.Time, event.Fault = time.Duration(i)*ms, i
		e.Run.Events = append(e.Run.Events, event)
	}
	e.Result.Statistics.Series = nil
	for i := range 50_000 {
		e.Result.Statistics.Series = append(e.Result.Statistics.Series, statistics.Slice{Start: time.Duration(i) * s, OK: i, P50: time.Duration(i) * ms, P99: time.Duration(i%17) * s, Max: time.Duration(i%97) * s})
	}
	e.Result.Staleness = &counts.Staleness{Ages: slices.Repeat([]int{math.MinInt, 3, math.MaxInt}, 1000)}
	for i := range 1000 {
		e.Result.Statistics.Nodes[fmt.Sprint("n", i)] = statistics.Service{Operations: i}
	}
	return e
}

func writeRun(t *testing.T, e Entry) string {
	t.Helper()
	dir := t.TempDir()
	var events, operations bytes.Buffer
	for _, event := range e.Run.Events {
		line, err := json.Marshal(event)
		if err != nil {
			t.Fatal(err)
		}
		events.Write(append(line, '\n'))
	}
	err := errors.Join(
		runfiles.WriteManifest(dir, e.Run.Manifest),
		runfiles.WriteJSON(filepath.Join(dir, history.ResultFile), e.Result),
		runfiles.WriteHistory(&operations, e.Run.History),
		os.WriteFile(filepath.Join(dir, history.HistoryFile), operations.Bytes(), 0o644),
		os.WriteFile(filepath.Join(dir, history.NemesisFile), events.Bytes(), 0o644),
	)
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestWrite(t *testing.T) {
	dir := writeRun(t, staleRaft())
	for range 2 { // the second time over the first report
		if err := runreport.Write(dir); err != nil {
			t.Fatal(err)
		}
	}
	page, err := os.ReadFile(filepath.Join(dir, history.ReportFile))
	if err != nil {
		t.Fatal(err)
	}
	if got := bytes.Count(page, []byte(`class="violation"`)); got != 2 {
		t.Errorf("%d violations on the page, want 2", got)
	}
	if left, _ := filepath.Glob(filepath.Join(dir, ".report*")); len(left) > 0 {
		t.Errorf("left behind: %s", left)
	}
}

func TestWriteRefusesWhatIsNoResult(t *testing.T) {
	for name, test := range map[string]struct{ content, want string }{
		"empty":       {"", "not a result"},
		"cut off":     {`{"version":1,"verdict":"val`, "not a result"},
		"wrong type":  {`{"version":1,"keys":"3"}`, `not a result file: field "keys" has an unexpected string;`},
		"no verdict":  {`{}`, `verdict "" is not one of`},
		"odd verdict": {"{\"verdict\":\"\\u001b[31mfine\"}", `verdict "\\x1b[31mfine" is not one of`},
	} {
		t.Run(name, func(t *testing.T) {
			dir := writeRun(t, staleRaft())
			if err := runreport.Write(dir); err != nil {
				t.Fatal(err)
			}
			before, _ := os.ReadFile(filepath.Join(dir, history.ReportFile))
			if err := os.WriteFile(filepath.Join(dir, history.ResultFile), []byte(test.content), 0o644); err != nil {
				t.Fatal(err)
			}
			if err := runreport.Write(dir); err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("got the error %v, want one with %q", err, test.want)
			}
			if after, _ := os.ReadFile(filepath.Join(dir, history.ReportFile)); !bytes.Equal(before, after) {
				t.Error("the old report has changed")
			}
		})
	}
	dir := writeRun(t, staleRaft())
	if err := os.Remove(filepath.Join(dir, history.ResultFile)); err != nil {
		t.Fatal(err)
	}
	if err := runreport.Write(dir); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("got the error %v, want that there is no result", err)
	}
}

// packedData matches a page's base64 data, which can spell any word by chance.
var packedData = regexp.MustCompile(`type="application/octet-stream">[^<]*`)

func FuzzReport(f *testing.F) {
	e := staleRaft()
	result, err := json.Marshal(e.Result)
	if err != nil {
		f.Fatal(err)
	}
	events, err := json.Marshal(e.Run.Events)
	if err != nil {
		f.Fatal(err)
	}
	f.Add(result, events)
	f.Add([]byte(`{"statistics":{"series_step_ns":-1,"series":[{"start_ns":-9223372036854775808,"ok":-1,"max_ns":9223372036854775807}]}}`), []byte(`[]`))
	f.Add([]byte(`{"violations":[{"witness":[{"invoke_ns":-9223372036854775808,"complete_ns":9223372036854775807}]}]}`), []byte(`[{"time_ns":-5,"type":"inject"}]`))
	f.Fuzz(func(t *testing.T, result, events []byte) {
		e := Entry{Run: &history.Run{History: e.Run.History}}
		if json.Unmarshal(result, &e.Result) != nil || json.Unmarshal(events, &e.Run.Events) != nil {
			t.Skip()
		}
		var b bytes.Buffer
		Text(&b, e.Run, e.Result)
		if i := strings.IndexFunc(b.String(), func(r rune) bool { return r != '\n' && !unicode.IsPrint(r) }); i >= 0 {
			t.Errorf("a control character got through: %q", b.String()[i:][:1])
		}
		c := compared(e, e)
		c.Text(&b)
		p, err := view.NewPage(view.Entry(e))
		if err != nil {
			t.Fatal(err)
		}
		several, err := comparison.NewPage("page.html", comparison.Comparison(c))
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range []view.Page{p, several} {
			b.Reset()
			if err := p.Render(&b); err != nil {
				t.Fatal(err)
			}
			if strings.Contains(packedData.ReplaceAllString(b.String(), ""), "NaN") && !strings.Contains(string(result)+string(events), "NaN") {
				t.Error("a coordinate is no number")
			}
		}
	})
}

// Of a long witness the last operations are shown, with the one that no order explains.
func TestLongWitness(t *testing.T) {
	v := anomaly.Violation{Anomaly: anomaly.Disorder, Key: "x", Sentence: "no order explains p99's read."}
	for i := range 20 {
		at := time.Duration(i) * time.Second
		v.Witness = append(v.Witness, history.Operation{Process: i, Kind: history.Read, Key: "x", Invoke: at, Complete: at + time.Second/2, Outcome: history.OK})
	}
	v.Witness[3].Process, v.Witness[3].Complete = 99, 100*time.Second
	e := enter(Entry{Run: &history.Run{}, Result: checker.Result{Verdict: checker.Invalid, Violations: []anomaly.Violation{v}}})
	violations, _ := e.Violations(1)
	shown := violations[0].Witness
	if len(shown) != 8 || shown[0].Process != 99 || shown[len(shown)-1].Process != 19 {
		t.Errorf("shown are %v", shown)
	}
	var out strings.Builder
	view.WriteViolations(&out, e, 1)
	if text := out.String(); !strings.Contains(text, "p99") || !strings.Contains(text, "has 12 earlier operations, not shown") {
		t.Error(text)
	}
}
