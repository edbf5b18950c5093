package command

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/hunt"
	"github.com/rashomon-io/rashomon/harness/pool"
	"github.com/rashomon-io/rashomon/internal/base/gocommand"
	"github.com/rashomon-io/rashomon/internal/base/shellwords"
	"github.com/rashomon-io/rashomon/internal/feature/diagnosis"
	"github.com/rashomon-io/rashomon/internal/feature/worker"
)

// loadSimulated loads a failing run that can be replayed exactly.
func loadSimulated(dir string, name anomaly.Name) (*diagnosis.Case, error) {
	if _, err := os.Stat(filepath.Join(dir, "seed.json")); err == nil {
		return nil, fmt.Errorf("%s is a failure that hunt.Check saved, not a run; run the test, and use the run that its failure message names", dir)
	}
	c, err := diagnosis.Load(dir, name)
	if err != nil {
		return nil, err
	}
	return c, diagnosis.CanInspect(c.Run.Manifest)
}

// workerFor returns the program that can replay a run: this one, or the test that recorded it, which exists until remove is called.
func (c Command) workerFor(command *cobra.Command, run *history.Run) (binary pool.Binary, remove func(), err error) {
	m := run.Manifest
	if test, ok := huntCheckOf(m); ok {
		if test.Dir, err = packageDir(command, test.Dir, run.Dir); err != nil {
			return binary, func() {}, err
		}
		if test.Call > 1 {
			fmt.Fprintln(command.ErrOrStderr(), "the test's earlier hunts are skipped and return an empty result; if it checks that, move this hunt to a test of its own")
		}
		test.Virtual, test.Progress = m.Virtual, command.ErrOrStderr()
		return worker.Test(command.Context(), test)
	}
	target, err := c.target(m.Asked())
	if err != nil && m.Test == "" {
		return binary, func() {}, fmt.Errorf("%s: %w; use the program that recorded it", run.Dir, err)
	}
	return replayingBinary(command, run, target)
}

// escapedInPattern matches what regexp.QuoteMeta has escaped.
var escapedInPattern = regexp.MustCompile(`\\(.)`)

// huntCheckOf returns the call of hunt.Check that recorded a run, as its reproduce command names that. The result's Dir is
// an import path.
func huntCheckOf(m history.Manifest) (test worker.TestOptions, ok bool) {
	words := shellwords.Split(m.Command) // VARIABLE=JSON go test PACKAGE -run PATTERN [BUILD FLAGS] [-args FLAGS]
	request, found := strings.CutPrefix(words[0], hunt.TrialVariable+"=")
	var call struct {
		Check int `json:"check"`
	}
	if !found || len(words) < 6 || strings.HasPrefix(words[3], "-") || json.Unmarshal([]byte(request), &call) != nil {
		return test, false
	}
	name := strings.ReplaceAll(strings.TrimSuffix(strings.TrimPrefix(words[5], "^"), "$"), "$/^", "/")
	test = worker.TestOptions{Dir: words[3], Name: escapedInPattern.ReplaceAllString(name, "$1"), Call: cmp.Or(call.Check, 1)}
	rest := words[6:]
	for ; len(rest) >= 2 && slices.Contains([]string{"-tags", "-ldflags"}, rest[0]); rest = rest[2:] {
		test.Build = append(test.Build, rest[:2]...)
	}
	if len(rest) > 0 && rest[0] == "-args" {
		test.Flags = rest[1:]
	}
	return test, true
}

// packageDir finds a package in the module that contains a run directory, or else in that of the working directory.
func packageDir(command *cobra.Command, importPath, runDir string) (string, error) {
	for _, in := range [...]string{filepath.Dir(filepath.Dir(runDir)), "."} {
		list := gocommand.New(command.Context(), "go", os.Environ(), "list", "-C", in, "-e", "-f", "{{.Dir}}", importPath)
		if output, err := list.Output(); err == nil && len(strings.TrimSpace(string(output))) > 0 {
			return strings.TrimSpace(string(output)), nil
		}
	}
	return "", fmt.Errorf("the run is from a test of %s; run this command in that package's module", importPath)
}
