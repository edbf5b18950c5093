package spec

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
)

// A Field is a field of a [Trial] that a flag of the run command sets.
type Field struct {
	Flag    string
	Pointer any
}

// Fields returns all fields but the target and the consent, in the order in which commands are printed.
func (t *Trial) Fields() []Field {
	return []Field{
		{"workload", &t.Workload},
		{"nemesis", &t.Nemesis},
		{"replay", &t.Replay},
		{"interval", &t.Interval},
		{"waits", &t.Waits},
		{"world", &t.World},
		{"nodes", &t.Nodes},
		{"concurrency", &t.Concurrency},
		{"rate", &t.Rate},
		{"operations", &t.Operations},
		{"deletes", &t.Deletes},
		{"warmup", &t.Quiet},
		{"duration", &t.Duration},
		{"recovery", &t.Recovery},
		{"timeout", &t.Timeout},
		{"value-size", &t.ValueSize},
		{"engine", &t.Engine},
		{"check-time", &t.CheckTime},
		{"check-memory", &t.CheckMemoryMiB},
		{"failover-timeout", &t.Timeouts.Failover},
		{"leader-timeout", &t.Timeouts.Leader},
		{"membership-timeout", &t.Timeouts.Membership},
		{"settle-timeout", &t.Timeouts.Settle},
		{"ready-timeout", &t.Timeouts.Ready},
		{"recovery-timeout", &t.Timeouts.Recovery},
		{"start-timeout", &t.Timeouts.Start},
		{"set", &t.Settings},
		{"sync-time", &t.SyncTime},
		{"age", &t.Age},
		{"fail-fast", &t.FailFast},
		{"allow", &t.Allow},
		{"forbid", &t.Forbid},
		{"seed", &t.Seed},
	}
}

func (f Field) value() reflect.Value { return reflect.ValueOf(f.Pointer).Elem() }

// IsSet reports whether the field is neither zero nor empty.
func (f Field) IsSet() bool {
	value := f.value()
	if kind := value.Kind(); kind == reflect.Slice || kind == reflect.Map {
		return value.Len() > 0
	}
	return !value.IsZero()
}

// Clear unsets the field.
func (f Field) Clear() { f.value().SetZero() }

// Words returns the flag and its value, or nothing if the field is not set.
func (f Field) Words() (words []string) {
	if !f.IsSet() {
		return nil
	}
	flag := "--" + f.Flag
	switch value := f.value().Interface().(type) {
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
	return words
}

// Flags returns the flags of the run command for the fields that are set, without the target.
func (t Trial) Flags() []string { return xslices.FlatMap(t.Fields(), Field.Words) }

// Changes says how a replay differs from the run that it replays.
type Changes struct {
	Target bool // it tests another system, such as a fixed one
	Claim  bool // it allows or forbids other anomalies
	Run    bool // another setting that affects the history differs
}

// ChangesFrom returns the changes that a replay makes to the recorded trial.
func (t Trial) ChangesFrom(recorded Trial) Changes {
	changes := Changes{Target: t.Target != recorded.Target}
	was := recorded.Fields()
	for i, field := range t.Fields() {
		if slices.Equal(field.Words(), was[i].Words()) {
			continue
		}
		switch field.Flag {
		case "nemesis", "interval": // The recorded faults replace these.
		case "engine", "check-time", "check-memory":
		case "allow", "forbid":
			changes.Claim = true
		default:
			changes.Run = true
		}
	}
	return changes
}
