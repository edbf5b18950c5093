package reported

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/benchmarks/internal/hunts"
)

var summariesDir = flag.String("summaries", "", "a directory in which BenchmarkCause keeps the summaries")

// BenchmarkCause hunts each bug until one hunt finds it, and grades the cause in that hunt's summary. Its parts are named
// WORLD/BUG. Run it with -benchtime 1x -timeout 0.
func BenchmarkCause(b *testing.B) {
	h := &hunter{binary: command(b), compiled: map[string]bool{}}
	table := []string{"| World | Failures | Right | Wrong | No cause named |", "|---|---|---|---|---|"}
	for _, world := range []string{"sim", "process"} {
		graded := map[grade][]string{}
		b.Run(world, func(b *testing.B) {
			for _, bug := range readTable(b) {
				b.Run(bug.name, func(b *testing.B) {
					if summary := h.summaryOf(b, bug, world); summary != "" {
						g := bug.grade(summary)
						graded[g] = append(graded[g], "`"+bug.name+"`")
						fmt.Printf("%s in the world %s: %s\n%s\n", bug.name, world, g, summary)
					}
				})
			}
		})
		if total := len(graded[right]) + len(graded[wrong]) + len(graded[absent]); total > 0 {
			table = append(table, fmt.Sprintf("| `%s` | %d | %d | %s | %s |", world, total, len(graded[right]), listed(graded[wrong]), listed(graded[absent])))
		}
	}
	printTable(table)
}

func listed(names []string) string {
	if len(names) == 0 {
		return "0"
	}
	return fmt.Sprintf("%d (%s)", len(names), strings.Join(names, ", "))
}

// summaryOf returns what the first hunt prints that finds the bug, or "" if none does. In real time, there is only one hunt.
func (h *hunter) summaryOf(b *testing.B, bug row, world string) string {
	h.compile(b, bug.service)
	seeds := startingSeeds
	if world != "sim" {
		seeds = seeds[:1]
	}
	for _, seed := range seeds {
		hunt := hunts.Hunt{Binary: h.binary, Target: absolute(b, bug.target), Seed: seed}
		found, summary := hunt.Summary(b, hunts.Limit{Budget: *budget}, "--world="+world)
		if found == nil || !bug.hasSymptom(found.Title, strings.Join(strings.Fields(summary), " ")) {
			continue
		}
		if *summariesDir != "" {
			if err := os.WriteFile(filepath.Join(*summariesDir, world+"-"+bug.name+".txt"), []byte(summary), 0o600); err != nil {
				b.Fatal(err)
			}
		}
		return summary
	}
	fmt.Printf("%s was not found in the world %s\n", bug.name, world)
	return ""
}
