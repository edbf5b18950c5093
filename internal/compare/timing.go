package compare

import (
	"cmp"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/compare/experiment"
	"github.com/rashomon-io/rashomon/internal/worker/spec"
	"github.com/rashomon-io/rashomon/nemesis"
)

// withDefaults fills in the faults and the timing that t does not set, so that no target's defaults apply.
func withDefaults(t spec.Trial) spec.Trial {
	fixed := spec.Trial{Rate: DefaultRate, Quiet: experiment.DefaultWarmup, Duration: DefaultDuration, Recovery: experiment.DefaultRecovery}
	if t.Replay == "" {
		fixed.Nemesis = spec.DefaultNemesis
		if len(t.Waits) == 0 {
			fixed.Interval = nemesis.DefaultInterval
		}
	}
	return t.Or(fixed)
}

// withFixedTiming is like withDefaults, for a resolved trial.
func withFixedTiming(trial harness.Trial) harness.Trial {
	trial.Rate = cmp.Or(trial.Rate, DefaultRate)
	trial.Quiet = cmp.Or(trial.Quiet, experiment.DefaultWarmup)
	trial.Duration = cmp.Or(trial.Duration, DefaultDuration)
	trial.Recovery = cmp.Or(trial.Recovery, experiment.DefaultRecovery)
	if schedule, ok := trial.Nemesis.(nemesis.Schedule); ok && len(trial.Waits) == 0 {
		schedule.Interval = cmp.Or(schedule.Interval, nemesis.DefaultInterval)
		trial.Nemesis = schedule
	}
	return trial
}

// openTrial returns the system's trial without the timing that [Targets] or [Specs] has filled in. The caller of those may
// have wrapped the Trial function, and its changes stay.
func (s System) openTrial(seed uint64) (harness.Trial, error) {
	trial, err := s.Trial(seed)
	if err != nil || s.asked == nil {
		return trial, err
	}
	asked := s.asked()
	restore(&trial.Rate, DefaultRate, asked.Rate)
	restore(&trial.Timeout, trial.Target.Defaults.Timeout, asked.Timeout)
	restore(&trial.Quiet, experiment.DefaultWarmup, asked.Quiet)
	restore(&trial.Duration, DefaultDuration, asked.Duration)
	restore(&trial.Recovery, experiment.DefaultRecovery, asked.Recovery)
	if schedule, ok := trial.Nemesis.(nemesis.Schedule); ok {
		restore(&schedule.Interval, nemesis.DefaultInterval, asked.Interval)
		trial.Nemesis = schedule
	}
	return trial, nil
}

// restore gives a field that has its default the value that was asked for, which may be zero.
func restore[T comparable](field *T, byDefault, asked T) {
	if *field == byDefault {
		*field = asked
	}
}

// withTiming returns the trial with the seed, faults and timing that the experiment has chosen.
func withTiming(trial harness.Trial, timing spec.Trial) (_ harness.Trial, err error) {
	trial.Seed, trial.Rate, trial.Timeout = timing.Seed, timing.Rate, timing.Timeout
	trial.Nodes, trial.Timeouts.Settle = cmp.Or(timing.Nodes, trial.Nodes), cmp.Or(timing.Timeouts.Settle, trial.Timeouts.Settle)
	trial.Quiet, trial.Duration, trial.Recovery = timing.Quiet, timing.Duration, timing.Recovery
	schedule, isSchedule := trial.Nemesis.(nemesis.Schedule)
	switch {
	case timing.Nemesis != "":
		trial.Nemesis, err = schedule.Reschedule(timing.Nemesis, timing.Interval)
	case isSchedule:
		schedule.Interval = timing.Interval
		trial.Nemesis = schedule
	}
	return trial, err
}
