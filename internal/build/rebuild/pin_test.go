package rebuild

import (
	"os"
	"path/filepath"
	"testing"
)

func TestPinnedProgramSurvivesTheNextBuild(t *testing.T) {
	path := filepath.Join(t.TempDir(), "program")
	build := func(text string) string {
		must(t, os.RemoveAll(path))
		must(t, os.WriteFile(path, []byte(text), 0o755))
		pinned, err := pin(path)
		must(t, err)
		return pinned
	}
	must(t, os.WriteFile(path+"-unused", nil, 0o755))
	for want, pinned := range map[string]string{"first": build("first"), "second": build("second")} {
		if text, err := os.ReadFile(pinned); string(text) != want {
			t.Errorf("the %s build has %q, %v", want, text, err)
		}
	}
	if _, err := os.Stat(path + "-unused"); err == nil {
		t.Error("a build that no process uses was kept")
	}
}
