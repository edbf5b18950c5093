package doctest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestRecentVersionsDifferFromTheRequirements(t *testing.T) {
	const list = ".ci/recent-versions"
	text, err := os.ReadFile(filepath.Join(root, list))
	if err != nil {
		t.Fatal(err)
	}
	unlisted := directRequirements(t)
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, "#") {
			continue
		}
		required, version, _ := strings.Cut(strings.TrimSpace(line), " ")
		switch {
		case unlisted[required] == "" || !strings.HasPrefix(version, "v"):
			t.Errorf("%s has %q; want a direct requirement of go.mod, once and with a version", list, line)
		case unlisted[required] == version:
			t.Errorf("go.mod already requires %s %s; remove it from %s", required, version, list)
		}
		delete(unlisted, required)
	}
}
