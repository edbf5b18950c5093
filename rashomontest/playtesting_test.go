package rashomontest_test

import (
	"context"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/internal/testtier"
	"github.com/rashomon-io/rashomon/rashomontest"
)

// These tests are about the parts of package testing that a scenario's function uses.

func TestPlayWithContextsOfTheTest(t *testing.T) {
	testtier.Full(t, "builds the test for the simulation")
	setFlag(t, "rashomon.seeds", "1")
	derived, cancel := context.WithTimeout(t.Context(), time.Hour)
	defer cancel()
	logs, failures := played(t, scripted(false), func(s *rashomontest.Scenario) {
		must(s, s.Write("n1", "x", 1))
		inner, cancelInner := context.WithCancel(derived)
		t.Cleanup(cancelInner) // So the test cancels it, outside the simulation.
		for _, ctx := range []context.Context{t.Context(), derived, inner} {
			select {
			case <-ctx.Done():
				s.Fatal(ctx.Err())
			case <-time.After(time.Second):
			}
		}
	})
	wantMatches(t, logs+failures, `^PASS`)
	if printed, _ := os.ReadFile(filepath.Join(filepath.Dir(report(t, logs)), "logs", "test.log")); len(printed) > 0 {
		t.Errorf("the worker printed %s", printed)
	}
}

func TestPlayWithGoroutineThatOutlivesTheFunction(t *testing.T) {
	testtier.Full(t, "builds the test for the simulation")
	for name, test := range map[string]struct {
		late func(*rashomontest.Scenario)
		want string
	}{
		"fails":       {func(s *rashomontest.Scenario) { s.Error("too late") }, `FAIL.*playtesting_test.go:\d+: too late \(in a goroutine, 10ms after`},
		"is canceled": {func(s *rashomontest.Scenario) { s.Error(s.Context().Err()) }, `PASS`},
		"takes steps": {func(s *rashomontest.Scenario) { s.Error(s.Write("n1", "x", 2)) }, `PASS`},
	} {
		t.Run(name, func(t *testing.T) {
			setFlag(t, "rashomon.seeds", "1")
			logs, failures := played(t, scripted(false), func(s *rashomontest.Scenario) {
				must(s, s.Write("n1", "x", 1))
				time.AfterFunc(10*time.Millisecond, func() { test.late(s) })
			})
			wantMatches(t, logs+failures, test.want)
		})
	}
}

// The context ends before the cleanup functions run.
func TestPlayWithContextThatIsCanceledDuringTheCleanup(t *testing.T) {
	testtier.Full(t, "builds the test for the simulation")
	for name, test := range map[string]struct {
		inGoroutine bool
		want        string
	}{"goroutine": {true, `PASS`}, "cleanup": {false, `FAIL.*context canceled`}} {
		t.Run(name, func(t *testing.T) {
			setFlag(t, "rashomon.seeds", "1")
			logs, failures := played(t, scripted(false), func(s *rashomontest.Scenario) {
				must(s, s.Write("n1", "x", 1))
				complain := func() { s.Error(s.Context().Err()) }
				s.Cleanup(func() { time.Sleep(time.Second) })
				if test.inGoroutine {
					context.AfterFunc(s.Context(), complain)
				} else {
					s.Cleanup(complain)
				}
			})
			wantMatches(t, logs+failures, test.want)
		})
	}
}

func TestPlayKeepsArtifacts(t *testing.T) {
	testtier.Full(t, "builds the test for the simulation")
	if flag.Lookup("test.artifacts").Value.String() == "true" {
		setFlag(t, "rashomon.seeds", "2")
		rashomontest.Play(t, scripted(false), func(s *rashomontest.Scenario) {
			must(s, s.Write("n1", "x", 1))
			must(s, os.WriteFile(filepath.Join(s.ArtifactDir(), "mine.txt"), nil, 0o600))
		})
		return
	}
	dir := t.TempDir()
	self := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^TestPlayKeepsArtifacts$", "-test.artifacts", "-test.outputdir="+dir)
	if output, err := self.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	kept := 0
	for name := range filesBelow(t, dir) {
		if filepath.Base(name) == "mine.txt" {
			kept++
		}
	}
	// A seed that is played again, to check that it repeats, adds a file.
	if kept < 2 {
		t.Errorf("%d files of 2 seeds were kept", kept)
	}
}

func filesBelow(t *testing.T, dir string) map[string]string {
	t.Helper()
	contents, files := map[string]string{}, os.DirFS(dir)
	err := fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		content, err := fs.ReadFile(files, name)
		contents[name] = string(content)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return contents
}

func TestPlayMasksAllThatItsFunctionPrints(t *testing.T) {
	testtier.Full(t, "builds the test for the simulation")
	const secret = "CANARY-7731"
	for name, end := range map[string]func(*rashomontest.Scenario){
		"fails":   func(s *rashomontest.Scenario) { s.Fatal("refused " + secret) },
		"crashes": func(*rashomontest.Scenario) { go panic("refused " + secret); time.Sleep(time.Second) },
	} {
		t.Run(name, func(t *testing.T) {
			setFlag(t, "rashomon.seeds", "1")
			system := store
			system.Env = func(rashomontest.Node) []string { return []string{"DB_PASSWORD=" + secret} }
			logs, failures := played(t, system, func(s *rashomontest.Scenario) {
				s.Await("a write with "+secret, func() error { return s.Write("n1", "x", 1) })
				s.Log("the scenario logs " + secret)
				t.Log("the test logs " + secret)
				fmt.Println("it prints " + secret)
				fmt.Fprintln(os.Stderr, "it complains of "+secret)
				t.Log("Authorization: Bearer CANARY-issued-later")
				end(s)
			})
			wantMatches(t, logs+failures, `refused \*{11}`)
			texts := filesBelow(t, "rashomon-runs")
			texts["the output"] = logs + failures
			for name, text := range texts {
				if strings.Contains(text, "CANARY") {
					t.Errorf("%s has the secret", name)
				}
			}
		})
	}
}

func TestPlayCollectsTheGarbageOfStepsThatTakeNoTime(t *testing.T) {
	testtier.Full(t, "builds the test for the simulation")
	setFlag(t, "rashomon.seeds", "1")
	logs, failures := played(t, scripted(false), func(s *rashomontest.Scenario) {
		must(s, s.Write("n1", "x", 1))
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		for range 3000 {
			s.Pause("n1")
			s.Heal()
		}
		runtime.ReadMemStats(&after)
		if kept, made := after.HeapAlloc-min(before.HeapAlloc, after.HeapAlloc), after.TotalAlloc-before.TotalAlloc; kept > made/2 {
			s.Errorf("%d of %d bytes were kept", kept, made)
		}
	})
	wantMatches(t, logs+failures, `^PASS`)
}
