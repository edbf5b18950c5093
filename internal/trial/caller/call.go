package caller

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/internal/base/project"
	"github.com/rashomon-io/rashomon/internal/base/testflags"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// Variable makes a test binary a worker. Its value is the path of an [Assignment].
const Variable = "RASHOMON_SERVE"

const assignmentFile = "assignment.json"

// A Call is one call of package rashomontest in a Go test, or one system of a comparison.
type Call struct {
	project.Test
	Name  string   // of the test
	Flags []string // the test's own, as [testflags.Own] returns them
}

func (c Call) key() string { return fmt.Sprint(c.Name, " ", c.Call) }

// Pattern returns the value of go test's -run flag that selects only the test.
func (c Call) Pattern() string {
	return "^" + strings.ReplaceAll(regexp.QuoteMeta(c.Name), "/", "$/^") + "$"
}

// Arguments make a test binary run only the test, without a timeout.
func (c Call) Arguments() []string {
	return append([]string{"-test.run", c.Pattern(), "-test.timeout", "0"}, c.Flags...)
}

// GoTest returns the words of the command that runs only the test.
func (c Call) GoTest() []string {
	return slices.Concat([]string{"go", "test", c.Package, "-run", c.Pattern()}, c.BuildFlags(), testflags.GoTest(c.Flags))
}

// An Assignment tells a worker which call to serve. The worker runs the test from its start. Earlier calls return
// their Results without running anything, and the assigned one receives a trial from a pool.Pool.
type Assignment struct {
	Version  int
	Call     Call
	Results  map[string]json.RawMessage
	Progress string    // a file to which the worker appends its progress, if any
	Cutoff   time.Time `json:",omitzero"` // as in Args
}

// calls records the calls of this process's running tests.
var calls = struct {
	sync.Mutex
	begun   map[string]bool
	results map[string]any
}{begun: map[string]bool{}, results: map[string]any{}}

// Begin registers a call. In a worker it also returns the assignment, which may be of another call.
func Begin(t testing.TB) (Call, *Assignment) {
	t.Helper()
	c := Call{Name: t.Name(), Flags: testflags.Own(), Test: project.Test{
		Package: testPackage(), Hunt: true, Call: 1, Tags: BuildSetting("-tags"), LDFlags: BuildSetting("-ldflags"),
	}}
	calls.Lock()
	defer calls.Unlock()
	for calls.begun[c.key()] {
		c.Call++
	}
	calls.begun[c.key()] = true
	t.Cleanup(func() { // with -count, the test runs again
		calls.Lock()
		defer calls.Unlock()
		delete(calls.begun, c.key())
		delete(calls.results, c.key())
	})
	path, assigned := os.Getenv(Variable), new(Assignment)
	if path == "" {
		return c, nil
	}
	if err := textfile.ReadJSON(path, assigned); err != nil {
		t.Fatalf("%s: %v", Variable, err)
	}
	if assigned.Is(c) {
		return assigned.Call, assigned // a worker is built with other flags than the user's test
	}
	return c, assigned
}

// Is reports whether c is the assigned call.
func (a *Assignment) Is(c Call) bool { return a.Call.key() == c.key() }

// Result decodes what an earlier call returned. It leaves result unchanged if the assignment is not from the test itself.
func (a *Assignment) Result(c Call, result any) { _ = json.Unmarshal(a.Results[c.key()], result) }

// Remember keeps the call's result for the workers of later calls.
func (c Call) Remember(result any) {
	calls.Lock()
	defer calls.Unlock()
	calls.results[c.key()] = result
}

// Assign writes the call's assignment to a directory, and returns the environment variable that names it.
func (c Call) Assign(dir, progress string, cutoff time.Time) (variable string, err error) {
	calls.Lock()
	defer calls.Unlock()
	a := Assignment{Version: 1, Call: c, Results: map[string]json.RawMessage{}, Progress: progress, Cutoff: cutoff}
	for key, result := range calls.results {
		if a.Results[key], err = json.Marshal(result); err != nil {
			return "", err
		}
	}
	encoded, _ := json.Marshal(a) // the rest is strings and numbers
	path := filepath.Join(dir, assignmentFile)
	return Variable + "=" + path, os.WriteFile(path, encoded, 0o600)
}

// BuildSetting returns a setting with which the running binary was built, such as "-tags".
func BuildSetting(key string) string {
	if info, ok := debug.ReadBuildInfo(); ok {
		return xslices.Find(info.Settings, func(setting debug.BuildSetting) bool { return setting.Key == key }).Value
	}
	return ""
}

// testPackage returns the import path of the package whose test is running, or "." if it is unknown.
func testPackage() string {
	info, ok := debug.ReadBuildInfo()
	if !ok || info.Path == "" || strings.HasPrefix(info.Path, "command-line-arguments") {
		return "."
	}
	return strings.TrimSuffix(info.Path, ".test")
}
