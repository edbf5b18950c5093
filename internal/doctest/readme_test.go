package doctest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// CI runs the example, so the README's excerpt must not differ from it.
func TestReadmeQuotesItsExample(t *testing.T) {
	const example = "examples/containers/etcd_test.go"
	source, err := os.ReadFile(filepath.Join(root, example))
	if err != nil {
		t.Fatal(err)
	}
	for _, b := range readPage(t, "README.md").blocks {
		if _, test, found := strings.Cut(b.code, "func TestEtcd"); found && strings.Contains(string(source), test) {
			return
		}
	}
	t.Errorf("README.md does not have the TestEtcd of %s", example)
}
