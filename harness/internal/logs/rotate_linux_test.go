package logs

import (
	"os"
	"slices"
	"strings"
	"testing"
)

func TestRotatorKeepsWhatEachOpenWrote(t *testing.T) {
	dir := t.TempDir()
	r := &Rotator{File: NewAntithesisFile(dir, 1)}
	_, path, _ := strings.Cut(r.Start(), "=")
	server, err := os.Create(path)
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	for _, text := range []string{"tool", "worker"} {
		if _, err := server.WriteString("server "); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	r.close()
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
