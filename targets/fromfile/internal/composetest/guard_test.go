package compose_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/targets/fromfile"
)

func TestComposeFilesHaveLimits(t *testing.T) {
	deep := "x-deep: " + strings.Repeat("[", 100) + strings.Repeat("]", 100)
	for name, files := range map[string]map[string]string{
		"main file":         {"compose.yaml": deep},
		"include":           {"compose.yaml": "include: [sub/a.yaml]", "sub/a.yaml": "include: ['${UNSET_NAME:-b}.yaml']", "sub/b.yaml": deep},
		"project directory": {"compose.yaml": "include: [{path: a.yaml, project_directory: sub}]", "a.yaml": "include: [b.yaml]", "sub/b.yaml": deep},
		"project directory with a default": {
			"compose.yaml": "include: [{path: a.yaml, project_directory: '${UNSET_NAME:-sub}'}]", "a.yaml": "include: [b.yaml]", "sub/b.yaml": deep,
		},
		"project directory from .env": {
			"compose.yaml": "include: [a.yaml]", ".env": "PLACE=sub",
			"a.yaml": "include: [{path: b.yaml, project_directory: $PLACE}]", "b.yaml": "include: [c.yaml]", "sub/c.yaml": deep,
		},
		"extends": {
			"compose.yaml": "services: {db: {extends: {file: sub/a.yaml, service: a}}}",
			"sub/a.yaml":   "services: {a: {extends: {file: b.yaml, service: b}}}", "sub/b.yaml": deep,
		},
	} {
		dir := t.TempDir()
		if err := os.Mkdir(filepath.Join(dir, "sub"), 0o777); err != nil {
			t.Fatal(err)
		}
		files["store.YAML"] = "name: x\ncompose: compose.yaml\nnodes: [db]\nclient: [client]\n"
		for path, content := range files {
			if err := os.WriteFile(filepath.Join(dir, path), []byte(content), 0o666); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := fromfile.Target(filepath.Join(dir, "store.YAML")); err == nil || !strings.Contains(err.Error(), "nested more than 64 levels") {
			t.Errorf("%s: got %v", name, err)
		}
	}
}
