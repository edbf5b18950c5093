// Package testlog carries what a Go test logs in a worker process, and whether it fails or is skipped there, to the
// user's test. The worker calls [Begin], its pool calls [Save], and the test calls [Read].
package testlog

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/lazy"
)

// File is the path of the log in a run directory. It exists only if there was something to report.
const File = history.LogsDir + "/test.log"

// A Status is how the test ended in a worker.
type Status string

// The statuses. A trial that finds a violation does not count as a failure here.
const (
	Passed  Status = "passed"
	Failed  Status = "failed"
	Skipped Status = "skipped"
)

// A Log is what the test did in one worker.
type Log struct {
	Status Status
	// Messages are those of t.Log, t.Error and the like, each with its file and line.
	Messages []string
	// Output has the other lines of the standard output and error.
	Output []string

	// failedLate means that the test failed only after the trial, in a deferred or cleanup function. Early is the
	// number of Messages before the trial's end.
	failedLate bool
	early      int
}

// The marks that a worker leaves in its output.
const (
	markPrefix = "rashomon-worker: "
	serving    = markPrefix + "serving"
	begins     = markPrefix + "the trial begins"
	ends       = markPrefix + "the trial has ended without a failure of the test"
	skipped    = markPrefix + "skipped by the user"
	ownFailure = markPrefix + "failed only to print the log"
)

const (
	header        = "rashomon-test-log 1 "
	outputHeading = "standard output and error:"
	indent        = "    "
	// maxBytes limits the messages of one trial, and also its other output.
	maxBytes = 1 << 20
)

// Begin marks the start of the trial in the log of a worker's test. The returned function ends the test, so that its
// cleanup functions run and the rest of its code does not. The log of a trial that has not passed is kept even without -v.
func Begin(t testing.TB) (end func(passed bool)) {
	fmt.Printf("\n%s\n", serving)
	if !t.Failed() { // The user's test has logged the earlier messages itself.
		_, _ = fmt.Fprintln(t.Output(), begins)
	}
	var ended, keepLog bool
	t.Cleanup(func() {
		switch {
		case t.Skipped() && !ended:
			fmt.Printf("\n%s\n", skipped)
		case keepLog && !t.Failed():
			fmt.Printf("\n%s\n", ownFailure)
			t.Fail()
		}
	})
	return func(passed bool) {
		ended, keepLog = !t.Skipped(), !passed
		if !t.Failed() {
			_, _ = fmt.Fprintln(t.Output(), ends)
		}
		t.SkipNow()
	}
}

var (
	// framing matches the lines that package testing and the pool print.
	framing = lazy.Regexp(`^ *(=== [A-Z]+ |--- (PASS|FAIL|SKIP): |` + markPrefix + `)|^(PASS|FAIL|)$|^coverage: |^\{"result":`)
	message = lazy.Regexp(`^( {4,})\S+:\d+: `)
)

// parse reads the standard output and error of a worker.
func parse(stdout, stderr string) Log {
	log := Log{Status: Passed}
	_, trial, isTest := strings.Cut(stdout, serving)
	switch {
	case !isTest:
		return log
	case strings.Contains(trial, "\n--- FAIL: ") && !strings.Contains(trial, ownFailure):
		log.Status = Failed
		if !strings.Contains(trial, begins) { // it may have failed before the trial
			trial = stdout
		}
	case strings.Contains(trial, skipped):
		log.Status = Skipped
	}
	margin := "" // of the message that the next line may continue
	for line := range strings.SplitSeq(trial, "\n") {
		start := message().FindStringSubmatch(line)
		switch {
		case strings.HasSuffix(line, begins):
			log.Messages, margin = nil, ""
		case strings.HasSuffix(line, ends):
			log.failedLate, log.early, margin = log.Status == Failed, len(log.Messages), ""
		case framing().MatchString(line):
			margin = ""
		case margin != "" && strings.HasPrefix(line, margin+indent):
			log.Messages[len(log.Messages)-1] += "\n" + line[len(margin):]
		case start != nil:
			margin = start[1]
			log.Messages = append(log.Messages, line[len(margin):])
		case strings.HasPrefix(line, indent): // from t.Output
			log.Messages = append(log.Messages, strings.TrimSpace(line))
		default:
			log.Output = append(log.Output, line)
		}
	}
	if stderr != "" {
		log.Output = append(log.Output, strings.Split(strings.TrimSuffix(stderr, "\n"), "\n")...)
	}
	return log
}

// Save writes the log of a worker to its run directory. It does nothing unless the worker has called [Begin].
// WithoutTrial returns the standard output of a worker of the same test that is given no trial.
func Save(dir, stdout, stderr string, withoutTrial func() (stdout string)) error {
	log := parse(stdout, stderr)
	if log.failedLate && log.Race() == "" && !blamesTrial(log.Messages[log.early:], withoutTrial) {
		log.Status, log.Messages = Passed, log.Messages[:log.early]
	}
	if log.Status == Passed && len(log.Messages)+len(log.Output) == 0 {
		return nil
	}
	lines := slices.Concat([]string{header + string(log.Status)}, limited(log.Messages), []string{outputHeading}, limited(log.Output))
	path := filepath.Join(dir, File)
	if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
		return err
	}
	return os.WriteFile(path, []byte(strings.Join(lines, "\n")+"\n"), 0o666)
}

// limited returns the first texts, up to about maxBytes. After half of that it leaves out repeated ones.
func limited(texts []string) (kept []string) {
	size, seen := 0, map[string]bool{}
	for _, text := range texts {
		if size > maxBytes || size > maxBytes/2 && seen[text] {
			continue
		}
		kept = append(kept, text)
		seen[text] = true
		size += len(text)
	}
	if more := len(texts) - len(kept); more > 0 {
		kept = append(kept, fmt.Sprintf("[… %d more were left out]", more))
	}
	return kept
}

// Read returns the log in a run directory. If there is none, its status is Passed.
func Read(dir string) Log {
	text, _ := os.ReadFile(filepath.Join(dir, File)) // most runs have none
	lines := strings.Split(strings.TrimSuffix(string(text), "\n"), "\n")
	status, known := strings.CutPrefix(lines[0], header)
	heading := slices.Index(lines, outputHeading)
	if dir == "" || !known || heading < 0 {
		return Log{Status: Passed}
	}
	log := Log{Status: Status(status), Output: lines[heading+1:]}
	for _, line := range lines[1:heading] {
		if last := len(log.Messages) - 1; last >= 0 && strings.HasPrefix(line, indent) {
			log.Messages[last] += "\n" + line
		} else {
			log.Messages = append(log.Messages, line)
		}
	}
	return log
}

// Race returns the first report of the race detector, or "".
func (l Log) Race() string {
	start := slices.Index(l.Output, "WARNING: DATA RACE")
	if start < 0 {
		return ""
	}
	report, _, _ := strings.Cut(strings.Join(l.Output[start:], "\n"), "\n==========")
	return report
}

// Failure says in a sentence why the test has failed. Package testing does not mark the messages that are errors.
func (l Log) Failure() string {
	distinct := slices.Compact(slices.Clone(l.Messages))
	switch {
	case l.Race() != "":
		return "the race detector found a data race in the test's process."
	case len(distinct) == 1:
		return "the test reported: " + distinct[0]
	case len(distinct) > 1:
		return "the test's own code reported an error; its messages are printed above, and saved in " + File + "."
	}
	return "the test's own code reported an error. If a node did so, the message is in that node's log."
}
