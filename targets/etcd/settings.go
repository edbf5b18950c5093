package etcd

import (
	"fmt"
	"slices"
	"strings"

	"github.com/rashomon-io/rashomon/harness"
)

// A tunable is a setting, and the flag that it becomes.
type tunable struct {
	name, flag string
	values     []string // besides unset
	// experimental is the first release of 3.5 that has the flag, with the prefix that 3.6 dropped. It is negative
	// if the flag never had that prefix.
	experimental int
}

// unset is the value of a setting that leaves etcd's default.
const unset = "default"

var tunables = []tunable{
	{"snapshot_count", "snapshot-count", []string{"20", "200"}, -1},
	{"catchup_entries", "snapshot-catchup-entries", []string{"10", "100"}, 14},
	{"batch_interval", "backend-batch-interval", []string{"1ms", "1s"}, -1},
	{"compaction_batch", "compaction-batch-limit", []string{"1", "10"}, 0},
	{"progress_interval", "watch-progress-notify-interval", []string{"100ms", "1s"}, 0},
}

// flagIn returns the flag's name in a version, or false if that does not have it.
func (t tunable) flagIn(version string) (string, bool) {
	var patch int
	if _, err := fmt.Sscanf(version, "3.5.%d", &patch); err != nil || t.experimental < 0 {
		return "--" + t.flag, true
	}
	return "--experimental-" + t.flag, patch >= t.experimental
}

// settings are Target.Settings. The flags differ between releases, so there are none unless the version is known.
func (o Options) settings() (settings []harness.Setting) {
	for _, t := range tunables {
		if _, exists := t.flagIn(o.version); exists && o.version != "" {
			settings = append(settings, harness.Setting{Name: t.name, Values: slices.Concat([]string{unset}, t.values)})
		}
	}
	return settings
}

// flags returns the arguments for the chosen settings.
func (o Options) flags(settings map[string]string) (args []string) {
	for _, t := range tunables {
		flag, exists := t.flagIn(o.version)
		if value := settings[t.name]; exists && value != "" && value != unset {
			args = append(args, flag+"="+value)
		}
	}
	return args
}

// corruptionChecks returns the flags with which the leader compares the members' hashes every 10 s. Unlike the
// probe, these cover values and old revisions. The checks are experimental before 3.6, and are left off where
// members may differ in their version or may lose data.
func (o Options) corruptionChecks() []string {
	if o.version == "" || strings.HasPrefix(o.version, "3.5.") || o.upgrade != "" || o.noFsync {
		return nil
	}
	return []string{"--corrupt-check-time=10s", "--compact-hash-check-time=10s", "--feature-gates=CompactHashCheck=true"}
}
