package doctest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestRecentVersionsListTheRequirements(t *testing.T) {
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
		if unlisted[required] == "" || !strings.HasPrefix(version, "v") {
			t.Errorf("%s has %q; want one line for each direct requirement of go.mod, with a version", list, line)
		}
		delete(unlisted, required)
	}
	for required := range unlisted {
		t.Errorf("%s lacks %s", list, required)
	}
}
