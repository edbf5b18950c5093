package reports

import (
	"strings"
	"testing"

	"github.com/mattn/go-runewidth"
)

func TestTableBreaksAWordThatDoesNotFit(t *testing.T) {
	const columns, letters = 120, 300
	var text strings.Builder
	WriteTable(&text, []string{"system", "example"}, [][]string{{"raft:bug=stale-follower", strings.Repeat("é", letters)}})
	table := text.String()
	for line := range strings.SplitSeq(table, "\n") {
		if width := runewidth.StringWidth(line); width > columns {
			t.Fatalf("a line takes %d columns:\n%s", width, table)
		}
	}
	if strings.Count(table, "é") != letters || !strings.Contains(table, "raft:bug=stale-follower") {
		t.Errorf("the table has lost text, or has broken a word that fits:\n%s", table)
	}
}
