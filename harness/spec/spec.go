// Package spec describes a trial as plain data.
//
// A [harness.Trial] contains functions and so cannot leave its process. A [Trial] names the same
// things instead, and can be stored, sent to a worker process or printed as a command line.
// [Catalog.Resolve] turns it into a harness.Trial, and [Catalog.Apply] lays it over an existing one.
package spec

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/shellwords"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/execution/settings"
	"github.com/rashomon-io/rashomon/nemesis"
)

// A Trial describes one trial. A zero field is not set. Each field has the meaning of the flag of
// the run command that its tag names, and [Trial.Flags] prints the fields in this order.
type Trial struct {
	// Target is NAME, NAME:OPTIONS or the path of a target file.
	Target string `json:"target,omitempty"`
	// Workload is a name or the path of a workload file.
	Workload string `json:"workload,omitempty" flag:"workload"`
	// Nemesis lists faults in the syntax of [nemesis.Parse].
	Nemesis string `json:"nemesis,omitempty" flag:"nemesis"`
	// Replay is the path of a run directory or its nemesis.jsonl. Its faults replace Nemesis,
	// and its settings fill the fields that are not set.
	Replay   string         `json:"replay,omitempty" flag:"replay"`
	Interval time.Duration  `json:"interval_ns,omitempty" flag:"interval"`
	Waits    []history.Wait `json:"waits,omitempty" flag:"waits"`
	World    string         `json:"world,omitempty" flag:"world"`
	// Consent names an attached cluster that faults may damage. It is never printed, so that
	// whoever repeats the run has to give it again.
	Consent string `json:"consent,omitempty"`

	Nodes       int     `json:"nodes,omitempty" flag:"nodes"`
	Concurrency int     `json:"concurrency,omitempty" flag:"concurrency"`
	Rate        float64 `json:"rate,omitempty" flag:"rate"`
	Operations  int     `json:"operations,omitempty" flag:"operations"`
	Deletes     int     `json:"deletes,omitempty" flag:"deletes"`

	Warmup    time.Duration `json:"warmup_ns,omitempty" flag:"warmup"`
	Duration  time.Duration `json:"duration_ns,omitempty" flag:"duration"`
	Recovery  time.Duration `json:"recovery_ns,omitempty" flag:"recovery"`
	Timeout   time.Duration `json:"timeout_ns,omitempty" flag:"timeout"`
	ValueSize int           `json:"value_size,omitempty" flag:"value-size"`

	Engine         checker.Engine `json:"engine,omitempty" flag:"engine"`
	CheckTime      time.Duration  `json:"check_time_ns,omitempty" flag:"check-time"`
	CheckMemoryMiB uint64         `json:"check_memory_mib,omitempty" flag:"check-memory"`

	FailoverTimeout   time.Duration `json:"failover_timeout_ns,omitempty" flag:"failover-timeout"`
	LeaderTimeout     time.Duration `json:"leader_timeout_ns,omitempty" flag:"leader-timeout"`
	MembershipTimeout time.Duration `json:"membership_timeout_ns,omitempty" flag:"membership-timeout"`
	SettleTimeout     time.Duration `json:"settle_timeout_ns,omitempty" flag:"settle-timeout"`
	ReadyTimeout      time.Duration `json:"ready_timeout_ns,omitempty" flag:"ready-timeout"`
	RecoveryTimeout   time.Duration `json:"recovery_timeout_ns,omitempty" flag:"recovery-timeout"`
	StartTimeout      time.Duration `json:"start_timeout_ns,omitempty" flag:"start-timeout"`

	// Settings are values for the settings that the target declares, by name.
	Settings map[string]string `json:"settings,omitempty" flag:"set"`
	SyncTime time.Duration     `json:"sync_time_ns,omitempty" flag:"sync-time"`
	Age      int               `json:"age,omitempty" flag:"age"`

	FailFast bool     `json:"fail_fast,omitempty" flag:"fail-fast"`
	Allow    []string `json:"allow,omitempty" flag:"allow"`
	Forbid   []string `json:"forbid,omitempty" flag:"forbid"`
	Seed     uint64   `json:"seed,omitempty" flag:"seed"`
}

// Or returns t with each field that is not set taken from defaults. Settings are merged by name.
func (t Trial) Or(defaults Trial) Trial {
	if len(t.Settings) > 0 && len(defaults.Settings) > 0 {
		merged := maps.Clone(defaults.Settings)
		maps.Copy(merged, t.Settings)
		t.Settings = merged
	}
	settings.Fill(t.values(), defaults.values())
	return t
}

func (t *Trial) values() *settings.Values { return (*settings.Values)(t) }

// Flags returns the flags of the run command for the fields that are set, without the target.
func (t Trial) Flags() []string {
	var words []string
	for field, value := range reflect.ValueOf(t).Fields() {
		name := field.Tag.Get("flag")
		if name == "" || !settings.IsSet(value) {
			continue
		}
		flag := "--" + name
		switch value := value.Interface().(type) {
		case bool:
			words = append(words, flag)
		case []string:
			for _, item := range value {
				words = append(words, flag, item)
			}
		case map[string]string:
			for _, key := range slices.Sorted(maps.Keys(value)) {
				words = append(words, flag, key+"="+value[key])
			}
		case []history.Wait:
			words = append(words, flag, strings.Join(xslices.Map(value, history.Wait.String), ","))
		default:
			words = append(words, flag, fmt.Sprint(value))
		}
	}
	return words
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
func (t Trial) withTiming(timing harness.Timing) Trial {
	chosen := Trial{Timeout: timing.Timeout, Rate: max(timing.Rate, 0), Warmup: timing.Quiet, Waits: timing.Waits}
	if timing.Paced && len(timing.Waits) == 0 {
		chosen.Interval = nemesis.DefaultInterval
	}
	return chosen.Or(t)
}
