package typedmodel

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/shellwords"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
)

// CheckFlag is the flag of go test with which a test checks a saved run against its model.
const CheckFlag = "rashomon.check"

// CheckCommand returns the command that checks a run again, in the test that recorded it.
func CheckCommand(run *history.Run) string {
	dir, err := filepath.Abs(run.Dir) // A test runs in its package's directory.
	if err != nil {
		dir = run.Dir
	}
	m := run.Manifest
	own := slices.DeleteFunc(slices.Clone(m.TestFlags), func(flag string) bool { return strings.HasPrefix(flag, "-rashomon.") })
	call := caller.Call{Test: m.Source.Test, Name: cmp.Or(m.Test, "TestName"), Flags: slices.Insert(own, 0, "-"+CheckFlag+"="+dir)}
	call.Package = cmp.Or(call.Package, ".")
	return shellwords.Join(call.GoTest())
}
