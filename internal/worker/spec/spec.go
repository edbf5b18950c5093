// Package spec describes a trial as plain data.
//
// A [harness.Trial] contains functions and so cannot leave its process. A [Trial] names the same
// things instead, and can be stored, sent to a worker process or printed as a command line.
// [Catalog.Resolve] turns it into a harness.Trial, and [Catalog.Apply] lays it over an existing one.
package spec

import (
	"cmp"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/base/shellwords"
	"github.com/rashomon-io/rashomon/internal/trial/caller"
	"github.com/rashomon-io/rashomon/nemesis"
)

// A Trial describes one trial. A zero field is not set. Each field has the meaning of its flag; see [Trial.Fields].
type Trial struct {
	// Target is NAME, NAME:OPTIONS or the path of a target file.
	Target string `json:"target,omitempty"`
	// Workload is a name or the path of a workload file.
	Workload string `json:"workload,omitempty"`
	// Nemesis lists faults in the syntax of [nemesis.Parse].
	Nemesis string `json:"nemesis,omitempty"`
	// Replay is the path of a run directory or its nemesis.jsonl. Its faults replace Nemesis,
	// and its settings fill the fields that are not set.
	Replay   string        `json:"replay,omitempty"`
	Interval time.Duration `json:"interval_ns,omitempty"`
	World    string        `json:"world,omitempty"`
	// Consent names an attached cluster that faults may damage. It is never printed, so that
	// whoever repeats the run has to give it again.
	Consent string `json:"consent,omitempty"`

	harness.Parameters

	Engine         checker.Engine `json:"engine,omitempty"`
	CheckTime      time.Duration  `json:"check_time_ns,omitempty"`
	CheckMemoryMiB uint64         `json:"check_memory_mib,omitempty"`

	Allow  []string `json:"allow,omitempty"`
	Forbid []string `json:"forbid,omitempty"`
	Seed   uint64   `json:"seed,omitempty"`
}

// Of describes the parameters, the seed and the check of a trial.
func Of(trial harness.Trial) Trial {
	return Trial{
		Parameters:     trial.Parameters,
		Seed:           trial.Seed,
		Engine:         trial.Options.Engine,
		CheckTime:      trial.Options.Budget.Time,
		CheckMemoryMiB: trial.Options.Budget.MemoryBytes >> 20,
	}
}

// Override replaces the parameters, the seed and the check of a trial, where t sets them.
func (t Trial) Override(trial *harness.Trial) {
	trial.Parameters = t.Parameters.Or(trial.Parameters)
	trial.Seed = cmp.Or(t.Seed, trial.Seed)
	options := &trial.Options
	options.Engine = cmp.Or(t.Engine, options.Engine)
	options.Budget.Time = cmp.Or(t.CheckTime, options.Budget.Time)
	options.Budget.MemoryBytes = cmp.Or(t.CheckMemoryMiB<<20, options.Budget.MemoryBytes)
}

// Or returns t with each field that is not set taken from defaults. Settings are merged by name.
func (t Trial) Or(defaults Trial) Trial {
	merged := Trial{
		Target:         cmp.Or(t.Target, defaults.Target),
		Workload:       cmp.Or(t.Workload, defaults.Workload),
		Nemesis:        cmp.Or(t.Nemesis, defaults.Nemesis),
		Replay:         cmp.Or(t.Replay, defaults.Replay),
		Interval:       cmp.Or(t.Interval, defaults.Interval),
		World:          cmp.Or(t.World, defaults.World),
		Consent:        cmp.Or(t.Consent, defaults.Consent),
		Parameters:     t.Parameters.Or(defaults.Parameters),
		Engine:         cmp.Or(t.Engine, defaults.Engine),
		CheckTime:      cmp.Or(t.CheckTime, defaults.CheckTime),
		CheckMemoryMiB: cmp.Or(t.CheckMemoryMiB, defaults.CheckMemoryMiB),
		Allow:          t.Allow,
		Forbid:         t.Forbid,
		Seed:           cmp.Or(t.Seed, defaults.Seed),
	}
	if len(t.Allow) == 0 {
		merged.Allow = defaults.Allow
	}
	if len(t.Forbid) == 0 {
		merged.Forbid = defaults.Forbid
	}
	return merged
}

// Command returns the shell command with which program runs the trial.
func (t Trial) Command(program string) string {
	words := []string{program, "run"}
	if t.Target != "" {
		words = append(words, t.Target)
	}
	return shellwords.Join(append(words, t.Flags()...))
}

// withTiming returns t with the timing that the harness chose while it ran t.
func (t Trial) withTiming(timing caller.Timing) Trial {
	chosen := Trial{Timeout: timing.Timeout, Rate: max(timing.Rate, 0), Quiet: timing.Quiet, Waits: timing.Waits}
	if timing.Paced && len(timing.Waits) == 0 {
		chosen.Interval = nemesis.DefaultInterval
	}
	return chosen.Or(t)
}
