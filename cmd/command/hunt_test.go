package command

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/pool"
)

// trialIn is what became of a trial of which no operation was recorded.
func trialIn(t *testing.T, manifest history.Manifest, err error) tried {
	dir := t.TempDir()
	if err := history.WriteManifest(dir, manifest); err != nil {
		t.Fatal(err)
	}
	return tried{Outcome: pool.Outcome{Dir: dir, Err: err}, seed: 1}
}

// A simulated node that panics before the load begins has crashed. If the harness panics, that
// says nothing of the nodes.
func TestPanics(t *testing.T) {
	for _, ofNode := range []bool{true, false} {
		found := newFindings(t.TempDir())
		panics := &pool.Death{Status: "exit status 2", Words: "panic: no log", OfNode: ofNode}
		news, err := found.add(trialIn(t, history.Manifest{Target: "mystore", Virtual: true}, panics))
		if err != nil || found.broken() != ofNode || strings.Contains(news, "node crashed") != ofNode {
			t.Errorf("of a node: %t: %q, %v", ofNode, news, err)
		}
		if !ofNode && found.failed == "" {
			t.Error("no run directory is kept of what was not carried out")
		}
	}
}

// A run that was made small is told in place of the command that would do it.
func TestMadeSmall(t *testing.T) {
	found := newFindings(t.TempDir())
	found.sorts = []*finding{{title: "stale read", dir: "runs/found", smaller: "rashomon shrink runs/found"}}
	if text := found.text(harness.Target{Name: "mystore"}); !strings.Contains(text, "    shrink         rashomon shrink runs/found\n") {
		t.Error(text)
	}
	found.sorts[0].smallest = "runs/small"
	if text := found.text(harness.Target{Name: "mystore"}); !strings.Contains(text, "shrunk run     runs/small\n") || strings.Contains(text, "rashomon shrink") {
		t.Error(text)
	}
}

// What a trial has proven counts, though its cluster could not be removed; else there is no verdict.
func TestAViolationStaysProven(t *testing.T) {
	for _, conforms := range []checker.Conformance{checker.AsClaimed, checker.NotAsClaimed} {
		manifest := history.Manifest{Version: history.Version, Target: "mystore"}
		seed := trialIn(t, manifest, errors.New("a node's Run has not returned"))
		seed.Result = checker.Result{Verdict: checker.Invalid, AsClaimed: conforms, Violations: []anomaly.Violation{{Anomaly: anomaly.StaleRead}}}
		err := errors.Join(history.WriteRun(seed.Dir, &history.Run{Manifest: manifest}), history.WriteJSON(filepath.Join(seed.Dir, history.ResultFile), seed.Result))
		found := newFindings(t.TempDir())
		if _, addErr := found.add(seed); err != nil || addErr != nil || found.broken() != (conforms == checker.NotAsClaimed) || found.conclude(false) == nil {
			t.Errorf("%s: %v, %v; the hunt ends with %v", conforms, err, addErr, found.conclude(false))
		}
	}
}

// A seed's second trial that the end of the hunt has interrupted says nothing of the seed.
func TestAnInterruptedRepetitionIsNoDifference(t *testing.T) {
	found := newFindings(t.TempDir())
	first := trialIn(t, history.Manifest{Target: "mystore"}, nil)
	first.Result.AsClaimed = checker.AsClaimed
	first.again = &pool.Outcome{Err: context.Canceled}
	if _, err := found.add(first); err != nil || found.different != "" || found.twice != 0 {
		t.Errorf("%q, %v", found.different, err)
	}
}

func TestAHuntWithoutATrialIsNoPass(t *testing.T) {
	if err := newFindings("").conclude(false); !errors.Is(err, ErrUndecided) {
		t.Errorf("got %v", err)
	}
}

// Some mixes of faults let nobody answer. They say nothing of the seeds in which somebody did.
func TestSeedsThatTestedNothingAreNoVerdict(t *testing.T) {
	found := newFindings(t.TempDir())
	for i, want := range []error{ErrUndecided, nil} {
		seed := trialIn(t, history.Manifest{Target: "mystore"}, nil)
		seed.Result = checker.Result{Verdict: checker.Valid, AsClaimed: checker.AsClaimed}
		if i == 0 {
			seed.Result.AsClaimed, seed.Result.Vacuous = checker.Undecided, "None of 23 reads was acknowledged."
		}
		if _, err := found.add(seed); err != nil {
			t.Fatal(err)
		}
		if err := found.conclude(false); err != want {
			t.Errorf("after %d seeds: %v, want %v", i+1, err, want)
		}
	}
}

// Trials run in processes of another binary, but what is told to be called is what the user has.
func TestHuntNamesTheCommandThatWasCalled(t *testing.T) {
	binary, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.Symlink(binary, filepath.Join(dir, "mine")); err != nil {
		t.Fatal(err)
	}
	hunt := exec.CommandContext(t.Context(), "./mine", "hunt", "raft:reads=any", "--seeds", "1", "--seed", "1")
	hunt.Dir, hunt.Env = dir, append(os.Environ(), "RASHOMON_TEST_COMMAND=unnamed")
	told, err := hunt.Output()
	for _, want := range []string{"reproduce      ./mine run ", "shrink         ./mine shrink "} {
		if !strings.Contains(string(told), want) {
			t.Errorf("%v, %s\nwant %q", err, told, want)
		}
	}
}
