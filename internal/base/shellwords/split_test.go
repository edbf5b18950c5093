package shellwords

import (
	"slices"
	"testing"
)

func TestSplitUndoesJoin(t *testing.T) {
	words := []string{`{"a":"it's"}`, "", "plain", `^Test\.x$/^b c$`, "''", "é\n"}
	if got := Split(Join(words)); !slices.Equal(got, words) {
		t.Errorf("got %q, want %q", got, words)
	}
}
