package hunting

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/base/shellwords"
	"github.com/rashomon-io/rashomon/internal/base/testflags"
	"github.com/rashomon-io/rashomon/internal/base/timespan"
	"github.com/rashomon-io/rashomon/internal/diagnose/failedrun"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/internal/worker"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
)

// requestedTrial returns the trial that failedrun.TrialVariable, -rashomon.trial or harness.ReplayVariable requests of this call,
// if any, and how long to shrink it.
func (c *checkCall) requestedTrial() (trial spec.Trial, shrink time.Duration, ok bool, err error) {
	value := os.Getenv(failedrun.TrialVariable)
	if value == "" && testFlags.trial != "" {
		trial, ok, err = c.savedTrial(testFlags.trial)
		return trial, 0, ok, err
	}
	if value == "" {
		trial.Replay = os.Getenv(harness.ReplayVariable)
		return trial, 0, trial.Replay != "", nil
	}
	var request failedrun.TrialRequest
	decoder := json.NewDecoder(strings.NewReader(value))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&request); err != nil {
		return trial, 0, false, fmt.Errorf("invalid %s (want the JSON from a report): %w", failedrun.TrialVariable, err)
	}
	if request.Seed == 0 && request.Replay == "" {
		return trial, 0, false, fmt.Errorf(`invalid %s: it needs a "seed" or a "replay"`, failedrun.TrialVariable)
	}
	shrink, err = timespan.Parse(cmp.Or(request.Shrink, "0"))
	if err != nil || shrink < 0 {
		return trial, 0, false, fmt.Errorf(`invalid %s: "shrink" must be a duration such as "1m", not %q`, failedrun.TrialVariable, request.Shrink)
	}
	return request.Trial, shrink, cmp.Or(request.Check, 1) == c.id.Call, nil
}

// command returns the go test command that runs only the trial, or the whole test if the trial is zero.
func (c *checkCall) command(trial spec.Trial) string {
	if trial.Seed == 0 && trial.Replay == "" {
		return shellwords.Join(c.id.GoTest())
	}
	trial.Replay = relative(trial.Replay)
	return failedrun.TestCommand(c.id, trial)
}

// savedTrial returns the trial of the saved failure whose name ends with the ID, if that belongs to this call.
func (c *checkCall) savedTrial(id string) (trial spec.Trial, ok bool, err error) {
	exists := false
	root := filepath.Join(worker.StartDir, failedrun.SavedRoot)
	_ = filepath.WalkDir(root, func(dir string, _ fs.DirEntry, _ error) error { // what cannot be read is reported as missing
		if savedID(dir) != id {
			return nil
		}
		exists = true
		if filepath.Dir(dir) == c.savedDir() {
			trial, err = failedrun.SavedTrial(dir)
			ok = err == nil
		}
		return nil
	})
	if !exists {
		err = fmt.Errorf("-%s: %s has no saved failure with the ID %q; on another machine, use the command in the run's report", trialFlag, relative(root), id)
	}
	return trial, ok, err
}

// savedID returns the last word in the name of a saved failure, which is a hash of its trial.
func savedID(dir string) string {
	name := filepath.Base(dir)
	return name[strings.LastIndexByte(name, '-')+1:]
}

// reproduce returns the shortest command that repeats a finding in this checkout.
func (c *checkCall) reproduce(finding Finding) string {
	switch {
	case c.fromSeed != 0 && (c.mode == ForRun || finding.SavedDir == ""):
		return c.shortCommand(seedFlag, fmt.Sprint(c.fromSeed))
	case finding.SavedDir != "":
		return c.shortCommand(trialFlag, savedID(finding.SavedDir))
	case testFlags.trial != "":
		return c.shortCommand(trialFlag, testFlags.trial)
	}
	return finding.Command
}

// shortCommand returns the command that runs the test with a flag, from the directory in which go test was started.
func (c *checkCall) shortCommand(name, value string) string {
	replaced := []string{seedFlag, trialFlag}
	if name == trialFlag {
		replaced = append(replaced, "rashomon.seeds", "rashomon.for", "rashomon.keep-going", "rashomon.repeat-every")
	}
	flags := slices.DeleteFunc(slices.Clone(c.id.Flags), func(word string) bool {
		given, _, _ := strings.Cut(strings.TrimLeft(word, "-"), "=")
		return slices.Contains(replaced, given)
	})
	words := []string{"go", "test", c.shortPackage(), "-run", c.id.Pattern()}
	if caller.BuildSetting("-race") == "true" {
		words = append(words, "-race")
	}
	return shellwords.Join(slices.Concat(words, c.id.BuildFlags(), []string{"-" + name + "=" + value}, testflags.GoTest(flags)))
}

// shortPackage returns the package's directory relative to that of the go command, or else its import path.
func (c *checkCall) shortPackage() string {
	started, _ := os.Readlink(fmt.Sprintf("/proc/%d/cwd", os.Getppid())) // only Linux has it
	switch dir := worker.InPackage(started, worker.StartDir); {
	case filepath.IsAbs(dir):
		return c.id.Package
	case dir == ".":
		return dir
	default:
		return "./" + dir
	}
}
