package consensus

import (
	"strings"
	"testing"
)

func TestCommitMerger(t *testing.T) {
	for _, c := range []struct{ name, trace, want string }{
		{"a growing log", "append 1 1 a,commit 1 1,append 1 2 b,commit 1 2,append 1 3 c", "append 1 1 a,append 1 2 b,append 1 3 c,commit 1 2"},
		{"an overwritten entry", "append 1 1 a,commit 1 1,append 1 1 b,commit 1 1", ""},
		{"a new term", "append 1 1 a,commit 1 1,append 2 2 b,commit 2 2", ""},
		{"a commit in a new term", "append 1 1 a,append 1 2 b,commit 1 1,commit 2 2", ""},
		{"a lower commit", "append 1 1 a,append 1 2 b,commit 1 2,commit 1 1", ""},
		{"a truncation", "append 1 1 a,commit 1 1,truncate 1 1,commit 1 1", ""},
		{"a restart", "append 1 1 a,commit 1 1,start 1 0,commit 1 1", ""},
		{"an invalid line", "commit 1 1,nonsense,commit 1 2", ""},
	} {
		var merger commitMerger
		for line := range strings.SplitSeq(c.trace, ",") {
			merger.add(line + "\n")
		}
		merger.flush()
		if c.want == "" {
			c.want = c.trace
		}
		if got := strings.ReplaceAll(merger.lines.String(), "\n", ","); got != c.want+"," {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}
