package rebuild

import (
	"debug/elf"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

func TestBuildIsStaticWhateverGOFLAGS(t *testing.T) {
	testtier.Full(t, "builds a program")
	for _, flags := range []string{"-race", "-asan", "-msan", "-buildmode=pie -linkshared"} {
		t.Setenv("GOFLAGS", flags)
		dir := t.TempDir()
		source, binary := filepath.Join(dir, "main.go"), filepath.Join(dir, "main")
		must(t, os.WriteFile(source, []byte("package main\nfunc main() {}\n"), 0o600))
		kind := Kind{GOOS: "linux", GOARCH: runtime.GOARCH}.inherit(nil)
		must(t, Program{Path: source, In: dir}.compile(t.Context(), kind, binary, t.TempDir()))
		file, err := elf.Open(binary)
		must(t, err)
		if slices.ContainsFunc(file.Progs, func(p *elf.Prog) bool { return p.Type == elf.PT_INTERP }) {
			t.Errorf("GOFLAGS=%s: the program is linked dynamically", flags)
		}
		must(t, file.Close())
	}
}
