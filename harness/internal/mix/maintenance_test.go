package mix

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/rashomon-io/rashomon/harness/spec"
)

func TestOnlySupportedMaintenanceIsDrawn(t *testing.T) {
	wantDrawn(t, drawAll(t, raftConfig(), 500, 1, nil), []string{"stop:rolling", "stop:all", "transfer:every=", "snapshot:one"}, []string{"compact", "defrag"})
}

func TestMaintenanceChangesNoOtherChoice(t *testing.T) {
	const seeds = 400
	with, without := New(t.Context(), raftConfig()), New(t.Context(), raftConfig())
	without.faults.maintenance = nil
	isMaintenance := func(word string) bool {
		return slices.Contains([]string{"stop", "transfer", "snapshot"}, named(word).family)
	}
	maintained := 0
	for seed := range uint64(seeds) {
		got, want := with.draw(seed, knowledge{}, with.faults, 0).Trial, without.draw(seed, knowledge{}, without.faults, 0).Trial
		if got.Nemesis != want.Nemesis {
			maintained++
		}
		got.Nemesis = strings.Join(slices.DeleteFunc(strings.Split(got.Nemesis, ","), isMaintenance), ",")
		if diff := cmp.Diff(flagsOf([]spec.Trial{want}), flagsOf([]spec.Trial{got})); diff != "" {
			t.Fatalf("seed %d: %s", seed, diff)
		}
	}
	if maintained < seeds/6 || maintained > seeds/3 {
		t.Errorf("%d of %d seeds have maintenance", maintained, seeds)
	}
}
