package logwatch

import (
	"slices"
	"strings"
	"testing"
)

func TestLongLinesDoNotCrowdOutTheCause(t *testing.T) {
	noise := slices.Repeat([]string{strings.Repeat("x", 900)}, 5)
	for cause, lines := range map[string][]string{
		"fatal: no member": slices.Concat(noise, []string{"fatal: no member"}),
		"panic: no member": slices.Concat([]string{"panic: no member"}, noise),
	} {
		if !slices.Contains(Shorten(FromCause(lines)), cause) {
			t.Errorf("%q is not quoted", cause)
		}
	}
}
