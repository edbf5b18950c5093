package oneline

import (
	"errors"
	"strings"
	"testing"
)

func TestLineKeepsTheEndOfALongText(t *testing.T) {
	line := Line("run " + strings.Repeat("é", 100_000) + " --seed 7")
	if !strings.HasPrefix(line, "run é") || !strings.Contains(line, "é…é") || !strings.HasSuffix(line, "é --seed 7") || len(line) > 2100 {
		t.Errorf("got %d bytes that end with %q", len(line), line[len(line)-20:])
	}
}

func TestOnlyTheFormatStartsLines(t *testing.T) {
	var b strings.Builder
	Fprintf(&b, "%s %v %03d\n", "a\nb", errors.New("\x1b[2J"), 7)
	if got, want := b.String(), `a\nb \x1b[2J 007`+"\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got, want := Lines("a\r\n\tb\x00"), `a\r`+"\n\t"+`b\x00`; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
