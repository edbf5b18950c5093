package command

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/harness/cluster"
	"github.com/rashomon-io/rashomon/harness/history"
	"github.com/rashomon-io/rashomon/nemesis"
)

// timeoutFlags maps flag names to the fields of t.
func timeoutFlags(t *harness.Timeouts) map[string]*time.Duration {
	return map[string]*time.Duration{
		"start-timeout": &t.Start, "ready-timeout": &t.Ready, "leader-timeout": &t.Leader,
		"failover-timeout": &t.Failover, "recovery-timeout": &t.Recovery, "membership-timeout": &t.Membership,
	}
}

var timeoutUsage = map[string]string{
	"start-timeout":      "timeout for the cluster to start (default: 3m, or what the Compose health checks allow)",
	"ready-timeout":      "timeout of each readiness check of a node (default: grows as needed, up to 10s)",
	"leader-timeout":     "timeout of each query for the leader (default: measured, at least 500ms)",
	"failover-timeout":   "longest wait for a failover, or for the cluster to serve between faults (default: 45s)",
	"recovery-timeout":   "timeout for all nodes to serve again after the faults (default: 1m once they listen)",
	"membership-timeout": "timeout for a node to join or leave (default: 20s, more if the cluster starts slowly)",
}

// timeoutFlagNames returns the names of the flags that set harness.Timeouts.
func timeoutFlagNames() []string { return slices.Sorted(maps.Keys(timeoutUsage)) }

// registerTimeouts adds the flags with the given names.
func (f *trialFlags) registerTimeouts(flags *pflag.FlagSet, names ...string) {
	fields := timeoutFlags(&f.timeouts)
	for _, name := range names {
		flags.DurationVar(fields[name], name, 0, timeoutUsage[name])
	}
	group(flags, waitFlags, names...)
}

// validateTimeouts rejects values that would be taken for the default.
func validateTimeouts(command *cobra.Command) error {
	given := slices.DeleteFunc(timeoutFlagNames(), func(name string) bool { return !command.Flags().Changed(name) })
	return positive(command, given...)
}

// setUnchanged gives the flags that are not on the command line the non-zero values.
func setUnchanged(flags *pflag.FlagSet, values map[string]any) error {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		if flags.Changed(name) || reflect.ValueOf(values[name]).IsZero() {
			continue
		}
		if err := flags.Set(name, fmt.Sprint(values[name])); err != nil {
			return flagError(err)
		}
	}
	return nil
}

// timeoutValues returns t as values for setUnchanged.
func timeoutValues(t harness.Timeouts) map[string]any {
	values := map[string]any{}
	for name, field := range timeoutFlags(&t) {
		values[name] = *field
	}
	return values
}

// adoptDefaults treats the target's defaults as flags, unless the command line has those flags.
// The harness applies the default timeouts itself.
func (f *trialFlags) adoptDefaults(command *cobra.Command, name string) error {
	target, err := f.of.target(name)
	if err != nil || f.replay != "" {
		return nil //nolint:nilerr // trialFlags.trial reports an unusable target
	}
	d := target.Defaults
	values := map[string]any{
		"workload": d.Workload, "nemesis": d.Nemesis, "interval": d.Interval, "nodes": d.Nodes, "concurrency": d.Concurrency,
		"rate": d.Rate, "warmup": d.Quiet, "duration": d.Duration, "recovery": d.Recovery, "timeout": d.Timeout,
	}
	if strings.HasPrefix(f.world, attachWord) { // an existing cluster has its own size
		delete(values, "nodes")
	}
	if f.waits != "" {
		delete(values, "interval")
	}
	return setUnchanged(command.Flags(), values)
}

// adoptPhases makes the faults phase as long as it is in a replayed schedule that has no trial.json.
func (f *trialFlags) adoptPhases(command *cobra.Command) error {
	events, err := f.replayedEvents()
	if err != nil {
		return err
	}
	schedule := history.Run{Events: events}
	begin, end := schedule.PhaseBegins(history.Faults), schedule.PhaseBegins(history.Recovery)
	if end == history.Never || end <= begin {
		return nil
	}
	return setUnchanged(command.Flags(), map[string]any{"duration": end - begin})
}

// scheduleInterval returns the Interval of the schedule; zero lets the harness pace it.
func (f *trialFlags) scheduleInterval(command *cobra.Command) time.Duration {
	if command.Flags().Changed("interval") || f.comparing && f.waits == "" {
		return f.interval
	}
	return 0
}

// setTiming fills in the trial's timing, and leaves to the harness what no flag decides.
func (f *trialFlags) setTiming(command *cobra.Command, trial *harness.Trial) (err error) {
	flags := command.Flags()
	trial.Quiet, trial.Recovery, trial.Timeouts = f.quiet, f.recovery, f.timeouts
	if flags.Changed("timeout") {
		trial.Timeout = f.timeout
	}
	if flags.Changed("rate") || f.comparing {
		trial.Rate = f.rate
	}
	if flags.Changed("duration") || f.duration != harness.DefaultDuration {
		trial.Duration = f.duration
	}
	if !flags.Changed("waits") {
		return nil
	}
	if flags.Changed("interval") || f.replay != "" {
		return errors.New("--waits applies to the default schedule and cannot be combined with --interval or --replay")
	}
	if trial.Waits, err = history.ParseWaits(f.waits); err != nil {
		return fmt.Errorf("--waits: %w", err)
	}
	return nil
}

// setCommand gives the trial the command that repeats it under its seed.
func (f *trialFlags) setCommand(command *cobra.Command, name string, trial *harness.Trial) {
	seed := fmt.Sprint(trial.Seed)
	trial.Repeat = func(timing harness.Timing) string {
		chosen := timingFlags(timing)
		if f.comparing { // run would adapt these
			chosen["rate"] = fmt.Sprint(f.rate)
			if f.waits == "" && f.replay == "" && f.duration >= harness.DefaultDuration {
				chosen["interval"] = f.interval.String()
			}
		}
		return shell(slices.Concat([]string{f.of.Name, "run"}, f.wordsWith(command, "run", chosen, []string{name}), []string{"--seed", seed}))
	}
	trial.Command = trial.Repeat(harness.Timing{})
}

// timingFlags returns the flags that fix what the harness chose, by name.
func timingFlags(timing harness.Timing) map[string]string {
	flags := map[string]string{}
	if timing.Timeout > 0 {
		flags["timeout"] = timing.Timeout.String()
	}
	if timing.Rate > 0 {
		flags["rate"] = fmt.Sprint(timing.Rate)
	}
	if timing.Quiet > 0 {
		flags["warmup"] = timing.Quiet.String()
	}
	var waits []string
	for _, wait := range timing.Waits {
		waits = append(waits, wait.String())
	}
	if len(waits) > 0 {
		flags["waits"] = strings.Join(waits, ",")
	} else if timing.Paced {
		flags["interval"] = nemesis.DefaultInterval.String()
	}
	return flags
}

// longest returns how long a worker process may take for the trial, including the check.
func (f *trialFlags) longest(trial harness.Trial) time.Duration {
	trial.Duration, trial.Recovery = cmp.Or(f.duration, trial.Duration), cmp.Or(f.recovery, trial.Recovery)
	if _, virtual := trial.World.(cluster.Virtual); virtual { // waiting takes no real time there
		return f.quiet + f.duration + f.recovery + 2*f.check.time + trialSlack
	}
	return trial.Longest() + 2*f.check.time + trialSlack
}
