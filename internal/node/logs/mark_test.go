package logs

import (
	"strings"
	"testing"
)

func TestMarksAreReadBack(t *testing.T) {
	for title, starts := range map[string]bool{"start 2": true, "killed": false} {
		written := strings.TrimSpace(mark("n1", title))
		own, read := CutMark("half a li"+written, "n1")
		if own != "half a li" || read != written {
			t.Errorf("%q was cut into %q and %q", written, own, read)
		}
		if !IsMark(read, "n1") || !IsAnyMark(read) || IsMark(read, "n2") {
			t.Errorf("%q should be a mark of n1 only", read)
		}
		if _, timed := StartedAt(read, "n1"); IsStart(read, "n1") != starts || timed != starts {
			t.Errorf("%q: want a start: %t", read, starts)
		}
	}
	if own, read := CutMark("a line", "n1"); own != "a line" || read != "" {
		t.Errorf("a line without a mark was cut into %q and %q", own, read)
	}
}
