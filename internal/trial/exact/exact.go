// Package exact says whether a recorded run can be repeated from its seed, and what the repetition should show.
package exact

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"path/filepath"
	"reflect"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/textfile"
	"github.com/rashomon-io/rashomon/internal/runfiles"
)

// Manifest returns the manifest of a run. It returns false unless the run's seed has determined it, and its events
// have not been edited.
func Manifest(dir string) (history.Manifest, bool) {
	m, err := history.ReadManifest(dir)
	if err != nil || m.Request == nil {
		return m, false
	}
	if unfinished := m.Request.Events == ""; unfinished {
		return m, true
	}
	events, err := runfiles.EventsIn(filepath.Join(dir, history.NemesisFile))
	return m, err == nil && m.Request.Events == Digest(events)
}

// Digest returns a short digest of a value's JSON, or "" if it has none.
func Digest[T any](value T) string {
	text, err := json.Marshal(value)
	if err != nil {
		return ""
	}
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:8])
}

// Build returns the versions of Go and of this module, which determine what a seed means. It ignores the system under
// test, so that a fixed system gets the schedule that exposed its bug.
func Build() string { return build() }

var build = sync.OnceValue(func() string {
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return runtime.Version()
	}
	self := strings.TrimSuffix(reflect.TypeFor[checker.Result]().PkgPath(), "/checker")
	for _, module := range info.Deps {
		if module.Path == self {
			return runtime.Version() + " " + module.Version
		}
	}
	if info.Main.Path == self && info.Main.Version != "" && info.Main.Version != "(devel)" {
		return runtime.Version() + " " + strings.TrimSuffix(info.Main.Version, "+dirty")
	}
	return runtime.Version()
})

// Anomaly returns the anomaly that a replay of the run or plan in dir should show, if any.
func Anomaly(dir string) string {
	was, _ := history.ReadManifest(dir) // a list of faults has none
	var result checker.Result
	if textfile.ReadJSON(filepath.Join(dir, history.ResultFile), &result) != nil {
		return was.RecordedAnomaly
	}
	violations := result.Foremost(was.Claim)
	switch {
	case len(violations) == 0:
		return ""
	case was.RecordedAnomaly != "" && result.NotRecurred(was) == "":
		return was.RecordedAnomaly
	}
	return string(violations[0].Anomaly)
}
