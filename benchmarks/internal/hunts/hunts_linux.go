package hunts

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"
)

const pollInterval = 200 * time.Millisecond

// A Hunt is a default hunt with one worker.
type Hunt struct {
	Binary, Target string
	Seed           int
}

// A Finding is a kind of violation, with the first seed that had it and the number of such seeds.
type Finding struct {
	Title, Sentence string
	Seed, Seeds     int
	Expected        bool
}

// A report is what a hunt prints with --json.
type report struct {
	Trials   int
	Findings []Finding

	Nondeterminism string
}

func (r report) unexpected() []Finding {
	return slices.DeleteFunc(slices.Clone(r.Findings), func(f Finding) bool { return f.Expected })
}

// A process is a hunt that has been started.
type process struct {
	*exec.Cmd
	stdout   bytes.Buffer
	progress string // the file that has its standard error
	ended    chan struct{}
}

func (h Hunt) start(tb testing.TB, flags ...string) *process {
	tb.Helper()
	args := append([]string{"hunt", h.Target, fmt.Sprint("--seed=", h.Seed), "--parallel=1", "--json"}, flags...)
	p := &process{Cmd: exec.CommandContext(tb.Context(), h.Binary, args...), ended: make(chan struct{})}
	p.Dir = tb.TempDir()
	p.progress = filepath.Join(p.Dir, "progress")
	stderr, err := os.Create(p.progress)
	if err != nil {
		tb.Fatal(err)
	}
	p.Stdout, p.Stderr = &p.stdout, stderr
	if err := errors.Join(p.Start(), stderr.Close()); err != nil {
		tb.Fatal(err)
	}
	go func() {
		_ = p.Wait() // The report has the outcome.
		close(p.ended)
	}()
	return p
}

func (p *process) printed() string {
	text, _ := os.ReadFile(p.progress) // start has created it
	return string(text)
}

// report waits for the hunt's end.
func (p *process) report(tb testing.TB) (r report) {
	tb.Helper()
	<-p.ended
	if err := json.Unmarshal(p.stdout.Bytes(), &r); err != nil || r.Trials == 0 {
		tb.Fatalf("the hunt has run no trial (%v):\n%s%s", err, p.printed(), &p.stdout)
	}
	return r
}

// Compile runs one seed, so that later hunts of the same program do not have to compile.
func (h Hunt) Compile(tb testing.TB) {
	tb.Helper()
	h.start(tb, "--seeds=1").report(tb)
}

// Alarms runs a number of seeds, and returns the findings that the claim does not allow.
func (h Hunt) Alarms(tb testing.TB, seeds int) []Finding {
	tb.Helper()
	p := h.start(tb, fmt.Sprint("--seeds=", seeds), "--keep-going")
	r := p.report(tb)
	if r.Trials < seeds {
		tb.Fatalf("the hunt has run only %d of %d seeds:\n%s%s", r.Trials, seeds, p.printed(), &p.stdout)
	}
	return r.unexpected()
}

// Replay runs a number of seeds and replays each. It returns how many it has replayed, and the first difference.
func (h Hunt) Replay(tb testing.TB, seeds int) (replayed int, difference string) {
	tb.Helper()
	r := h.start(tb, fmt.Sprint("--seeds=", seeds), "--keep-going", "--repeat-every=1", "--world=sim").report(tb)
	return r.Trials, r.Nondeterminism
}

// A Limit says when a hunt is stopped.
type Limit struct {
	// Budget is the processor time of the hunt and its descendants.
	Budget time.Duration
}

var newsLine = regexp.MustCompile(`(?m)^\s*seed (\d+): (.*)\n`)

// firstIn returns the first violation in a hunt's progress that stops it, or nil.
func firstIn(progress string) *Finding {
	for _, match := range newsLine.FindAllStringSubmatch(progress, -1) {
		title := match[2]
		if strings.HasSuffix(title, " (allowed)") || strings.HasSuffix(title, " (known)") {
			continue
		}
		return &Finding{Title: title, Seed: number(match[1]), Seeds: 1}
	}
	return nil
}

// First returns the first violation that the claim does not allow, or nil, and the processor time until then.
// It stops the hunt before that shrinks the run or looks for its cause.
func (h Hunt) First(tb testing.TB, limit Limit) (found *Finding, took time.Duration) {
	tb.Helper()
	p := h.start(tb)
	found, took = p.await(limit)
	_ = p.Process.Signal(os.Interrupt) // It may have ended.
	for _, f := range p.report(tb).unexpected() {
		if found != nil && f.Title == found.Title {
			found.Sentence = f.Sentence
		}
	}
	return found, took
}

// Summary is like First, but lets a hunt that has found a violation finish, and returns what it prints.
func (h Hunt) Summary(tb testing.TB, limit Limit, flags ...string) (found *Finding, summary string) {
	tb.Helper()
	p := h.start(tb, append(flags, "--json=false")...)
	if found, _ = p.await(limit); found == nil {
		_ = p.Process.Signal(os.Interrupt) // It may have ended.
	}
	<-p.ended
	return found, p.stdout.String()
}

// await waits for the first violation that stops a hunt, or for its limit.
func (p *process) await(limit Limit) (found *Finding, took time.Duration) {
	for running := true; running && found == nil; {
		select {
		case <-time.After(pollInterval):
			took = max(took, processorTime(p.Process.Pid))
		case <-p.ended:
			took = p.ProcessState.UserTime() + p.ProcessState.SystemTime()
			running = false
		}
		if took > limit.Budget {
			break
		}
		found = firstIn(p.printed())
	}
	return found, took
}

// Median returns the median in whole seconds, or "" if there are no times.
func Median(times []time.Duration) string {
	if len(times) == 0 {
		return ""
	}
	sorted := slices.Sorted(slices.Values(times))
	lower, upper := sorted[(len(sorted)-1)/2], sorted[len(sorted)/2]
	return fmt.Sprintf("%.0f", (lower+upper).Seconds()/2)
}
