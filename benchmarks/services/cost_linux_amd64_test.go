package services

import (
	"bufio"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

var baseline = flag.String("baseline", "", "`directory` of a checkout to compare with")

// asExecutable returns a target file like the given one, in which the service is an executable instead of a Go package.
func asExecutable(b *testing.B, file string) string {
	dir := b.TempDir()
	service, copied := filepath.Join(dir, "service"), filepath.Join(dir, "executable.yaml")
	must(b, exec.CommandContext(b.Context(), "go", "build", "-o", service, "./testdata").Run())
	text, err := os.ReadFile(file)
	must(b, err)
	must(b, os.WriteFile(copied, []byte(strings.Replace(string(text), "go: .\n    args: [", "program: ["+service+", ", 1)), 0o600))
	return copied
}

// perSeed returns the processor time that each seed of a hunt adds to the first.
func (c command) perSeed(target string, seeds int, flags ...string) time.Duration {
	cost := func(seeds int) time.Duration {
		hunt := c.hunt(target, append(flags, "--parallel=1", fmt.Sprint("--seeds=", seeds))...)
		if hunt.status == 1 {
			c.Errorf("a correct service has failed:\n%s", hunt.output)
		}
		return hunt.cpu
	}
	return (cost(1+seeds) - cost(1)) / time.Duration(seeds)
}

// untilFound returns the processor time of a hunt that is interrupted when it reports a violation.
func (c command) untilFound(target string, seed int) time.Duration {
	hunt := c.prepare("hunt", target, "--parallel=1", "--seeds=100", fmt.Sprint("--seed=", seed))
	progress, err := hunt.StderrPipe()
	must(c, err)
	must(c, hunt.Start())
	interrupt := sync.OnceFunc(func() { must(c, hunt.Process.Signal(os.Interrupt)) })
	for lines := bufio.NewScanner(progress); lines.Scan(); {
		if strings.HasPrefix(lines.Text(), "examining ") {
			interrupt()
		}
	}
	if err := hunt.Wait(); err == nil {
		c.Errorf("the hunt from seed %d has found nothing", seed)
	}
	return cpuOf(hunt)
}

// costHeader begins the table that the benchmarks of costs share.
var costHeader = []string{"What", "Cost"}

// BenchmarkCost measures the processor time of hunts. With -baseline, that checkout runs at the same time, on another core.
func BenchmarkCost(b *testing.B) {
	postgres := absolute(b, "testdata/postgres-counter.yaml")
	redis := asExecutable(b, "testdata/redis-counter.yaml")
	measures := []struct {
		name string
		cost func(command) time.Duration
	}{
		{"An empty simulated trial over PostgreSQL, mean of 5 seeds", func(c command) time.Duration { return c.perSeed(postgres+":stage=right", 5, emptyTrial...) }},
		{"A simulated seed of a Go service over PostgreSQL, mean of 8", func(c command) time.Duration { return c.perSeed(postgres+":stage=right", 8) }},
		{"A simulated seed of executables over Redis, mean of 12", func(c command) time.Duration { return c.perSeed(redis+":stage=right", 12) }},
		{"Finding `retried-update`, median of 5 first seeds", func(c command) time.Duration {
			var costs []time.Duration
			for _, seed := range []int{1, 101, 201, 301, 401} {
				costs = append(costs, c.untilFound(postgres+":bug=retried-update", seed))
			}
			slices.Sort(costs)
			return costs[len(costs)/2]
		}},
	}
	versions := []command{build(b, "../..")}
	if *baseline != "" {
		versions = append(versions, build(b, *baseline))
	}
	costs := make([][]time.Duration, len(versions))
	var all sync.WaitGroup
	for _, version := range versions {
		version.compile(postgres)
		version.compile(redis)
	}
	for i, version := range versions {
		all.Go(func() {
			for _, m := range measures {
				costs[i] = append(costs[i], m.cost(version))
			}
		})
	}
	all.Wait()
	if b.Failed() {
		return
	}
	rows := [][]string{costHeader}
	for i, m := range measures {
		cost := fmt.Sprintf("%.1f CPU s", costs[0][i].Seconds())
		if *baseline != "" {
			cost += fmt.Sprintf(", or %.2f times the baseline", costs[0][i].Seconds()/costs[1][i].Seconds())
		}
		rows = append(rows, []string{m.name, cost})
	}
	printTable(rows)
}

// BenchmarkCycle measures the real time from the hunt for a bug to the confirmation of its fix, with default flags.
func BenchmarkCycle(b *testing.B) {
	c, planted := build(b, "../.."), serviceBugs(b)[0]
	c.compile(planted.target)
	hunt := c.hunt(planted.target)
	shrink := c.run("shrink", c.latest())
	confirm := c.run("run", "--replay", c.latest(), planted.at("right"))
	if hunt.status != 1 || shrink.status != 0 || !strings.Contains(confirm.output, "PASS: the fix is confirmed") {
		b.Fatal(hunt.output, shrink.output, confirm.output)
	}
	seconds := func(d time.Duration) string { return fmt.Sprintf("%.0f s", d.Seconds()) }
	printTable([][]string{
		costHeader,
		{"A default hunt for `" + planted.name + "` and its cause, once", seconds(hunt.took)},
		{"Shrinking that failure", seconds(shrink.took)},
		{"Confirming its fix", seconds(confirm.took)},
	})
}
