package hunt

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster/rebuild"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/internal/evidence"
	"github.com/rashomon-io/rashomon/harness/pool"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/base/frequency"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/base/plural"
	"github.com/rashomon-io/rashomon/internal/base/shellwords"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/feature/failedrun"
	"github.com/rashomon-io/rashomon/internal/feature/worker"
)

// TrialVariable is the environment variable that makes [Check] run one trial instead of hunting. Its
// value is a [spec.Trial] in JSON. If a test calls Check several times, the key "check" selects
// the call, counting from 1. The key "shrink", a duration such as "1m", shrinks a failure for that long.
const TrialVariable = failedrun.TrialVariable

// maxStackLines is how much of a panic a failure message shows.
const maxStackLines = 14

// requestedTrial returns the trial that TrialVariable or harness.ReplayVariable requests of this call,
// if any, and how long to shrink it.
func (c *checkCall) requestedTrial() (trial spec.Trial, shrink time.Duration, ok bool, err error) {
	value := os.Getenv(TrialVariable)
	if value == "" {
		trial.Replay = os.Getenv(harness.ReplayVariable)
		return trial, 0, trial.Replay != "", nil
	}
	var request failedrun.TrialRequest
	decoder := json.NewDecoder(strings.NewReader(value))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&request); err != nil {
		return trial, 0, false, fmt.Errorf("invalid %s (want the JSON from a failure message): %w", TrialVariable, err)
	}
	if request.Seed == 0 && request.Replay == "" {
		return trial, 0, false, fmt.Errorf(`invalid %s: it needs a "seed" or a "replay"`, TrialVariable)
	}
	if shrink, err = time.ParseDuration(cmp.Or(request.Shrink, "0")); err != nil || shrink < 0 {
		return trial, 0, false, fmt.Errorf(`invalid %s: "shrink" must be a duration such as "1m", not %q`, TrialVariable, request.Shrink)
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

// relative shortens a path within the package's directory.
func relative(path string) string { return worker.InPackage(worker.StartDir, path) }

// failureMessage describes the unexpected findings with all that a bug report needs.
func (c *checkCall) failureMessage(s *search, result Result, what string) string {
	var b strings.Builder
	row := func(label, value string) {
		if value != "" {
			oneline.Fprintf(&b, "  %-12s %s\n", label, value)
		}
	}
	for _, finding := range result.Findings {
		if finding.Expected {
			continue
		}
		violation, dir := finding.Violation, finding.Dir
		if finding.shrunk != nil {
			violation, dir = finding.shrunk.Violation, finding.ShrunkDir
		}
		oneline.Fprintf(&b, "%s %s: %s\n\n  %s\n\n", result.Target, what, violation.Title(), oneline.Text(violation.Sentence))
		b.WriteString(oneline.Lines(panicStack(finding.Dir)))
		if finding.Trial.Replay == "" {
			row("found by", fmt.Sprintf("%s (%d of %s)", shellwords.Join(finding.Trial.Flags()), finding.Seeds, plural.Count(result.Trials, "seed")))
		}
		for _, other := range finding.Others {
			row("also seen as", other.Title()+", in "+relative(other.Dir))
		}
		if shrunk := finding.shrunk; shrunk != nil {
			row("shrunk", fmt.Sprintf("from %v to %v; recurred %s", shrunk.From, shrunk.To, shrunk.Recurrence()))
		}
		if finding.similar.Counted() {
			row("similar runs", finding.similar.Best().String()+" fail")
		}
		if finding.Explanation != nil {
			row("cause", finding.Explanation.String()+"; see "+filepath.Join(finding.Dir, history.ReportFile))
		}
		row("faults", listFaults(dir))
		row("run", relative(dir))
		if _, err := os.Stat(filepath.Join(dir, history.ReportFile)); err == nil {
			row("report", filepath.Join(dir, history.ReportFile))
		}
		if finding.SavedDir != "" {
			row("saved in", relative(finding.SavedDir)+" (replayed first from now on; commit it as a regression test)")
			row("run again", c.command(spec.Trial{}))
		}
		row("reproduce", finding.Command)
		b.WriteString("\n")
	}
	determinism := "deterministic"
	if !s.workers.Binary.Repeats {
		determinism = "not deterministic"
	}
	fmt.Fprintf(&b, "%sworld %s (%s), %s %s/%s, rashomon %s",
		result.Summary(), c.trial.World.Name(), determinism, runtime.Version(), runtime.GOOS, runtime.GOARCH, moduleVersion())
	return b.String()
}

// notRunMessage describes a result whose trials could not be run, usually because the cluster did not start.
func notRunMessage(result Result) string {
	text := fmt.Sprintf("%s could not be tested: %s", result.Target, strings.Join(frequency.Ranked(result.NotRun), "\n"))
	if result.NotRunDir != "" {
		text += "\nlogs: " + filepath.Join(result.NotRunDir, history.LogsDir)
	}
	return text
}

// inconclusiveMessage describes trials of Run or Compare that neither passed nor violated the claim.
func inconclusiveMessage(ctx context.Context, result Result) string {
	reasons := slices.Concat(frequency.Ranked(result.Undecided), frequency.Ranked(result.Vacuous))
	if errors.Is(context.Cause(ctx), errTestTimeout) {
		reasons = append(reasons, errTestTimeout.Error()+"; raise it")
	}
	text := fmt.Sprintf("the trial of %s is inconclusive: %s\nseed: %d", result.Target, cmp.Or(strings.Join(reasons, "\n"), whyUndecided(ctx, result)), result.FirstSeed)
	if len(result.saved) > 0 {
		text += "\nreport: " + filepath.Join(cmp.Or(result.UndecidedDir, result.saved[0]), history.ReportFile)
	}
	return text
}

// panicStack returns the start of the stack trace that a crashed worker left, as an indented paragraph.
func panicStack(dir string) string {
	text, err := os.ReadFile(filepath.Join(dir, pool.CrashFile))
	_, stack, found := strings.Cut(string(text), "\ngoroutine ")
	if err != nil || !found {
		return ""
	}
	stack, _, _ = strings.Cut("goroutine "+stack, "\n\n")
	lines := strings.Split(strings.TrimSpace(stack), "\n")
	return "  " + strings.Join(lines[:min(len(lines), maxStackLines)], "\n  ") + "\n\n"
}

// maxListedFaults is the number of faults that a failure message lists.
const maxListedFaults = 6

// listFaults lists the first faults of a run with their times.
func listFaults(dir string) string {
	events, _ := evidence.ReadEvents(filepath.Join(dir, history.NemesisFile)) // the message is useful without them
	injected := xslices.Filter(events, func(e history.Event) bool { return e.Type == history.Inject })
	faults := xslices.Map(injected, func(e history.Event) string {
		return fmt.Sprintf("%s at %.3f s", strings.TrimSpace(e.Family+" "+strings.Join(e.Nodes, ",")), e.Time.Seconds())
	})
	if more := len(faults) - maxListedFaults; more > 0 {
		faults = append(faults[:maxListedFaults], fmt.Sprintf("and %d more", more))
	}
	return cmp.Or(strings.Join(faults, "; "), "none")
}

func moduleVersion() string {
	if info, ok := debug.ReadBuildInfo(); ok {
		if i := slices.IndexFunc(info.Deps, func(m *debug.Module) bool { return m.Path == rebuild.Module && m.Replace == nil }); i >= 0 {
			return info.Deps[i].Version
		}
	}
	return "(devel)"
}
