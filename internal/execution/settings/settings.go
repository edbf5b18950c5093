// Package settings carries a trial's settings between the structs that hold them: spec.Trial, harness.Trial,
// harness.Defaults, history.Manifest and history.Request. [Values] says where each struct has each setting.
package settings

import (
	"reflect"
	"slices"
	"time"

	"github.com/rashomon-io/rashomon/checker"
	"github.com/rashomon-io/rashomon/harness/history"
)

// Values has the fields of spec.Trial, converts to it, and reads its JSON. The tags trial, defaults, manifest and
// request name the field that holds a setting in each of the other structs. A struct without a tag lacks the setting, or
// has it in a form that package spec must resolve.
type Values struct {
	Target   string
	Workload string `defaults:"Workload"`
	Nemesis  string `defaults:"Nemesis"`
	Replay   string
	Interval time.Duration  `json:"interval_ns" defaults:"Interval" request:"Interval"`
	Waits    []history.Wait `trial:"Waits" request:"Waits"`
	World    string         `manifest:"World"`
	Consent  string

	Nodes       int     `trial:"Nodes" defaults:"Nodes" manifest:"Nodes,names"`
	Concurrency int     `trial:"Concurrency" defaults:"Concurrency" manifest:"Concurrency"`
	Rate        float64 `trial:"Rate" defaults:"Rate" manifest:"RatePerSecond,zerounlimited" request:"Rate"`
	Operations  int     `trial:"Operations" manifest:"Operations"`
	Deletes     int     `trial:"Deletes" manifest:"Deletes"`

	Warmup    time.Duration `json:"warmup_ns" trial:"Quiet" defaults:"Quiet" manifest:"Quiet" request:"Quiet"`
	Duration  time.Duration `json:"duration_ns" trial:"Duration" defaults:"Duration" manifest:"Faults" request:"Faults"`
	Recovery  time.Duration `json:"recovery_ns" trial:"Recovery" defaults:"Recovery" manifest:"Recovery"`
	Timeout   time.Duration `json:"timeout_ns" trial:"Timeout" defaults:"Timeout" manifest:"Timeout" request:"Timeout"`
	ValueSize int           `json:"value_size" trial:"ValueSize" manifest:"ValueSize"`

	Engine         checker.Engine `trial:"Options.Engine" manifest:"Engine"`
	CheckTime      time.Duration  `json:"check_time_ns" trial:"Options.Budget.Time"`
	CheckMemoryMiB uint64         `json:"check_memory_mib" trial:"Options.Budget.MemoryBytes,bytes"`

	FailoverTimeout   time.Duration `json:"failover_timeout_ns" trial:"Timeouts.Failover" defaults:"Timeouts.Failover" manifest:"Timeouts.Failover"`
	LeaderTimeout     time.Duration `json:"leader_timeout_ns" trial:"Timeouts.Leader" defaults:"Timeouts.Leader" manifest:"Timeouts.Leader"`
	MembershipTimeout time.Duration `json:"membership_timeout_ns" trial:"Timeouts.Membership" defaults:"Timeouts.Membership" manifest:"Timeouts.Membership"`
	SettleTimeout     time.Duration `json:"settle_timeout_ns" trial:"Timeouts.Settle" defaults:"Timeouts.Settle" manifest:"Timeouts.Settle"`
	ReadyTimeout      time.Duration `json:"ready_timeout_ns" trial:"Timeouts.Ready" defaults:"Timeouts.Ready" manifest:"Timeouts.Ready"`
	RecoveryTimeout   time.Duration `json:"recovery_timeout_ns" trial:"Timeouts.Recovery" defaults:"Timeouts.Recovery" manifest:"Timeouts.Recovery"`
	StartTimeout      time.Duration `json:"start_timeout_ns" trial:"Timeouts.Start" defaults:"Timeouts.Start" manifest:"Timeouts.Start"`

	Settings map[string]string `trial:"Settings" manifest:"Settings"`
	SyncTime time.Duration     `json:"sync_time_ns" trial:"SyncTime" manifest:"SyncTime"`
	Age      int               `trial:"Age" manifest:"Age"`

	FailFast bool `json:"fail_fast" trial:"FailFast" request:"FailFast"`
	Allow    []string
	Forbid   []string
	Seed     uint64 `trial:"Seed" manifest:"Seed"`
}

// Changes says how a replay differs from the run that it replays.
type Changes struct {
	Target bool // it tests another system, such as a fixed one
	Claim  bool // it allows or forbids other anomalies
	Run    bool // another setting that affects the history differs
}

// Compare returns the changes that a replay makes to the recorded settings.
func Compare(replay, recorded Values) (changes Changes) {
	ignored := []string{
		"Nemesis", "Interval", // which the recorded faults replace
		"Engine", "CheckTime", "CheckMemoryMiB", "Consent",
	}
	for field, value := range reflect.ValueOf(replay).Fields() {
		was := reflect.ValueOf(recorded).FieldByIndex(field.Index)
		same := !IsSet(value) && !IsSet(was) || reflect.DeepEqual(value.Interface(), was.Interface())
		switch {
		case same || slices.Contains(ignored, field.Name):
		case field.Name == "Target":
			changes.Target = true
		case field.Name == "Allow" || field.Name == "Forbid":
			changes.Claim = true
		default:
			changes.Run = true
		}
	}
	return changes
}
