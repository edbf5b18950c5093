package services

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

var firstSeed = flag.Int("seed", 1, "first seed of each hunt")

func must(tb testing.TB, err error) {
	tb.Helper()
	if err != nil {
		tb.Fatal(err)
	}
}

// A bug has a target with options, and the fault families of which any one can trigger it. It has none if concurrency suffices.
type bug struct {
	name, target string
	triggers     []string
}

func (b bug) at(stage string) string { return b.target + ",stage=" + stage }

func absolute(tb testing.TB, path string) string {
	path, err := filepath.Abs(path)
	must(tb, err)
	return path
}

// serviceBugs returns the bugs of testdata.
func serviceBugs(tb testing.TB) (bugs []bug) {
	table, err := os.ReadFile("testdata/bugs.tsv")
	must(tb, err)
	for _, line := range strings.Split(strings.TrimSpace(string(table)), "\n")[1:] {
		columns := strings.Split(line, "\t")
		b := bug{name: columns[0], target: absolute(tb, "testdata/"+columns[1]) + ":bug=" + columns[0]}
		if columns[2] != "none" {
			b.triggers = strings.Split(columns[2], ",")
		}
		bugs = append(bugs, b)
	}
	return bugs
}

// A command is the rashomon of one checkout, and a directory in which it runs.
type command struct {
	testing.TB
	binary, dir string
}

func build(tb testing.TB, checkout string) command {
	c := command{tb, filepath.Join(tb.TempDir(), "rashomon"), tb.TempDir()}
	if output, err := exec.CommandContext(tb.Context(), "go", "build", "-C", checkout, "-o", c.binary, "./cmd/rashomon").CombinedOutput(); err != nil {
		tb.Fatalf("%v\n%s", err, output)
	}
	return c
}

// fresh returns the command with an empty directory.
func (c command) fresh(tb testing.TB) command { return command{tb, c.binary, tb.TempDir()} }

func (c command) prepare(args ...string) *exec.Cmd {
	process := exec.CommandContext(c.Context(), c.binary, args...)
	process.Dir = c.dir
	return process
}

// An ending is how a command has ended.
type ending struct {
	status    int
	output    string
	cpu, took time.Duration
}

func cpuOf(process *exec.Cmd) time.Duration {
	return process.ProcessState.UserTime() + process.ProcessState.SystemTime()
}

// run returns after a verdict.
func (c command) run(args ...string) ending {
	c.Helper()
	process, began := c.prepare(args...), time.Now()
	output, err := process.CombinedOutput()
	status := process.ProcessState.ExitCode()
	if status < 0 || status > 2 {
		c.Fatalf("%s: %v\n%s", process, err, output)
	}
	return ending{status, string(output), cpuOf(process), time.Since(began)}
}

// emptyTrial has the flags of a trial that does next to nothing.
var emptyTrial = []string{"--nemesis=none", "--duration=1s", "--rate=1"}

// compile builds what the trials of a target need.
func (c command) compile(target string) {
	c.Helper()
	c.fresh(c.TB).run(append([]string{"run", target, "--world=sim"}, emptyTrial...)...)
}

func (c command) hunt(target string, flags ...string) ending {
	c.Helper()
	return c.run(append([]string{"hunt", target, "--world=sim", fmt.Sprint("--seed=", *firstSeed)}, flags...)...)
}

// latest returns the directory of the latest run.
func (c command) latest() string {
	c.Helper()
	dir, err := filepath.EvalSymlinks(filepath.Join(c.dir, "runs", "latest"))
	must(c, err)
	return dir
}

// printTable prints rows of Markdown for benchmarks/results.
func printTable(rows [][]string) {
	for i, row := range rows {
		fmt.Println("| " + strings.Join(row, " | ") + " |")
		if i == 0 {
			fmt.Println(strings.Repeat("|---", len(row)) + "|")
		}
	}
}
