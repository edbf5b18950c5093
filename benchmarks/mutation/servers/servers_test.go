package main

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/benchmarks/mutation/mutant"
	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/overlay"
	"github.com/rashomon-io/rashomon/harness/history"
)

func TestEditsApply(t *testing.T) {
	for _, s := range servers {
		source, err := s.Source(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if _, err := s.Edited(source); err != nil {
			t.Error(err)
		}
	}
}

func TestMutantsAreComplete(t *testing.T) {
	seen := map[string]bool{}
	for _, s := range servers {
		for _, m := range s.Mutants {
			if seen[m.Name] || !strings.HasPrefix(m.Name, s.Name+"-") {
				t.Errorf("mutant %q needs a unique name that starts with %q", m.Name, s.Name+"-")
			}
			seen[m.Name] = true
			if len(m.Edits) == 0 || slices.Contains([]string{m.Bug, m.Source, m.Trial.Nemesis, m.Trial.Flags, m.Trial.Symptom}, "") {
				t.Errorf("mutant %s needs edits, a description, a source and a trial", m.Name)
			}
			if _, err := regexp.Compile(m.Trial.Symptom); err != nil {
				t.Errorf("mutant %s: %v", m.Name, err)
			}
			for _, edit := range m.Edits {
				if strings.Count(strings.ReplaceAll(edit.Replacement, "$0", edit.Anchor), "\n") != strings.Count(edit.Anchor, "\n") {
					t.Errorf("an edit of mutant %s changes the line numbers that site triggers name", m.Name)
				}
			}
		}
	}
}

// maxSeeds is how many seeds a scripted trial may need to show its symptom.
const maxSeeds = 8

// BenchmarkMutants reports the first seed at which each mutant's trial shows its symptom. It fails
// if there is none, or if the unmutated server does not pass with that seed.
func BenchmarkMutants(b *testing.B) {
	command := buildCommand(b)
	for _, s := range servers {
		for _, m := range s.Mutants {
			b.Run(m.Name, func(b *testing.B) {
				symptom := regexp.MustCompile(m.Trial.Symptom)
				matches := func(v anomaly.Violation) bool { return symptom.MatchString(string(v.Anomaly) + ": " + v.Sentence) }
				for seed := 1; seed <= maxSeeds; seed++ {
					result, _ := runTrial(b, command, s.Name+":mutant="+m.Name, m.Trial, seed)
					if result.AsClaimed != checker.NotAsClaimed || !slices.ContainsFunc(result.Violations, matches) {
						continue
					}
					if control, passed := runTrial(b, command, s.Name, m.Trial, seed); !passed {
						b.Errorf("seed %d does not pass without the mutant: %s", seed, control.Why())
					}
					b.ReportMetric(float64(seed), "seed")
					return
				}
				b.Errorf("none of %d seeds shows the symptom", maxSeeds)
			})
		}
	}
}

// buildCommand builds the command with the patched runtime, so that it need not rebuild itself for each seed.
func buildCommand(b *testing.B) string {
	command := filepath.Join(b.TempDir(), "servers")
	toolchain, err := overlay.Prepare(b.Context(), ".")
	if err != nil {
		b.Fatal(err)
	}
	if out, err := toolchain.Command(b.Context(), "build", "-o", command, ".").CombinedOutput(); err != nil {
		b.Fatalf("%v\n%s", err, out)
	}
	return command
}

func runTrial(b *testing.B, command, target string, trial mutant.Trial, seed int) (result checker.Result, passed bool) {
	dir := b.TempDir()
	defer os.RemoveAll(dir) // runs with large values would fill the disk before the benchmark ends
	return runTrialIn(b, dir, command, target, trial, seed)
}

func runTrialIn(b *testing.B, dir, command, target string, trial mutant.Trial, seed int) (result checker.Result, passed bool) {
	args := append([]string{"run", target, "--nemesis", trial.Nemesis, "--seed", fmt.Sprint(seed), "--dir", dir}, strings.Fields(trial.Flags)...)
	out, exit := exec.CommandContext(b.Context(), command, args...).CombinedOutput()
	if text, err := os.ReadFile(filepath.Join(dir, history.ResultFile)); err != nil || json.Unmarshal(text, &result) != nil {
		b.Fatalf("%s, seed %d has no result:\n%s", target, seed, out)
	}
	return result, exit == nil
}
