package rashomontest

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/rashomon-io/rashomon/harness"
	"github.com/rashomon-io/rashomon/internal/base/xslices"
	"github.com/rashomon-io/rashomon/internal/feature/hunting"
)

// Compare measures how long each system takes to fail over and to recover. It then runs one trial of each, with the
// same seed and workload, and with one schedule that suits the slowest: the leader cut off, a follower cut off, the
// leader killed, and short faults of every kind. It logs who could read and write in each case and what was lost, and
// the path of a page that shows the systems side by side. It fails the test if a system breaks its own promises, or if
// its trial is inconclusive. Cases that do not fit within go test's -timeout are left out, and listed.
//
// Nodes, Workload, Faults, Duration and Rate apply to all systems if any sets them, and must not conflict. The default is
// five nodes, the first workload that all clients support, and partitions, kills and pauses. A Model applies to the
// systems that have none. Systems with the same name are numbered by their position.
//
// With -rashomon.seeds or -rashomon.for, Compare runs up to 100 seeds, and the table has confidence intervals.
//
// For example, this compares a linearizable system with one that promises less:
//
//	gossip.Guarantees = []string{"last writer wins", "converges"}
//	rashomontest.Compare(t, quorum, gossip)
func Compare(t testing.TB, systems ...System) {
	t.Helper()
	systems, err := aligned(systems)
	if err != nil {
		t.Fatal(fmt.Errorf("rashomontest: %w", err))
	}
	if savedRun != "" {
		recheck(t, systems...)
		return
	}
	trials := xslices.Map(systems, func(system System) harness.Trial { return trialOf(t, system) })
	hunting.Compare(t, trials)
}

// aligned returns copies of the systems that have distinct names and the same settings.
func aligned(systems []System) ([]System, error) {
	if len(systems) < 2 {
		return nil, errors.New("Compare needs at least two systems")
	}
	names := xslices.Map(systems, System.name)
	systems = slices.Clone(systems)
	for i, name := range names {
		if xslices.Count(names, func(other string) bool { return other == name }) > 1 {
			name = fmt.Sprintf("%s #%d", name, i+1)
			for slices.Contains(names, name) {
				name += "'"
			}
		}
		systems[i].Name = name
	}
	if err := shareModel(systems); err != nil {
		return nil, err
	}
	return systems, errors.Join(
		share(systems, "Nodes", func(s *System) *int { return &s.Nodes }),
		share(systems, "Workload", func(s *System) *string { return &s.Workload }),
		share(systems, "Faults", func(s *System) *string { return &s.Faults }),
		share(systems, "Duration", func(s *System) *time.Duration { return &s.Duration }),
		share(systems, "Rate", func(s *System) *float64 { return &s.Rate }),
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

// share gives all systems the value that some of them have in a field.
func share[T comparable](systems []System, name string, field func(*System) *T) error {
	var unset T
	first := slices.IndexFunc(systems, func(s System) bool { return *field(&s) != unset })
	if first < 0 {
		return nil
	}
	want := *field(&systems[first])
	for i := range systems {
		if got := *field(&systems[i]); got != unset && got != want {
			return fmt.Errorf("compared systems must have the same %s, but %s has %s and %s has %s", name, systems[first].Name, literal(want), systems[i].Name, literal(got))
		}
		*field(&systems[i]) = want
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
