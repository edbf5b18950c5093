package command

import (
	"bytes"
	_ "embed"
	"errors"
	"fmt"
	"go/format"
	"os"
	"path/filepath"
	"runtime/debug"
	"strings"
	"text/template"
	"unicode"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/build/rebuild"
	"github.com/rashomon-io/rashomon/internal/diagnose/failedrun"
	"github.com/rashomon-io/rashomon/internal/diagnose/shrink"
	"github.com/rashomon-io/rashomon/reports"
)

//go:embed shrinktest.tmpl
var testText string

var testTemplate = template.Must(template.New("test").Parse(testText))

// A replayTest is what the template of a Go test is told.
type replayTest struct {
	Name, Data                    string // of the test, and of its directory in testdata
	Title, Sentence               string
	Target, Workload, World, Main string
	BuiltIn, Admitted             bool
	File                          bool // the installed command replays a target file
	InModule                      bool // Target is relative to the root of that file's module
}

// useFile makes the test replay the manifest's target file with the installed command. That builds
// the simulation's runtime if needed, and keeps Rashomon out of the user's go.mod.
func (r *replayTest) useFile(m history.Manifest) {
	r.File, r.BuiltIn = true, false
	for dir := filepath.Dir(m.File); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			r.Target, r.InModule = strings.TrimPrefix(m.Asked(), dir+"/"), true
			return
		}
	}
}

// source is the test's own.
func (r replayTest) source() ([]byte, error) {
	var text bytes.Buffer
	if err := testTemplate.Execute(&text, r); err != nil {
		return nil, err
	}
	return format.Source(text.Bytes())
}

// testDir is the directory of the Go test for a shrunk run.
func testDir(run *history.Run) string { return filepath.Join(run.Dir, "test") }

// writeTest writes a Go test that replays the run, and a copy of that, into its directory.
func writeTest(from *failedrun.Run, result shrink.Result) (advice string, _ error) {
	run, v, target := result.Run, result.Violation, from.Manifest.Asked()
	words := strings.FieldsFunc(string(v.Anomaly), func(r rune) bool { return !unicode.IsLetter(r) })
	test := replayTest{
		Data: strings.Join(words, "-"), Sentence: reports.Clean(v.Sentence, 1000),
		Target: target, Workload: run.Manifest.Workload, World: run.Manifest.World, Admitted: result.Check.AsClaimed != checker.NotAsClaimed,
	}
	for _, word := range words {
		test.Name += strings.ToUpper(word[:1]) + word[1:]
	}
	if build, ok := debug.ReadBuildInfo(); ok {
		test.Main, test.BuiltIn = build.Path, build.Path == rebuild.Command
	}
	call, ofTest := from.Test()
	if test.BuiltIn = test.BuiltIn && !ofTest; test.BuiltIn && from.Manifest.File != "" {
		test.useFile(from.Manifest)
	}
	if test.Admitted && !test.BuiltIn {
		return "", fmt.Errorf("cannot write a test: the claim of %s allows this anomaly (%s), so the test would never fail", target, v.Anomaly)
	}
	if ofTest { // It replays its saved failures by itself.
		name := fmt.Sprintf("%s-%d", test.Data, run.Manifest.Seed)
		if err := result.WritePlan(filepath.Join(testDir(run), failedrun.SavedDir(call), name)); err != nil {
			return "", failureError{err}
		}
		return "copy its contents into the package of " + call.Name, nil
	}
	if test.Main == "" || test.Main == "command-line-arguments" {
		return "", errors.New("cannot write a test: it needs this program's import path, but the program was built from a list of files; build it as a package")
	}
	test.Title = fmt.Sprintf("%s: %s, with %s", test.Target, v.Anomaly, result.To)
	source, err := test.source()
	if err != nil {
		return "", failureError{fmt.Errorf("cannot generate the test: %w", err)}
	}
	dir := testDir(run)
	data := filepath.Join(dir, "testdata", test.Data)
	if err := result.WritePlan(data); err != nil {
		return "", failureError{err}
	}
	if err := os.WriteFile(filepath.Join(dir, strings.Join(words, "_")+"_test.go"), source, 0o666); err != nil {
		return "", failureError{err}
	}
	return "copy this package into your module", nil
}
