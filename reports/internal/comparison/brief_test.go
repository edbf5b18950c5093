package comparison

import (
	"fmt"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/internal/analysis/guarantees"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestBriefTextAndPageShowWitnesses(t *testing.T) {
	testtier.Full(t, "simulates trials")
	s := scripts["split brain"]
	s.failure = refuses
	entry, _ := s.try(t)
	c := compare(entry)
	text := c.briefText()
	for _, want := range []string{
		`^PASS: store served`, `\nleader cut off\n  store .*\n.* proven lost, and perhaps all .*\nEach row is one sample`,
		`A stale read in store.*\n(  p\d+ on n\d +write.*\n){1,2}  p\d+ on n\d +read`,
		`A lost commit in store \(leader cut off\).*\n(  p.*\n)?  p\d+ on n1 +write.*\n  p\d+ on n\d +read`,
	} {
		if !regexp.MustCompile(want).MatchString(text) {
			t.Errorf("no match for %s in:\n%s", want, text)
		}
	}
	if twice := compare(entry, entry).briefText(); !strings.Contains(twice, "Rows are means of 2 faults.") {
		t.Errorf("two runs give:\n%s", twice)
	}

	page, err := NewPage("report.html", c)
	var html strings.Builder
	if err == nil {
		err = page.Render(&html)
	}
	if err != nil {
		t.Fatal(err)
	}
	order := `(?s)class="sentences".*id="times".*<td class="bad"><a href="#lost-0-1-\d+">.*id="claims".*<td>stale read, lost commit</td>.*id="lost-0-1-\d+">store, leader cut off`
	if !regexp.MustCompile(order).MatchString(html.String()) {
		t.Errorf("the page does not match %s", order)
	}
}

func TestBriefTextOfACorrectSystem(t *testing.T) {
	s := script{writesFrom: takeover, readsFrom: takeover, anonymous: true, failure: refuses}
	entry, _ := s.try(t)
	text := compare(entry).briefText()
	if !strings.Contains(text, "\n(random node): no leader is known") {
		t.Errorf("the label is not explained:\n%s", text)
	}
	if strings.Contains(text, "A stale read") || strings.Contains(text, "A lost commit") || !strings.Contains(text, "note        the leader of store is unknown") {
		t.Errorf("want no witness, and a warning about the leader:\n%s", text)
	}
}

func TestBriefTextLeavesOutCasesThatDoNotFit(t *testing.T) {
	entry, _ := scripts["split brain"].try(t)
	c := compare(entry)
	system := &c.Systems[0]
	for i := range 20 {
		another := system.Cases[0]
		another.Victims = fmt.Sprint("shard ", i)
		system.Cases = append(system.Cases, another)
	}
	text := c.briefText()
	want := regexp.MustCompile(`(?s)\nleader cut off\n.*\d+ more\s+cases\.\n+A stale read.*A lost commit`)
	if lines := strings.Count(text, "\n"); lines > briefLines || lines < briefLines-2 || !want.MatchString(text) {
		t.Errorf("want about %d lines that match %s, got %d:\n%s", briefLines, want, lines, text)
	}
}

func TestBriefTextGivesUpBlankLinesBeforeACase(t *testing.T) {
	entry, _ := scripts["split brain"].try(t)
	c := compare(entry)
	system := &c.Systems[0]
	for text := c.briefText(); strings.Contains(text, "\n\n"); text = c.briefText() {
		if strings.Contains(text, "more case") {
			t.Fatalf("a case is left out, but the blank lines are not:\n%s", text)
		}
		another := system.Cases[0]
		another.Victims = fmt.Sprint("shard ", len(system.Cases))
		system.Cases = append(system.Cases, another)
	}
	if text := c.briefText(); !fits(text) || strings.Contains(text, "more case") {
		t.Errorf("want all cases on one screen:\n%s", text)
	}
}

// A label on a line of its own costs a line in every case, so the table must first use all columns of the terminal.
func TestBriefTableUsesTheWidthOfTheTerminal(t *testing.T) {
	const terminalColumns = 100
	entry, _ := scripts["split brain"].try(t)
	c := compare(entry)
	widest := 0
	for length := 1; length < terminalColumns/2; length++ {
		name := strings.Repeat("x", length)
		c.Systems[0].Name = name
		row := regexp.MustCompile(`\n(  ` + name + `  .*)\n`).FindStringSubmatch(c.briefText())
		if row != nil {
			widest = max(widest, utf8.RuneCountInString(row[1]))
		}
	}
	if widest != terminalColumns {
		t.Errorf("the widest row that begins with its label has %d columns, want %d", widest, terminalColumns)
	}
}

func TestABrokenGuaranteeDoesNotReplaceTheWitnessOfACase(t *testing.T) {
	testtier.Full(t, "simulates trials")
	entry, _ := scripts["split brain"].try(t)
	want := compare(entry).lostWrites("")
	other := anomaly.Violation{Anomaly: anomaly.LostCommit, Sentence: "A write of another case vanished."}
	entry.Result.Guarantees = []guarantees.Result{{Violation: &other}}
	if got := compare(entry).lostWrites(""); len(want) == 0 || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
