package doctest

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/rashomon-io/rashomon/targets/fromfile"
)

func TestGuideTargetIsValid(t *testing.T) {
	blocks := readPage(t, "docs/any-language.md").blocks
	i := slices.IndexFunc(blocks, func(b block) bool { return b.language == "yaml" })
	if i < 0 {
		t.Fatal("docs/any-language.md has no target file")
	}
	path := filepath.Join(t.TempDir(), "store.yaml")
	if err := os.WriteFile(path, []byte(blocks[i].code), 0o666); err != nil {
		t.Fatal(err)
	}
	target, err := fromfile.Target(path)
	if err != nil || len(target.Notes) > 0 {
		t.Errorf("error %v, notes %q", err, target.Notes)
	}
}
