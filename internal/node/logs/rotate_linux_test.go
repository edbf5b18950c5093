package logs

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

func TestRotatorKeepsWhatEachOpenWrote(t *testing.T) {
	dir := t.TempDir()
	r := &Rotator{File: NewAntithesisFile(dir, 1)}
	_, path, _ := strings.Cut(r.Start(), "=")
	const script = `exec 3>"$0"; for text in tool worker; do printf 'server ' >&3; printf $text >"$0"; done`
	output, err := exec.CommandContext(t.Context(), "sh", "-c", script, path).CombinedOutput()
	r.Close()
	if err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	var got []string
	for _, path := range AntithesisFiles(dir) {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, string(text))
	}
	if want := []string{"server server ", "tool", "worker"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
