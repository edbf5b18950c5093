package codecoverage

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

func TestBorderingFunctionsComeFirst(t *testing.T) {
	const text = `package store
func (d *DB) run() {
	if full {
		d.engine.compact()
	}
	command(func() {
		backup()
	})
}
`
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "a.go"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	unreached := func(name string, size uint32) Function {
		return Function{Name: name, File: "a.go", Blocks: []Block{{20, 1, 21, 1, size}}}
	}
	p := Profile{Packages: []Package{{Path: "example.com/store", Dir: dir, Functions: []Function{
		{Name: "*DB.run", File: "a.go", Blocks: []Block{{2, 20, 3, 10, 1, 1}, {3, 10, 5, 3, 1}, {6, 2, 6, 17, 1, 1}, {6, 17, 8, 3, 1}}},
		unreached("backup", 50), unreached("*Unused.compact", 44), unreached("*DB.compact", 2),
	}}}}
	const bordering = "DB.compact (store/a.go:20, 2 statements, called by DB.run)"
	if got, want := fmt.Sprint(p.Summarize(1).Functions), "["+bordering+" backup (store/a.go:20, 50 statements) Unused.compact (store/a.go:20, 44 statements)]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	p.Packages[0].Dependency = true
	s := p.Summarize(1)
	if got, want := fmt.Sprint(s.Statements, s.Functions, s.Dependencies), "0 ["+bordering+"] [2 % of example.com/store]"; got != want {
		t.Errorf("as a dependency: got %s, want %s", got, want)
	}
}

func TestRareFunctions(t *testing.T) {
	logs := t.TempDir()
	var tally Tally
	add := func(trials int, ran ...int) {
		p := sample("", ran...)
		if err := p.Write(logs); err != nil {
			t.Fatal(err)
		}
		for range trials {
			tally.AddTrial(logs)
		}
	}
	want := func(want string) {
		t.Helper()
		if got := fmt.Sprint(tally.Report("").Rare); got != want {
			t.Errorf("after %d trials: got %s, want %s", tally.Trials, got, want)
		}
	}
	add(2, 0, 2)
	want("[]")
	add(18, 0)
	want("[g (store/a.go:7, 5 statements)]")

	// A tally of an earlier release has no counts.
	tally.Packages[0].Functions[0].Trials = 0
	campaign := Campaign(t.TempDir())
	if err := campaign.Save(&tally, 0); err != nil {
		t.Fatal(err)
	}
	loaded, err := campaign.Load("", 0)
	if err != nil {
		t.Fatal(err)
	}
	tally = *loaded
	add(1, 0, 2)
	want("[]")
}
