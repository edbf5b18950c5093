package command

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/checker/anomaly"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/harness/pool"
	"github.com/rashomon-io/rashomon/internal/testtier"
)

// Whatever is replayed, the test is a Go program that vet accepts as it is. All are of one
// package here, so that vet runs once.
func TestGeneratedTestsCompile(t *testing.T) {
	testtier.Full(t, "builds another module")
	dir, vet := t.TempDir(), []string{"vet"}
	for i, test := range []replayTest{
		{BuiltIn: true, World: "sim"},
		{BuiltIn: true, World: "process", Admitted: true},
		{Main: "example.com/mystore/trials"},
		{Test: "TestMyStore", Package: "replay_test"},
	} {
		test.Name, test.Data, test.Title, test.Sentence, test.Target, test.Workload = "StaleRead"+strconv.Itoa(i), "stale-read", "raft: stale read", "p1 read.", "raft:reads=local", "register"
		source, err := test.source()
		if err != nil {
			t.Fatal(err)
		}
		if test.Test != "" { // which is in the same package
			source = append(source, "\nfunc TestMyStore(*testing.T) {}\n"...)
		}
		file := filepath.Join(dir, "stale_read"+strconv.Itoa(i)+"_test.go")
		if err := os.WriteFile(file, source, 0o666); err != nil {
			t.Fatal(err)
		}
		vet = append(vet, file)
	}
	if told, err := exec.CommandContext(t.Context(), "go", vet...).CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, told)
	}
}

// Of candidates that violate now and then, no run directories pile up.
func TestOutcomesOfFailedCandidatesAreDiscarded(t *testing.T) {
	s := shrinking{found: anomaly.Violation{Anomaly: anomaly.StaleRead}, outcomes: map[*history.Run]*pool.Outcome{}}
	candidate := &history.Run{}
	stale := checker.Result{Verdict: checker.Invalid, Violations: []anomaly.Violation{{Anomaly: anomaly.StaleRead}}}
	if !s.keep(candidate, &pool.Outcome{Result: stale}) || len(s.outcomes) != 1 {
		t.Fatalf("%d outcomes are kept of one that violates", len(s.outcomes))
	}
	if s.keep(candidate, &pool.Outcome{}) || len(s.outcomes) != 0 {
		t.Errorf("%d outcomes are kept of one that does not", len(s.outcomes))
	}
}

// A search must not slide from what was found to something else.
func TestWhichViolationsAreAlike(t *testing.T) {
	logged := func(text string) anomaly.Violation {
		return anomaly.Violation{Anomaly: anomaly.LogPattern, Sentence: text}
	}
	for _, c := range []struct {
		a, b anomaly.Violation
		want bool
	}{
		{anomaly.Violation{Anomaly: anomaly.StaleRead, Key: "k1", Sentence: "p1 read"}, anomaly.Violation{Anomaly: anomaly.StaleRead, Key: "k2", Sentence: "p2 saw"}, true},
		{anomaly.Violation{Anomaly: anomaly.StaleRead}, anomaly.Violation{Anomaly: anomaly.LostCommit}, false},
		{anomaly.Violation{Anomaly: anomaly.Disorder, Part: "notes are short"}, anomaly.Violation{Anomaly: anomaly.Disorder, Part: "notes are seen"}, false},
		{logged("n1 logged: panic: index 7 of 3"), logged("n3 logged: panic: index 12 of 3"), true},
		{logged("n1 logged: fault at 0xc0000b4"), logged("n1 logged: fault at 0x7fe01"), true},
		{logged("n1 logged: panic: index 7 of 3"), logged("n1 logged: panic: closed"), false},
	} {
		if got := alike(c.a, c.b); got != c.want {
			t.Errorf("%+v and %+v: %t", c.a, c.b, got)
		}
	}
}

// Only who gained nothing for want of time is told to give more.
func TestShrinkingAdvises(t *testing.T) {
	large, small := &history.Run{Events: []history.Event{{Type: history.Inject}}}, &history.Run{}
	late := &shrinking{limit: time.Minute, late: true}
	if got := late.advice(large, large); got != "No smaller failing run was found within 1m0s. Allow more time with --for.\n" {
		t.Errorf("%q", got)
	}
	if got := late.advice(large, small) + (&shrinking{}).advice(large, large); got != "" {
		t.Errorf("%q", got)
	}
}
