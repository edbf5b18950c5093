package reported

import (
	"flag"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/benchmarks/internal/hunts"
)

var (
	commandPath  = flag.String("command", "", "the rashomon binary that BenchmarkHunt measures (default: this checkout's)")
	budget       = flag.Duration("budget", 90*time.Second, "processor time for each hunt")
	correctSeeds = flag.Int("correct-seeds", 200, "number of seeds for each correct server")
)

var startingSeeds = []int{1, 101, 201}

// BenchmarkHunt hunts each bug from each starting seed, and each correct server, and prints tables. Its parts are named
// HALF/BUG/seed=SEED and correct/SERVER. Run it with -benchtime 1x -timeout 0.
func BenchmarkHunt(b *testing.B) {
	h := &hunter{binary: command(b), compiled: map[string]bool{}}
	table := readTable(b)
	found := []string{"| Half | Bugs found | Median CPU s of the successful hunts | Missed |", "|---|---|---|---|"}
	for _, half := range halves {
		bugs := slices.DeleteFunc(slices.Clone(table), func(r row) bool { return r.half != half })
		b.Run(half, func(b *testing.B) { found = append(found, h.huntHalf(b, half, bugs)) })
	}
	alarms := []string{"| Correct server | False alarms |", "|---|---|"}
	b.Run("correct", func(b *testing.B) {
		for _, service := range services {
			b.Run(service, func(b *testing.B) { alarms = append(alarms, h.huntCorrect(b, service)) })
		}
	})
	printTable(found)
	printTable(alarms)
}

func printTable(lines []string) {
	const headerLines = 2
	if len(lines) > headerLines {
		fmt.Printf("\n%s\n", strings.Join(lines, "\n"))
	}
}

// command returns the binary to measure.
func command(b testing.TB) string {
	if *commandPath != "" {
		return absolute(b, *commandPath)
	}
	binary := filepath.Join(b.TempDir(), "rashomon")
	if output, err := exec.CommandContext(b.Context(), "go", "build", "-C", "../..", "-o", binary, "./cmd/rashomon").CombinedOutput(); err != nil {
		b.Fatalf("building rashomon: %v\n%s", err, output)
	}
	return binary
}

func absolute(b testing.TB, path string) string {
	path, err := filepath.Abs(path)
	if err != nil {
		b.Fatal(err)
	}
	return path
}

type hunter struct {
	binary   string
	compiled map[string]bool // by service
}

// correct returns a hunt of a server without a bug.
func (h *hunter) correct(b *testing.B, service string) hunts.Hunt {
	return hunts.Hunt{Binary: h.binary, Target: absolute(b, service+"/target.yaml"), Seed: startingSeeds[0]}
}

// compile makes sure that no hunt of a server has to compile it.
func (h *hunter) compile(b *testing.B, service string) {
	if !h.compiled[service] {
		h.correct(b, service).Compile(b)
		h.compiled[service] = true
	}
}

// huntHalf returns the half's row of the table. A bug is found if most of its hunts find it.
func (h *hunter) huntHalf(b *testing.B, half string, bugs []row) string {
	var times []time.Duration
	var found, missed []string
	for _, bug := range bugs {
		var successes, failures int
		b.Run(bug.name, func(b *testing.B) {
			for _, seed := range startingSeeds {
				b.Run(fmt.Sprint("seed=", seed), func(b *testing.B) {
					if took, ok := h.huntBug(b, bug, seed); ok {
						times = append(times, took)
						successes++
					} else {
						failures++
					}
				})
			}
		})
		if successes > failures {
			found = append(found, bug.name)
		} else if failures > 0 {
			missed = append(missed, "`"+bug.name+"`")
		}
	}
	count := fmt.Sprintf("%d of %d", len(found), len(found)+len(missed))
	return fmt.Sprintf("| `%s` | %s | %s | %s |", half, count, hunts.Median(times), strings.Join(missed, ", "))
}

// huntBug prints the outcome of one hunt, and reports whether its first violation has the bug's symptom.
func (h *hunter) huntBug(b *testing.B, bug row, seed int) (took time.Duration, ok bool) {
	h.compile(b, bug.service)
	hunt := hunts.Hunt{Binary: h.binary, Target: absolute(b, bug.target), Seed: seed}
	found, took := hunt.First(b, hunts.Limit{Budget: *budget})
	outcome := "missed"
	if found != nil {
		ok = bug.hasSymptom(found.Title, found.Sentence)
		outcome = fmt.Sprintf("seed %d: %s, which fits the symptom", found.Seed, found.Title)
		if !ok {
			outcome = fmt.Sprintf("seed %d: %s, which DOES NOT FIT the symptom: %s", found.Seed, found.Title, found.Sentence)
		}
	}
	fmt.Printf("%-24s from seed %-3d %5.1f CPU s  %s\n", bug.name, seed, took.Seconds(), outcome)
	b.ReportMetric(took.Seconds(), "cpu-s")
	return took, ok
}

// huntCorrect returns the server's row of the table.
func (h *hunter) huntCorrect(b *testing.B, service string) string {
	alarms := 0
	for _, found := range h.correct(b, service).Alarms(b, *correctSeeds) {
		fmt.Printf("%s has an alarm in %d seeds, first in seed %d: %s: %s\n", service, found.Seeds, found.Seed, found.Title, found.Sentence)
		alarms += found.Seeds
	}
	b.ReportMetric(float64(alarms), "alarms")
	return fmt.Sprintf("| `%s` | %d in %d seeds |", service, alarms, *correctSeeds)
}
