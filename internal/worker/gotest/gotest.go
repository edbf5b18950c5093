// Package gotest has what package rashomontest needs to know about go test.
package gotest

import (
	"flag"
	"os"
	"path/filepath"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
)

// RunsDir is the directory beside a test's source in which failed runs are kept.
const RunsDir = "rashomon-runs"

// RemoveRun removes a run directory, and its parent unless other runs are there.
func RemoveRun(t testing.TB, dir string) {
	if err := os.RemoveAll(dir); err != nil {
		t.Error(err)
	}
	parent := filepath.Dir(dir)
	latest := filepath.Join(parent, history.LatestLink)
	if _, err := os.Stat(latest); err != nil { // it pointed to dir
		_ = os.Remove(latest)
	}
	_ = os.Remove(parent)
}

// Artifacts reports whether the test runs with -artifacts.
func Artifacts() bool {
	set := flag.Lookup("test.artifacts")
	return set != nil && set.Value.String() == "true"
}

// ArtifactFlags returns the flags with which another process of this test binary keeps its artifacts beside this one's.
// That process must start in the same directory.
func ArtifactFlags() []string {
	if !Artifacts() {
		return nil
	}
	return []string{"-test.artifacts", "-test.outputdir=" + flag.Lookup("test.outputdir").Value.String()}
}

// DisableCache keeps go test from caching a pass, because a trial depends on more than the files,
// variables and flags that go test tracks. It looks at a file that exists now and is gone at the
// next run: the test binary. The path starts in the package's directory, or it would not be tracked.
func DisableCache() {
	dir, err := os.Getwd()
	if err != nil {
		return
	}
	binary, err := os.Executable()
	if err != nil {
		return
	}
	if relative, err := filepath.Rel(dir, binary); err == nil {
		_, _ = os.Stat(dir + string(filepath.Separator) + relative)
	}
}
