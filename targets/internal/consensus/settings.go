package consensus

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	hraft "github.com/hashicorp/raft"

	"github.com/rashomon-io/rashomon/harness"
)

// TimeoutSetting is the name of the setting that replaces HeartbeatTimeout.
const TimeoutSetting = "timeout"

// Settings returns the settings of hashicorp/raft that hunts vary. With the defaults, an election
// takes a few hundred milliseconds, and a node takes a snapshot about once a second even under a
// small load.
func Settings() []harness.Setting {
	return []harness.Setting{
		{Name: "batch", Values: []string{"64", "1", "4"}},
		{Name: "prevote", Values: []string{"true", "false"}},
		{Name: "snapshot_interval", Values: []string{"500ms", "100ms", "1h"}},
		{Name: "trailing_logs", Values: []string{"50", "1", "8"}},
		{Name: TimeoutSetting, Values: []string{HeartbeatTimeout.String(), "150ms"}},
	}
}

// FixedTimeout returns Settings without TimeoutSetting, for nodes that rely on HeartbeatTimeout.
func FixedTimeout() []harness.Setting {
	return slices.DeleteFunc(Settings(), func(s harness.Setting) bool { return s.Name == TimeoutSetting })
}

// configure applies the chosen settings, and the defaults of the others.
func configure(config *hraft.Config, chosen map[string]string) error {
	values, err := harness.Target{Settings: Settings()}.ResolveSettings(chosen)
	if err != nil {
		return err
	}
	var errs []error
	duration := func(name string) time.Duration { return parseSetting(values, name, time.ParseDuration, &errs) }
	config.MaxAppendEntries = parseSetting(values, "batch", strconv.Atoi, &errs)
	config.PreVoteDisabled = !parseSetting(values, "prevote", strconv.ParseBool, &errs)
	config.SnapshotInterval = duration("snapshot_interval")
	config.SnapshotThreshold = 10
	config.TrailingLogs = parseSetting(values, "trailing_logs", func(text string) (uint64, error) { return strconv.ParseUint(text, 10, 64) }, &errs)
	config.HeartbeatTimeout = duration(TimeoutSetting)
	config.ElectionTimeout = config.HeartbeatTimeout
	config.LeaderLeaseTimeout = config.HeartbeatTimeout * 4 / 5
	config.NoLegacyTelemetry = true // Nothing collects the metrics, so duplicates only cost time.
	// A leader that shuts down on its own removal never answers the commands that it has committed
	// but not yet applied, so their callers would block forever.
	config.ShutdownOnRemove = false
	return errors.Join(errs...)
}

func parseSetting[T any](values map[string]string, name string, parse func(string) (T, error), errs *[]error) T {
	value, err := parse(values[name])
	if err != nil {
		*errs = append(*errs, fmt.Errorf("setting %s: %w", name, err))
	}
	return value
}
