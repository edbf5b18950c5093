package hunts

import (
	"os"
	"os/signal"
	"path/filepath"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/internal/testtier"
)

// scripted returns a hunt that runs shell commands, and prints its report when it ends or is interrupted.
func scripted(t *testing.T, commands, report string) Hunt {
	t.Helper()
	// A background job ignores interrupts, and a shell that inherits this cannot trap them. While this process
	// handles the signal, its children start with the default action instead.
	handled := make(chan os.Signal, 1)
	signal.Notify(handled, os.Interrupt)
	t.Cleanup(func() { signal.Stop(handled) })
	binary := filepath.Join(t.TempDir(), "rashomon")
	script := "#!/bin/sh\nreport() { echo '" + report + "'; exit; }\ntrap report INT\n" + commands + "\nreport\n"
	if err := os.WriteFile(binary, []byte(script), 0o700); err != nil {
		t.Fatal(err)
	}
	return Hunt{Binary: binary}
}

func TestFirstSkipsWhatDoesNotFailAHunt(t *testing.T) {
	testtier.RealTime(t, "runs processes")
	hunt := scripted(t, `
		echo 'seed 2: stale read (allowed)' >&2
		echo 'seed 5: node crashed' >&2
		while :; do sleep 0.1; done`,
		`{"trials": 5, "findings": [{"title": "node crashed", "sentence": "n1 crashed"}]}`)
	want := Finding{Title: "node crashed", Sentence: "n1 crashed", Seed: 5, Seeds: 1}
	if found, _ := hunt.First(t, Limit{Budget: time.Minute}); found == nil || *found != want {
		t.Errorf("got %+v, want %+v", found, want)
	}
}

func TestBudgetCoversARunningChild(t *testing.T) {
	const budget = 100 * time.Millisecond
	hunt := scripted(t, `
		while :; do :; done &
		trap 'kill $!; report' INT
		wait`, `{"trials": 1}`)
	if found, took := hunt.First(t, Limit{Budget: budget}); found != nil || took < budget {
		t.Errorf("found %+v after %v, want nothing after %v", found, took, budget)
	}
}

func TestAlarmsLeaveOutExpectedFindings(t *testing.T) {
	hunt := scripted(t, "", `{"trials": 9, "findings": [{"title": "stale read", "expected": true}, {"title": "no restart", "seeds": 2}]}`)
	if alarms := hunt.Alarms(t, 9); len(alarms) != 1 || alarms[0].Seeds != 2 {
		t.Errorf("got the alarms %+v, want one in two seeds", alarms)
	}
}

func TestMedian(t *testing.T) {
	if got := Median([]time.Duration{9 * time.Second, time.Second, 2 * time.Second, 4 * time.Second}); got != "3" {
		t.Errorf("got %q, want 3", got)
	}
}
