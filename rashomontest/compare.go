package rashomontest

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/hunting"
)

// Compare measures how long each system takes to fail over and to recover. It then runs one trial of each, with the
// same seed and workload, and with one schedule that suits the slowest: the leader cut off, a follower cut off, the
// leader killed, and short faults of every kind. It logs who could read and write in each case and what was lost, and
// the path of a page that shows the systems side by side. It fails the test if a system breaks its own promises, or if
// its trial is inconclusive. Cases that do not fit within go test's -timeout are left out, and listed.
//
// Nodes, Workload, Faults and the settings of the load and its timing apply to all systems if any sets them, and must not
// conflict. The default is five nodes, the first workload that all clients support, and partitions, kills and pauses. A Model applies to the
// systems that have none. Systems with the same name are numbered by their position.
//
// With -rashomon.seeds or -rashomon.for, Compare runs up to 100 seeds, and the table has confidence intervals.
//
// For example, this compares a linearizable system with one that promises less:
//
//	gossip.Guarantees = []string{"last writer wins", "converges"}
//	rashomontest.Compare(t, quorum, gossip)
func Compare[S Subject](t testing.TB, subjects ...S) {
	t.Helper()
	if len(subjects) < 2 {
		t.Fatal("rashomontest: Compare needs at least two systems")
	}
	var trials []harness.Trial
	var err error
	if systems, ok := any(slices.Clone(subjects)).([]System); ok {
		err = alignSystems(systems)
		if err == nil && savedRun != "" {
			recheck(t, systems...)
			return
		}
		for i := 0; err == nil && i < len(systems); i++ {
			trials = append(trials, trialOf(t, systems[i]))
		}
	} else {
		trials = xslices.Map(subjects, func(subject S) harness.Trial { return trialOf(t, subject) })
		err = alignTrials(trials)
	}
	if err != nil {
		t.Fatal(fmt.Errorf("rashomontest: %w", err))
	}
	hunting.Compare(t, trials)
}

// compared points to the settings that one subject shares with the others.
type compared struct {
	name                                          string
	nodes, concurrency                            *int
	workload, faults                              *string
	rate                                          *float64
	duration, timeout, interval, warmup, recovery *time.Duration
}

// alignSystems gives the systems distinct names and the same settings.
func alignSystems(systems []System) error {
	var all []compared
	for i, name := range numbered(xslices.Map(systems, System.name)) {
		s := &systems[i]
		s.Name = name
		all = append(all, compared{
			name: name, nodes: &s.Nodes, concurrency: &s.Concurrency, workload: &s.Workload, faults: &s.Faults, rate: &s.Rate,
			duration: &s.Duration, timeout: &s.Timeout, interval: &s.Interval, warmup: &s.Warmup, recovery: &s.Recovery,
		})
	}
	return cmp.Or(shareModel(systems), shareSettings(all))
}

// alignTrials is like alignSystems. The targets' defaults count as their settings.
func alignTrials(trials []harness.Trial) error {
	if savedRun != "" {
		return errors.New("-rashomon.check applies only to a System with a Model")
	}
	own := xslices.Find(trials, func(t harness.Trial) bool { return t.Workload != nil }).Workload
	var all []compared
	for i, name := range numbered(xslices.Map(trials, func(t harness.Trial) string { return t.Target.String() })) {
		trial := &trials[i]
		*trial = withOwnDefaults(*trial)
		trial.Workload = cmp.Or(trial.Workload, own)
		trial.Target.Name, trial.Target.Options = name, ""
		d := &trial.Target.Defaults
		if trial.Nemesis != nil {
			d.Nemesis = trial.Nemesis.Name()
		}
		all = append(all, compared{
			name: name, nodes: &d.Nodes, concurrency: &d.Concurrency, workload: &d.Workload, faults: &d.Nemesis, rate: &d.Rate,
			duration: &d.Duration, timeout: &d.Timeout, interval: &d.Interval, warmup: &d.Quiet, recovery: &d.Recovery,
		})
	}
	return shareSettings(all)
}

// numbered adds its position to each name that occurs more than once.
func numbered(names []string) []string {
	distinct := slices.Clone(names)
	for i, name := range names {
		if xslices.Count(names, func(other string) bool { return other == name }) > 1 {
			distinct[i] = fmt.Sprintf("%s #%d", name, i+1)
			for slices.Contains(names, distinct[i]) {
				distinct[i] += "'"
			}
		}
	}
	return distinct
}

func shareSettings(all []compared) error {
	return errors.Join(
		share(all, "Nodes", func(c compared) *int { return c.nodes }),
		share(all, "Workload", func(c compared) *string { return c.workload }),
		share(all, "Faults", func(c compared) *string { return c.faults }),
		share(all, "Duration", func(c compared) *time.Duration { return c.duration }),
		share(all, "Rate", func(c compared) *float64 { return c.rate }),
		share(all, "Concurrency", func(c compared) *int { return c.concurrency }),
		share(all, "Timeout", func(c compared) *time.Duration { return c.timeout }),
		share(all, "Interval", func(c compared) *time.Duration { return c.interval }),
		share(all, "Warmup", func(c compared) *time.Duration { return c.warmup }),
		share(all, "Recovery", func(c compared) *time.Duration { return c.recovery }),
	)
}

// shareModel gives the first Model to the systems that have none. Others keep their own, because their clients may differ.
func shareModel(systems []System) error {
	first := slices.IndexFunc(systems, func(s System) bool { return s.Model != nil })
	for i := 0; first >= 0 && i < len(systems); i++ {
		if systems[i].Model == nil {
			systems[i].Model = systems[first].Model
		}
		if want, got := systems[first].Model.inputType(), systems[i].Model.inputType(); got != want {
			return fmt.Errorf("compared systems must have models of the same input, but %s has %s and %s has %s", systems[first].Name, want, systems[i].Name, got)
		}
	}
	return nil
}

// share gives all subjects the value that some of them have in a field.
func share[T comparable](all []compared, name string, field func(compared) *T) error {
	var unset T
	first := slices.IndexFunc(all, func(c compared) bool { return *field(c) != unset })
	if first < 0 {
		return nil
	}
	want := *field(all[first])
	for _, c := range all {
		if got := *field(c); got != unset && got != want {
			return fmt.Errorf("compared systems must have the same %s, but %s has %s and %s has %s", name, all[first].name, literal(want), c.name, literal(got))
		}
		*field(c) = want
	}
	return nil
}

// literal formats a setting, and quotes it if it is text.
func literal[T any](value T) string {
	if text, ok := any(value).(string); ok {
		return strconv.Quote(text)
	}
	return fmt.Sprint(value)
}
