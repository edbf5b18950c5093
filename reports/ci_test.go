package reports

import (
	"bytes"
	"encoding/xml"
	"strconv"
	"strings"
	"testing"

	"github.com/jstemmer/go-junit-report/v2/junit"

	"github.com/rashomon-io/rashomon/checker"
)

// What machines are told agrees with what people read, of each verdict, whatever a run is named.
func TestMachinesAreTold(t *testing.T) {
	sound := others()[0]
	broken := staleRaft()
	broken.Result.AsClaimed = checker.NotAsClaimed
	vacuous := others()[1]
	spoilt := hostileEntry(hostile + "\n::error::planted")
	spoilt.Result.AsClaimed = checker.NotAsClaimed
	spoilt.Result.Promises = append(spoilt.Result.Promises, checker.Promise{Name: "known finding: <img src=x>", Status: checker.Held})
	entries := []Entry{sound, broken, vacuous, spoilt}

	var text bytes.Buffer
	if err := JUnit(&text, entries...); err != nil {
		t.Fatal(err)
	}
	var read junit.Testsuites
	if err := xml.Unmarshal(text.Bytes(), &read); err != nil {
		t.Fatalf("%v:\n%s", err, text.Bytes())
	}
	if seconds, err := strconv.ParseFloat(read.Suites[0].Time, 64); err != nil || seconds < 20 {
		t.Errorf("the suite's time is %q", read.Suites[0].Time)
	}
	if read.Tests != 4 || read.Failures != 2 || read.Errors != 1 {
		t.Errorf("%d tests, %d failures, %d errors; want 4, 2, 1", read.Tests, read.Failures, read.Errors)
	}
	if failed := read.Suites[0].Testcases[1]; failed.Name != "raft reads=local seed 42" || failed.Time != "20.000" || !strings.HasPrefix(failed.Failure.Data, "stale read: p0 read k1 = 1007 through n1") {
		t.Errorf("the failure is %+v: %+v", failed, failed.Failure)
	}
	if failure := read.Suites[0].Testcases[1].Failure; failure.Type != "stale read" || !strings.HasPrefix(failure.Message, "raft reads=local ") || len(failure.Message) > 100 {
		t.Errorf("the failure has the type %q and the message %q", failure.Type, failure.Message)
	}

	text.Reset()
	Annotations(&text, entries...)
	lines := strings.Split(strings.TrimSpace(text.String()), "\n")
	if len(lines) != 3 || !strings.HasPrefix(lines[0], "::error title=raft reads=local%3A FAIL") || !strings.HasPrefix(lines[1], "::warning title=lww%3A INCONCLUSIVE") || strings.HasPrefix(lines[2], "::error::planted") {
		t.Errorf("annotations:\n%s", text.String())
	}

	text.Reset()
	Markdown(&text, entries...)
	for _, want := range []string{"### raft: PASS", "- stale read: p0 read k1 = 1007 through n1", "| availability during faults      | 77.9 %", "None of 0 operations succeeded."} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("no %q in\n%s", want, text.String()[:3000])
		}
	}
	for line := range strings.Lines(text.String()) {
		if code := strings.HasPrefix(line, "    "); !code && strings.Contains(line, "<") {
			t.Errorf("markup got through: %s", line)
		}
	}
}
