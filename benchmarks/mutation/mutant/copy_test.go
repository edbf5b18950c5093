package mutant

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func edited(t *testing.T, edits ...Edit) (map[string]string, error) {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "a.go"), []byte("package a\n\nvar ok = 1 < 2 && 1 < 3\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	return Library{Mutants: []Mutant{{Name: "m", Edits: edits}}}.Edited(dir)
}

func TestEditedExpandsReplacement(t *testing.T) {
	files, err := edited(t, Edit{"a.go", "1 < 2", "($mutant || $0)"})
	if err != nil {
		t.Fatal(err)
	}
	if want := `var ok = ((activeMutant == "m") || 1 < 2) && 1 < 3`; !strings.Contains(files["a.go"], want) {
		t.Errorf("a.go is %q, want it to contain %q", files["a.go"], want)
	}
	if got := files[switchFile]; !strings.HasPrefix(got, "package a\n") || !strings.Contains(got, Variable) {
		t.Errorf("%s is %q, want the switch in package a", switchFile, got)
	}
}

func TestEditedRejectsBadEdits(t *testing.T) {
	for want, edit := range map[string]Edit{
		"occurs 0 times": {"a.go", "1 < 4", "$mutant"},
		"occurs 2 times": {"a.go", "1 <", "$mutant"},
		"not guarded":    {"a.go", "1 < 2", "true"},
		"does not parse": {"a.go", "1 < 2", "($mutant"},
		"no such file":   {"b.go", "1 < 2", "$mutant"},
	} {
		if _, err := edited(t, edit); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%v: got error %v, want %q", edit, err, want)
		}
	}
}
