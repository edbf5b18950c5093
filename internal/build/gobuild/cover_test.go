package gobuild

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSplitCoverFlags(t *testing.T) {
	for flags, want := range map[string]string{
		"-tags x":                "[-tags x]  true",
		"-cover -v":              "[-v]  true",
		"-cover=false":           "[]  false",
		"-coverpkg all -tags=x":  "[-tags=x] all true",
		"--coverpkg=a/...,b -v ": "[-v] a/...,b true",
	} {
		rest, patterns, enabled := splitCoverFlags(strings.Fields(flags))
		if got := fmt.Sprintf("%v %s %t", rest, patterns, enabled); got != want {
			t.Errorf("%s: got %q, want %q", flags, got, want)
		}
	}
}

func TestWithAntithesis(t *testing.T) {
	for goflags, want := range map[string]string{"-tags=x": "[-v -tags=enable_antithesis_sdk,x]", "-tags=no_antithesis_sdk": "[-v]"} {
		if got := fmt.Sprint(withAntithesis(goflags, []string{"-v"})); got != want {
			t.Errorf("%s: got %s, want %s", goflags, got, want)
		}
	}
}

func TestStatefulImports(t *testing.T) {
	var packages []listed
	main := listed{ImportPath: "main"}
	for _, library := range [][2]string{
		{"gossip", `l, err := net.ListenUDP("udp", a)`},
		{"wal", "f.Sync()\nos.Rename(a, b)"},
		{"rpc", "// l, _ := net.Listen(a)\nfunc Serve(l net.Listener) { net.Dial(a) }"},
		{"log", "f.Sync()"},
		{"indirect", "net.Listen(a)"},
	} {
		p := listed{ImportPath: library[0], Dir: t.TempDir(), GoFiles: []string{"a.go"}}
		p.Module.Path = p.ImportPath
		if err := os.WriteFile(filepath.Join(p.Dir, "a.go"), []byte(library[1]), 0o600); err != nil {
			t.Fatal(err)
		}
		packages = append(packages, p)
		if p.ImportPath != "indirect" {
			main.Imports = append(main.Imports, p.ImportPath)
		}
	}
	if got := fmt.Sprint(statefulImports(append(packages, main))); got != "[gossip wal]" {
		t.Errorf("got %s", got)
	}
}
