package comparison

import (
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestSentencesAgreeWithTheCells(t *testing.T) {
	testtier.Full(t, "a simulated trial for each script")
	for want, s := range map[string]script{
		"store served reads but stopped writes after 4.5 s on the minority side, resumed writes after 2.0 s on the majority side,": {
			readsUntil: forever, writesUntil: 4500 * ms, writesFrom: 2 * time.Second,
		},
		"store served reads and writes on the minority side, lost":                                  {readsUntil: forever, writesUntil: forever, noFailover: true},
		"store stopped reads and writes on the minority side, stopped writes on the majority side,": {writesFrom: forever, noFailover: true},
	} {
		s.failure = refuses
		entry, _ := s.try(t)
		wantText(t, compare(entry), want)
	}
}

func TestRelapseCountsAsRecovery(t *testing.T) {
	testtier.Full(t, "a simulated trial for each way to fail")
	s := scripts["consensus"]
	s.relapses = 2 * time.Second
	for _, s.failure = range []string{refuses, hangs} {
		entry, _ := s.try(t)
		got := compare(entry).Systems[0].Cases[0].LongestRecovery
		if want := untilRelapse + s.relapses; (got - want).Abs() > timeout {
			t.Errorf("a store that %s recovered after %v, want %v", s.failure, got, want)
		}
	}
}

func TestPageHasNoEmptyColumnsOrRepeatedWitnesses(t *testing.T) {
	testtier.Full(t, "simulates a trial")
	s := scripts["killed"]
	s.failure = refuses
	entry, _ := s.try(t)
	page, err := NewPage("report.html", compare(entry))
	if err != nil {
		t.Fatal(err)
	}
	var heads []string
	for _, column := range page.Comparison.Grids[0].Columns {
		heads = append(heads, column.Group+" "+column.Name)
	}
	if got := strings.Join(heads, ","); got != "majority side read, write,no node served read, write,lost commits" {
		t.Errorf("a kill has no minority side, but the columns are %q", got)
	}
	shown := page.Systems[0].Violations
	for _, proof := range page.Comparison.Lost {
		shown = append(shown, proof.Violations...)
	}
	seen := map[string]bool{}
	for _, v := range shown {
		if seen[v.Places] {
			t.Errorf("this is shown twice: %s", v.Sentence)
		}
		seen[v.Places] = true
	}
	if len(page.Comparison.Lost) == 0 {
		t.Error("no lost commit is shown")
	}
}
