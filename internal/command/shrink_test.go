package command

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/diagnose/shrink"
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
		{File: true},
		{File: true, InModule: true},
	} {
		test.Name, test.Data, test.Title, test.Sentence, test.Target, test.Workload = "StaleRead"+strconv.Itoa(i), "stale-read", "raft: stale read", "p1 read.", "raft:reads=local", "register"
		source, err := test.source()
		if err != nil {
			t.Fatal(err)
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

func TestGeneratedTestFindsTheTargetFileInItsModule(t *testing.T) {
	root := t.TempDir()
	if err := os.WriteFile(filepath.Join(root, "go.mod"), nil, 0o666); err != nil {
		t.Fatal(err)
	}
	test := replayTest{Name: "StaleRead", BuiltIn: true}
	test.useFile(history.Manifest{File: filepath.Join(root, "faults/store.yaml"), Options: "sync=false"})
	source, err := test.source()
	if text := string(source); err != nil || !strings.Contains(text, `root + "/faults/store.yaml:sync=false"`) || strings.Contains(text, "rashomon-io") {
		t.Errorf("%v\n%s", err, text)
	}
}

// Only who gained nothing for want of time is told to give more.
func TestShrinkingAdvises(t *testing.T) {
	large, small := shrink.Size{Faults: 1}, shrink.Size{}
	late := shrink.Result{From: large, To: large, Limit: time.Minute, TimedOut: true}
	if got := shrinkAdvice(late); got != "No smaller failing run was found in a search of 1m0s. Allow more time with --for.\n" {
		t.Errorf("%q", got)
	}
	late.To = small
	if got := shrinkAdvice(late) + shrinkAdvice(shrink.Result{From: large, To: large}); got != "" {
		t.Errorf("%q", got)
	}
}
