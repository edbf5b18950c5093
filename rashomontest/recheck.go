package rashomontest

import (
	"context"
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/fileversion"
	"github.com/rashomon-io/rashomon/internal/base/oneline"
	"github.com/rashomon-io/rashomon/internal/describe/typedmodel"
	"github.com/rashomon-io/rashomon/internal/hunting/systemtest"
	"github.com/rashomon-io/rashomon/internal/results/summary"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
)

// savedRun is the directory that -rashomon.check names, or "".
var savedRun string

func init() {
	if testing.Testing() {
		flag.StringVar(&savedRun, typedmodel.CheckFlag, "", "check the run in this `directory` against the test's Model, instead of running trials")
	}
}

// recheck replaces a call of Run, Hunt or Compare. Only the call that recorded savedRun checks it, because the others
// may have other models.
func recheck[S Subject](t testing.TB, subjects ...S) {
	t.Helper()
	systems, _ := any(subjects).([]System) // Only a System has a Model.
	fatal := func(err error) {
		t.Helper()
		t.Fatal(oneline.Lines(fmt.Sprintf("-%s: %v", typedmodel.CheckFlag, err)))
	}
	run, err := history.ReadRun(savedRun)
	if err != nil {
		fatal(fmt.Errorf("%w; a relative path starts in the test's package", err))
	}
	m := run.Manifest
	switch {
	case m.Workload != typedmodel.Name:
		fatal(fmt.Errorf(`%s was not recorded with a Model; use "rashomon check"`, savedRun))
	case m.Test != "" && !strings.HasPrefix(m.Test+"/", t.Name()+"/"):
		fatal(fmt.Errorf("the run belongs to %s; select only that test:\n%s", m.Test, typedmodel.CheckCommand(run)))
	case m.Test != "" && m.Test != t.Name():
		t.Logf("the saved run belongs to the subtest %s", m.Test)
		return
	}
	if !isCall(t, max(m.Source.Test.Call, 1)) {
		return
	}
	i := slices.IndexFunc(systems, func(s System) bool { return s.Model != nil && (len(systems) == 1 || s.Name == m.Target) })
	if i < 0 {
		fatal(fmt.Errorf("the test has no Model for the system %q; set System.Model", m.Target))
	}
	brief, err := systems[i].checkSaved(t.Context(), run)
	if err != nil {
		fatal(err)
	}
	if brief.Verdict == summary.Pass {
		t.Logf("%s", brief.ForTest())
	} else {
		t.Error(brief.ForTest())
	}
}

// isCall counts a call, and reports whether it has the wanted number. The test fails if it ends before that call.
func isCall(t testing.TB, want int) bool {
	call, _ := caller.Begin(t)
	if call.Call == want {
		reached.Store(t.Name(), true)
	}
	if call.Call == 1 {
		t.Cleanup(func() {
			_, ok := reached.LoadAndDelete(t.Name())
			if !ok {
				t.Errorf("-%s: nothing was checked, because the run belongs to call %d of Run, Hunt or Compare, and the test made fewer", typedmodel.CheckFlag, want)
			}
		})
	}
	return call.Call == want
}

// reached has the names of the running tests that have made the call that recorded savedRun.
var reached sync.Map

// checkSaved leaves the directory unchanged, so that it keeps the verdict of the original values.
func (s System) checkSaved(ctx context.Context, run *history.Run) (summary.Summary, error) {
	if err := s.validate(false); err != nil {
		return summary.Summary{}, err
	}
	model, err := s.Model.rehearsed()
	if err != nil {
		return summary.Summary{}, fmt.Errorf("invalid System.Model: %w", err)
	}
	run.Manifest.Claim, err = s.claim()
	if err != nil {
		return summary.Summary{}, err
	}
	var stored checker.Result
	if fileversion.Read(filepath.Join(run.Dir, history.ResultFile), fileversion.Result, &stored) != nil {
		stored = checker.Result{Verdict: checker.Unknown} // An interrupted run has no result.
	}
	result := model.Recheck(ctx, run, checker.Options{Engine: checker.Engine(s.Engine)}, stored.Verdict)
	brief := systemtest.InGo(summary.Of(run, result), true)
	brief.Verbose = testing.Verbose()
	brief.Rows = append(systemtest.Advice(result), brief.Rows...)
	if stored.AsClaimed != "" && stored.AsClaimed != result.AsClaimed {
		brief.Keep("stored verdict", summary.Verdict(stored.AsClaimed)+", which the run's report still shows")
	}
	return brief, nil
}
