package inputs

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestChanges(t *testing.T) {
	file := filepath.Join(t.TempDir(), "server.py")
	record := func(contents string, values ...string) string {
		var r Recorder
		r.AddFile(file)
		for i, value := range values {
			r.AddValue(string(rune('a'+i)), value)
		}
		logs := t.TempDir()
		if err := errors.Join(os.WriteFile(file, []byte(contents), 0o600), r.Write(logs)); err != nil {
			t.Fatal(err)
		}
		return logs
	}
	damaged, newer := t.TempDir(), t.TempDir()
	for dir, text := range map[string]string{damaged: `{"version": 1, "inputs": [`, newer: `{"version": 2, "inputs": {"a": "other"}}`} {
		if err := os.WriteFile(filepath.Join(dir, File), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	const since = " changed since the run was recorded"
	recorded := record("old", "1", "1", "1", "1")
	for replayed, want := range map[string]string{
		record("old", "1"):                "",
		record("new", "1"):                file + " has" + since,
		record("old", "2", "2"):           "a and b have" + since,
		record("new", "2", "2", "2", "2"): file + ", a, b and 2 more inputs have" + since,
		t.TempDir():                       "",
		damaged:                           "",
		newer:                             "",
	} {
		if got := Changes(recorded, replayed); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
