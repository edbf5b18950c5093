package fromfile

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestEmptyValues(t *testing.T) {
	const start = "name: a\nclient: [sh]\n"
	for text, want := range map[string]string{
		"program: [sh, null]\n":                    "t.yaml:3:15: this list entry is empty",
		"program:\n- sh\n-\n":                      "this list entry is empty",
		"program: [sh, 'null']\nimage:\nclaims:\n": "<nil>",
	} {
		path := filepath.Join(t.TempDir(), "t.yaml")
		if err := os.WriteFile(path, []byte(start+text), 0o666); err != nil {
			t.Fatal(err)
		}
		if _, err := read(path); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
}

func TestEnvFilesThatComposeMisreads(t *testing.T) {
	for _, test := range []struct{ service, name, content, want string }{
		{"{image: a}", ".env", "A=1\rB=2\r", "carriage return alone"},
		{"{image: a}", ".env", "A\x00=\x001\x00", "not UTF-8"},
		{"{image: a, env_file: more.env}", "more.env", "A=1\rB=2\r", "carriage return alone"},
	} {
		_, err := composeTarget(t, "nodes: [db]", "services:\n  db: "+test.service, test.name, test.content)
		if !strings.Contains(fmt.Sprint(err), test.want) {
			t.Errorf("%s with %q: got %v, want %q", test.name, test.content, err, test.want)
		}
	}
}
