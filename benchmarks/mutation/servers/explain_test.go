package main

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/benchmarks/mutation/mutant"
	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/cluster/sim/overlay"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/pool"
	"github.com/rashomon-io/rashomon/harness/spec"
	"github.com/rashomon-io/rashomon/internal/feature/failedrun"
	"github.com/rashomon-io/rashomon/internal/feature/worker"
	"github.com/rashomon-io/rashomon/internal/world/codecoverage"
	"github.com/rashomon-io/rashomon/internal/world/inspect"
)

var (
	explainFor = flag.Duration("explain-for", 10*time.Minute, "time limit of each explanation")
	keepIn     = flag.String("keep-in", "", "directory in which BenchmarkExplain keeps its runs")
)

// BenchmarkExplain explains the first failing seed of each mutant's scripted trial. It reports the window's share of the
// run, whether the edited code ran in the window, in what share of the run that code ran at all, and the rank of an edited
// function, or 0.
func BenchmarkExplain(b *testing.B) {
	command := buildCommand(b)
	for _, s := range servers {
		for _, m := range s.Mutants {
			b.Run(m.Name, func(b *testing.B) {
				dir := failingRun(b, command, s, m)
				out, _ := exec.CommandContext(b.Context(), command, "explain", dir, "--for", explainFor.String()).Output() // the file has the result
				e, err := failedrun.ReadExplanation(dir)
				if err != nil {
					b.Fatal(err)
				}
				failing, err := failedrun.Load(dir, "")
				if err != nil {
					b.Fatal(err)
				}
				slot := failing.Slot()
				functions, ran := editedCode(b, s, m, timeline(b, command, dir, slot))
				var inWindow, slots, width float64
				for _, part := range e.Window() {
					width += float64(part.To - part.From)
					if ran.Next(inspect.SlotAt(part.From, slot)) <= inspect.SlotAt(part.To-1, slot) {
						inWindow = 1
					}
				}
				var times []string
				for i := ran.Next(1); i < codecoverage.NumSlots; i = ran.Next(i + 1) {
					slots, times = slots+1, append(times, (time.Duration(i-1)*slot).Round(time.Millisecond).String())
				}
				b.Logf("edited %v, which ran at %v\n%s", functions, times[:min(len(times), 20)], out)
				b.ReportMetric(100*width/float64(e.Length), "%window")
				b.ReportMetric(inWindow, "in-window")
				b.ReportMetric(100*slots/codecoverage.NumSlots, "%ran")
				b.ReportMetric(float64(1+slices.IndexFunc(e.Lines, func(l history.SuspectLine) bool {
					return slices.Contains(functions, path.Base(l.File)+" "+l.Function[strings.LastIndex(l.Function, ".")+1:])
				})), "rank")
			})
		}
	}
}

// failingRun returns the directory of the first seed with which a mutant's trial fails.
func failingRun(b *testing.B, command string, s server, m mutant.Mutant) string {
	b.Helper()
	parent := *keepIn
	if parent == "" {
		parent = b.TempDir()
	}
	dir := filepath.Join(parent, m.Name)
	for seed := 1; seed <= maxSeeds; seed++ {
		if err := os.RemoveAll(dir); err != nil {
			b.Fatal(err)
		}
		if result, _ := runTrialIn(b, dir, command, s.Name+":mutant="+m.Name, m.Trial, seed); result.AsClaimed == checker.NotAsClaimed {
			return dir
		}
	}
	b.Fatalf("none of %d seeds fails", maxSeeds)
	return ""
}

// timeline replays a run, and returns when it executed each block.
func timeline(b *testing.B, command, dir string, slot time.Duration) []codecoverage.Execution {
	b.Helper()
	workers, err := worker.NewPool(b.Context(), pool.Binary{Path: command, Arguments: []string{pool.Word, "servers"}, Env: overlay.Environment}, 1, time.Hour)
	if err != nil {
		b.Fatal(err)
	}
	defer workers.Close() // It only removes temporary files.
	outcome := workers.Inspect(spec.Trial{Replay: dir}, &inspect.Plan{Slot: slot})
	all, err := codecoverage.ReadTimeline(outcome.Dir)
	if err != nil || outcome.Err != nil {
		b.Fatal(err, outcome.Err)
	}
	return all
}

// editedCode returns the functions that a mutant edits, as "FILE NAME", and when the rarest block of its edits ran. If an edit
// begins no block that ran before the violation, the one before it counts.
func editedCode(b *testing.B, s server, m mutant.Mutant, all []codecoverage.Execution) (functions []string, ran codecoverage.Slots) {
	b.Helper()
	source, err := s.Source(b.Context())
	if err != nil {
		b.Fatal(err)
	}
	fewest := codecoverage.NumSlots + 1
	for _, edit := range m.Edits {
		text, err := os.ReadFile(filepath.Join(source, edit.File))
		if err != nil {
			b.Fatal(err)
		}
		before, _, _ := strings.Cut(string(text), edit.Anchor)
		first := strings.Count(before, "\n") + 1
		last := first + strings.Count(strings.TrimRight(edit.Anchor, "\n"), "\n")
		blocks, latest := map[codecoverage.Place]codecoverage.Slots{}, 0
		for _, e := range all {
			e.Slots = e.Slots.Until(codecoverage.NumSlots - 2) // the last slot is after the violation
			if path.Join(e.Package, e.File) == path.Join(s.Module, edit.File) && int(e.Line) <= last && e.Slots.Count() > 0 {
				slots := blocks[e.Place]
				slots.AddAll(e.Slots)
				blocks[e.Place], latest = slots, max(latest, int(e.Line))
			}
		}
		for place, slots := range blocks {
			if int(place.Line) < min(first, latest) {
				continue
			}
			name, count := fmt.Sprint(place.File, " ", place.Function[strings.LastIndex(place.Function, ".")+1:]), slots.Count()
			if slots.Next(0) == 0 { // while the cluster started
				count--
			}
			if !slices.Contains(functions, name) {
				functions = append(functions, name)
			}
			if count > 0 && count < fewest {
				ran, fewest = slots, count
			}
		}
	}
	return functions, ran
}
