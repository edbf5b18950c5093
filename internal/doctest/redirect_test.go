package doctest

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

// TestHTTPClientsAndRedirects runs testdata/redirects_test.go on each HTTP client that users copy.
func TestHTTPClientsAndRedirects(t *testing.T) {
	testtier.Full(t, "compiles the clients")
	read := func(name string) string {
		text, err := os.ReadFile(filepath.Join(root, name))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	const dialStore = "\nvar dial = store.Dial\n"
	for name, client := range map[string]string{
		"guide":   readPage(t, "docs/containers.md").blocks[1].code + dialStore,
		"example": read("rashomontest/example_test.go") + dialStore,
		"init":    read("internal/command/internal/scaffold/templates/client_test.go.tmpl"),
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			files := []string{filepath.Join(dir, "client_test.go"), filepath.Join(dir, "redirects_test.go")}
			save(t, files[0], regexp.MustCompile(`(?m)^package \w+`).ReplaceAllString(client, "package client"))
			save(t, files[1], read("internal/doctest/testdata/redirects_test.go"))
			test := exec.CommandContext(t.Context(), "go", "test", "-vet=off", "-v", "-run=^TestRedirects$", files[0], files[1])
			if output, err := test.CombinedOutput(); err != nil || !strings.Contains(string(output), "--- PASS: TestRedirects") {
				t.Errorf("%v\n%s", err, output)
			}
		})
	}
}
