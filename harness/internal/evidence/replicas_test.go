package evidence

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/harness/history"
)

// A log that forgets what was truncated has told it before.
func TestLogbook(t *testing.T) {
	at := func(index uint64, text string) history.Step {
		return history.Step{Type: history.Appended, Term: 1, Index: index, Text: text}
	}
	book := NewLogbook()
	book.add("n1", []history.Step{at(1, "a"), at(2, "b"), at(3, "c")}, true)
	book.add("n1", []history.Step{at(1, "a"), at(2, "d")}, true)
	got := book.add("n1", []history.Step{at(1, "a"), at(2, "d"), at(3, "e")}, true)
	want := []history.Step{at(1, "a"), at(2, "b"), at(3, "c"), {Type: history.Truncated, Index: 2}, at(2, "d"), at(3, "e")}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Error(diff)
	}
	if got = book.add("n1", nil, false); len(got) != len(want) {
		t.Errorf("what could not be read has become %v", got[len(want):])
	}
}

// Who has led, a system may say in its output only.
func TestWon(t *testing.T) {
	r := &Collector{Files: t.TempDir(), Elected: regexp.MustCompile(`I won (\w+)`)}
	logs := filepath.Join(r.Files, history.LogsDir, "n1")
	if err := errors.Join(os.MkdirAll(logs, 0o755), os.WriteFile(filepath.Join(logs, "stderr.log"), []byte("I run\nI won 3\nI lost 4\nI won 0x5"), 0o644)); err != nil {
		t.Fatal(err)
	}
	got, err := r.won("n1", nil)
	want := []history.Step{{Type: history.Led, Term: 3}, {Type: history.Led, Term: 5}}
	if diff := cmp.Diff(want, got); diff != "" || err != nil {
		t.Error(diff, err)
	}
}
